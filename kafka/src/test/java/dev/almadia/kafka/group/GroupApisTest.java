// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.broker.Waits.HANG_MS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Binding;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each version of the group APIs on a secured broker. The reader has rights to the topic "open" and
 * the groups "my team/*".
 */
@Tag("integration")
class GroupApisTest {
  private static final int VERSIONS = 11;
  private static final Map<String, Uuid> TOPIC_IDS = new HashMap<>();
  private static KafkaCluster cluster;
  private static RawClient owner;
  private static RawClient reader;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1);
    cluster.brokers().secured().startAll();
    for (String name : List.of("open", "secret")) {
      var request =
          CreateTopicRequest.newBuilder()
              .setTopic(Topic.newBuilder().setTopic(name).setPartitions(2))
              .build();
      TOPIC_IDS.put(
          name,
          cluster.uuidOf(
              TopicServiceGrpc.newBlockingStub(cluster.brokers().channel(1))
                  .createTopic(request)
                  .getTopic()
                  .getTopicId()));
    }
    owner =
        connect(
            "owner",
            Binding.newBuilder()
                .setRole(AccessRole.ACCESS_ROLE_OWNER)
                .addTopicPatterns("*")
                .addGroupPatterns("*"));
    reader =
        connect(
            "reader",
            Binding.newBuilder()
                .setRole(AccessRole.ACCESS_ROLE_READER)
                .addTopicPatterns("open")
                .addGroupPatterns("my team/*"));
  }

  private static RawClient connect(String name, Binding.Builder rights) throws IOException {
    AccessServiceGrpc.newBlockingStub(cluster.brokers().channel(1))
        .grantRole(GrantRoleRequest.newBuilder().setBinding(rights.setPrincipal(name)).build());
    Path files = cluster.brokers().certificates().requestClient(name).write();
    var tls =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(files.resolve("ca.crt").toFile())
                .keyManager(files.resolve("tls.crt").toFile(), files.resolve("tls.key").toFile())
                .build();
    return new RawClient(
        tls.context().getSocketFactory().createSocket("127.0.0.1", cluster.port(1)));
  }

  @AfterAll
  static void stop() throws IOException {
    owner.close();
    reader.close();
    cluster.close();
  }

  @Test
  void everyVersionServesAMember() throws IOException {
    String group = "my team/versions";
    String memberId = "";
    for (int version = 0; version < VERSIONS; version++) {
      JoinGroupResponseData joined =
          reader.call(join(group).setMemberId(memberId), Math.min(version, 9));
      assertThat(joined.generationId()).isEqualTo(version + 1);
      memberId = joined.memberId();
      for (ApiMessage request : ofMember(group, memberId, joined.generationId(), version)) {
        assertErrors(reader, request, version);
      }
      assertErrors(reader, leave(group, "stranger", version), version, Errors.UNKNOWN_MEMBER_ID);
      assertErrors(reader, new ListGroupsRequestData(), version);
    }
    Group seen =
        GroupServiceGrpc.newBlockingStub(
                cluster.brokers().channel(1, cluster.brokers().certificates().client("reader")))
            .getGroup(GetGroupRequest.newBuilder().setGroup(group).build())
            .getGroup();
    assertThat(seen.toString()).contains(memberId, "open").doesNotContain("secret");
    assertErrors(reader, leave(group, memberId, 0), 0);
  }

  @Test
  void everyVersionRefusesAnotherPrincipalsGroup() throws IOException {
    for (int version = 0; version < VERSIONS; version++) {
      List<ApiMessage> requests = new ArrayList<>(ofMember("theirs", "m", 1, version));
      requests.addAll(
          List.of(
              join("theirs"),
              leave("theirs", "m", version),
              new DeleteGroupsRequestData().setGroupsNames(List.of("my team/a")),
              new OffsetDeleteRequestData().setGroupId("my team/a")));
      for (ApiMessage request : requests) {
        assertErrors(reader, request, version, Errors.GROUP_AUTHORIZATION_FAILED);
      }
    }
  }

  @Test
  void otherTopicsAndGroupsAreRefusedOrLeftOut() throws IOException {
    for (var request :
        List.of(
            commit("my team/b", "open"), commit("my team/b", "secret"), commit("theirs", "open"))) {
      assertErrors(owner, request, 9);
    }

    for (int version : List.of(9, 10)) {
      assertErrors(
          reader, commit("my team/b", "secret"), version, Errors.TOPIC_AUTHORIZATION_FAILED);
    }
    assertErrors(reader, commit("my team/b", "missing"), 9, Errors.TOPIC_AUTHORIZATION_FAILED);
    assertErrors(reader, fetch("my team/b", "secret", 1), 1, Errors.TOPIC_AUTHORIZATION_FAILED);
    OffsetFetchResponseData all =
        reader.call(new OffsetFetchRequestData().setGroupId("my team/b").setTopics(null), 7);
    assertThat(all.topics()).extracting(OffsetFetchResponseTopic::name).containsExactly("open");
    assertThat(reader.<ListGroupsResponseData>call(new ListGroupsRequestData()).groups())
        .extracting(ListedGroup::groupId)
        .contains("my team/b")
        .doesNotContain("theirs");
  }

  @Test
  void aFetchBehindOverlappingCommitsSeesTheLastOne() throws IOException {
    List<RequestHeader> commits = new ArrayList<>();
    for (int offset = 200; offset > 0; offset--) {
      var commit = commit("eager", "open");
      commit.topics().get(0).partitions().get(0).setCommittedOffset(offset);
      commits.add(owner.send(commit, 9));
    }
    RequestHeader fetch = owner.send(fetch("eager", "open", 7), 7);

    for (RequestHeader commit : commits) {
      assertThat(AbstractResponse.parseResponse(owner.receiveFrame(), commit).errorCounts())
          .containsOnlyKeys(Errors.NONE);
    }
    OffsetFetchResponseData found = owner.receive(fetch);
    assertThat(found.topics().get(0).partitions().get(0).committedOffset()).isEqualTo(1);
  }

  @Test
  void theEmptyGroupIdTakesOffsetsAndHasANameForOperators() throws IOException {
    assertErrors(reader, commit("", "open"), 9, Errors.GROUP_AUTHORIZATION_FAILED);
    assertErrors(owner, commit("", "open"), 9);

    assertThat(fetchFirst("").committedOffset()).isZero();
    assertThat(owner.<ListGroupsResponseData>call(new ListGroupsRequestData()).groups())
        .extracting(ListedGroup::groupId)
        .contains("");
    assertThat(getGroup("__empty_group_id").getPartitionsList()).hasSize(1);
    assertErrors(owner, new DeleteGroupsRequestData().setGroupsNames(List.of("")), 2);
    assertThat(fetchFirst("").committedOffset()).isEqualTo(-1);
  }

  @Test
  void aNegativeOffsetKeepsItsMetadataAndMakesNoLag() throws IOException {
    var commit = commit("negative", "open");
    commit.topics().get(0).partitions().get(0).setCommittedOffset(-1).setCommittedMetadata("note");
    assertErrors(owner, commit, 9);

    assertThat(fetchFirst("negative").committedOffset()).isEqualTo(-1);
    assertThat(fetchFirst("negative").metadata()).isEqualTo("note");
    assertThat(getGroup("negative").getPartitionsList()).isEmpty();
  }

  @Test
  void aFetchAnswersEachRowOfAGroupUpToABound() throws IOException {
    var rows = new ArrayList<>(fetch("rows", "open", 9).groups());
    rows.addAll(Collections.nCopies(100, fetch("rows", "secret", 9).groups().get(0)));

    OffsetFetchResponseData found = owner.call(new OffsetFetchRequestData().setGroups(rows), 9);

    assertThat(found.groups())
        .extracting(group -> group.topics().get(0).name())
        .startsWith("open", "secret")
        .hasSize(9);
  }

  @Test
  void aConsumerThatJoinsAgainKeepsWhatItLeavesOut() throws IOException {
    assertErrors(owner, consumerJoin("again").setRackId("east").setSubscribedTopicRegex("s.*"), 1);
    assertErrors(owner, consumerJoin("again"), 1);

    var member = describeConsumers("again").members().get(0);
    assertThat(member.rackId()).isEqualTo("east");
    assertThat(member.subscribedTopicRegex()).isEqualTo("s.*");
  }

  @Test
  void aStaticConsumerLeavesOnlyUnderItsOwnInstanceIdAndItsGroupThenReconciles()
      throws IOException {
    assertErrors(owner, consumerJoin("away").setInstanceId("one"), 1);
    var leave = consumerJoin("away").setMemberEpoch(-2);

    assertErrors(owner, leave.setInstanceId("two"), 1, Errors.UNKNOWN_MEMBER_ID);
    assertErrors(owner, leave.setInstanceId("one"), 1);

    assertThat(describeConsumers("away").groupState()).isEqualTo("Reconciling");
    var reconciling = new ListGroupsRequestData().setStatesFilter(List.of("Reconciling"));
    assertThat(owner.<ListGroupsResponseData>call(reconciling).groups())
        .extracting(ListedGroup::groupId)
        .contains("away");
  }

  private static ConsumerGroupHeartbeatRequestData consumerJoin(String group) {
    return new ConsumerGroupHeartbeatRequestData()
        .setGroupId(group)
        .setMemberId("m")
        .setRebalanceTimeoutMs(HANG_MS)
        .setSubscribedTopicNames(List.of("open"))
        .setTopicPartitions(List.of());
  }

  private static ConsumerGroupDescribeResponseData.DescribedGroup describeConsumers(String group)
      throws IOException {
    var request = new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group));
    return owner.<ConsumerGroupDescribeResponseData>call(request).groups().get(0);
  }

  private static OffsetFetchResponseData.OffsetFetchResponsePartition fetchFirst(String group)
      throws IOException {
    OffsetFetchResponseData found = owner.call(fetch(group, "open", 7), 7);
    return found.topics().get(0).partitions().get(0);
  }

  private static Group getGroup(String name) {
    return GroupServiceGrpc.newBlockingStub(cluster.brokers().channel(1))
        .getGroup(GetGroupRequest.newBuilder().setGroup(name).build())
        .getGroup();
  }

  @Test
  void badRequestsGetKafkasErrors() throws IOException {
    for (String name : List.of("", "g".repeat(1_025), "two\nlines")) {
      assertErrors(owner, join(name), 9, Errors.INVALID_GROUP_ID);
    }
    assertErrors(owner, join("none").setSessionTimeoutMs(5_999), 9, Errors.INVALID_SESSION_TIMEOUT);
    assertErrors(owner, commit("none", "missing"), 9, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertErrors(owner, commit("none", "missing"), 10, Errors.UNKNOWN_TOPIC_ID);
    assertErrors(
        owner,
        commit("none", "open").setGenerationIdOrMemberEpoch(1),
        8,
        Errors.ILLEGAL_GENERATION);
    assertErrors(
        owner,
        commit("none", "open").setGenerationIdOrMemberEpoch(1),
        9,
        Errors.GROUP_ID_NOT_FOUND);
    var wordy = commit("none", "open");
    wordy.topics().get(0).partitions().get(0).setCommittedMetadata("x".repeat(4_097));
    assertErrors(owner, wordy, 9, Errors.OFFSET_METADATA_TOO_LARGE);
    assertErrors(
        owner, new FindCoordinatorRequestData().setKeyType((byte) 2), 3, Errors.INVALID_REQUEST);
    assertErrors(
        owner,
        new DeleteGroupsRequestData().setGroupsNames(List.of("none")),
        2,
        Errors.GROUP_ID_NOT_FOUND);
    assertErrors(
        owner, new OffsetDeleteRequestData().setGroupId("none"), 0, Errors.GROUP_ID_NOT_FOUND);
    assertThat(
            owner
                .<DescribeGroupsResponseData>call(
                    new DescribeGroupsRequestData().setGroups(List.of("none")), 5)
                .groups()
                .get(0)
                .groupState())
        .isEqualTo("Dead");
    assertThat(
            owner
                .<OffsetFetchResponseData>call(fetch("none", "open", 1), 1)
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .committedOffset())
        .isEqualTo(-1);
  }

  /** Sends the request in the nearest version that its API has. */
  private static void assertErrors(
      RawClient client, ApiMessage request, int version, Errors... expected) throws IOException {
    var header =
        client.send(
            request,
            Math.max(
                request.lowestSupportedVersion(),
                Math.min(version, request.highestSupportedVersion())));
    Set<Errors> errors =
        AbstractResponse.parseResponse(client.receiveFrame(), header).errorCounts().keySet();
    assertThat(errors)
        .as(header.toString())
        .filteredOn(error -> error != Errors.NONE)
        .containsExactly(expected);
  }

  private static List<ApiMessage> ofMember(
      String group, String memberId, int generation, int version) {
    var assignment =
        new SyncGroupRequestAssignment()
            .setMemberId(memberId)
            .setAssignment(ConsumerBytes.assignment(Map.of("secret", List.of(0, 7))));
    return List.of(
        version < 4
            ? new FindCoordinatorRequestData().setKey(group)
            : new FindCoordinatorRequestData().setCoordinatorKeys(List.of(group)),
        new SyncGroupRequestData()
            .setGroupId(group)
            .setMemberId(memberId)
            .setGenerationId(generation)
            .setProtocolType("consumer")
            .setProtocolName("range")
            .setAssignments(List.of(assignment)),
        new HeartbeatRequestData()
            .setGroupId(group)
            .setMemberId(memberId)
            .setGenerationId(generation),
        commit(group, "open").setMemberId(memberId).setGenerationIdOrMemberEpoch(generation),
        fetch(group, "open", version),
        new DescribeGroupsRequestData()
            .setGroups(List.of(group))
            .setIncludeAuthorizedOperations(version >= 3));
  }

  private static JoinGroupRequestData join(String group) {
    var join =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setProtocolType("consumer")
            .setSessionTimeoutMs(HANG_MS)
            .setRebalanceTimeoutMs(HANG_MS);
    join.protocols()
        .add(
            new JoinGroupRequestProtocol()
                .setName("range")
                .setMetadata(ConsumerBytes.subscription(List.of("open", "secret"))));
    return join;
  }

  private static LeaveGroupRequestData leave(String group, String memberId, int version) {
    var leave = new LeaveGroupRequestData().setGroupId(group);
    return version < 3
        ? leave.setMemberId(memberId)
        : leave.setMembers(List.of(new MemberIdentity().setMemberId(memberId)));
  }

  private static OffsetCommitRequestData commit(String group, String topic) {
    return new OffsetCommitRequestData()
        .setGroupId(group)
        .setTopics(
            List.of(
                new OffsetCommitRequestTopic()
                    .setName(topic)
                    .setTopicId(TOPIC_IDS.getOrDefault(topic, Uuid.ONE_UUID))
                    .setPartitions(
                        List.of(
                            new OffsetCommitRequestPartition()
                                .setCommittedLeaderEpoch(1)
                                .setCommittedMetadata(null)))));
  }

  private static OffsetFetchRequestData fetch(String group, String topic, int version) {
    var fetch = new OffsetFetchRequestData();
    return version < 8
        ? fetch
            .setGroupId(group)
            .setTopics(
                List.of(
                    new OffsetFetchRequestTopic()
                        .setName(topic)
                        .setPartitionIndexes(List.of(0, 1))))
        : fetch.setGroups(
            List.of(
                new OffsetFetchRequestGroup()
                    .setGroupId(group)
                    .setTopics(
                        List.of(
                            new OffsetFetchRequestTopics()
                                .setName(topic)
                                .setTopicId(TOPIC_IDS.get(topic))
                                .setPartitionIndexes(List.of(0, 1))))));
  }
}
