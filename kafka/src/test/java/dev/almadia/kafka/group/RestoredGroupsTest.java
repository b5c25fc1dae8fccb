// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.kafka.Clients;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteQueueGroupRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ResetQueueRequest;
import dev.almadia.v1.RestoreClusterRequest;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.Channel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores a cluster while its groups are in use. Each group was at offset 1 of each topic. */
@Tag("integration")
class RestoredGroupsTest {
  private static final String TIERED = "orders";
  private static final String PLAIN = "plain";
  private static final String QUEUE = "jobs";
  private static final List<String> GROUPS = List.of("classic", "consumer", "moved");
  private static final Duration POLL = Duration.ofMillis(20);

  @TempDir static Path folder;
  private static RestoreClusterRequest restore = RestoreClusterRequest.getDefaultInstance();

  @BeforeAll
  static void loseACluster() throws Exception {
    try (KafkaCluster lost = start("lost")) {
      Channel channel = lost.brokers().channel(1);
      for (String topic : List.of(TIERED, PLAIN)) {
        create(channel, topic);
        List.of("a", "b", "c")
            .forEach(value -> BrokerClusterTest.produce(channel, topic, 0, value));
        GROUPS.forEach(group -> commit(channel, group, topic, 1));
      }
      createQueue(channel, QUEUE, 10, TIERED, PLAIN);
      var unused =
          QueueServiceGrpc.newBlockingStub(channel)
              .resetQueue(
                  ResetQueueRequest.newBuilder()
                      .setGroup(QUEUE)
                      .setTopic(TIERED)
                      .putOffsets(0, 1)
                      .build());
      String clusterId = lost.brokers().runningBroker(1).image().clusterId();
      awaitBackup(lost, clusterId);
      restore = RestoreClusterRequest.newBuilder().setClusterId(clusterId).build();
    }
  }

  @Test
  void kafkaMembersThatWaitForATopicGoOnAtTheirSavedOffsets() throws Exception {
    try (KafkaCluster cluster = start("members");
        Clients clients = new Clients(cluster.clientConfig())) {
      Channel channel = cluster.brokers().channel(1);
      create(channel, "joined");
      var classic = join(clients, "classic");
      var modern = join(clients, "consumer");
      var worker = clients.shareConsumer(QUEUE, "share.acknowledgement.mode", "implicit");
      worker.subscribe(List.of(TIERED));
      await()
          .pollInSameThread()
          .until(() ->
              worker.poll(POLL).isEmpty()
                  && cluster.brokers().runningBroker(1).image().queueGroups().containsKey(QUEUE));

      assertThat(topics(channel).restoreCluster(restore).getProblemsList()).isEmpty();

      assertThat(firstOffset(() -> classic.poll(POLL))).isEqualTo(1);
      assertThat(firstOffset(() -> modern.poll(POLL))).isEqualTo(1);
      assertThat(firstOffset(() -> worker.poll(POLL))).isEqualTo(1);
    }
  }

  @Test
  void aMemberWithTheLostClustersMetadataWaitsForItsOffset() throws Exception {
    try (KafkaCluster cluster = start("stale");
        RawClient raw = cluster.raw(1)) {
      await().until(() -> fetchError(raw) == Errors.NONE);
      assign(raw, Map.of(TIERED, List.of(0)));
      assertThat(fetchError(raw)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);

      Channel channel = cluster.brokers().channel(1);
      assertThat(topics(channel).restoreCluster(restore).getProblemsList()).isEmpty();

      assertThat(fetchError(raw)).isEqualTo(Errors.NONE);
      assertThat(committed(channel, "classic", TIERED)).isEqualTo(1);
    }
  }

  @Test
  void aTopicThatIsDeletedAfterItsAssignmentHasNoOffsetAtOnce() throws Exception {
    try (KafkaCluster cluster = start("assigned");
        RawClient raw = cluster.raw(1)) {
      Channel channel = cluster.brokers().channel(1);
      create(channel, TIERED);
      assign(raw, Map.of(TIERED, List.of(0)));

      var unused =
          topics(channel).deleteTopic(DeleteTopicRequest.newBuilder().setTopic(TIERED).build());

      assertThat(fetchError(raw)).isEqualTo(Errors.NONE);
    }
  }

  @Test
  void aDeletedTopicHoldsUpNoGroupThatHasAnotherToRead() throws Exception {
    try (KafkaCluster cluster = start("deleted");
        RawClient raw = cluster.raw(1)) {
      Channel channel = cluster.brokers().channel(1);
      create(channel, PLAIN);
      assign(raw, Map.of(TIERED, List.of(0), PLAIN, List.of(0)));
      assertThat(fetchError(raw))
          .as("it never existed")
          .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);

      create(channel, TIERED);
      var unused =
          topics(channel).deleteTopic(DeleteTopicRequest.newBuilder().setTopic(TIERED).build());
      assertThat(fetchError(raw)).isEqualTo(Errors.NONE);

      unused = topics(channel).deleteTopic(DeleteTopicRequest.newBuilder().setTopic(PLAIN).build());
      assertThat(fetchError(raw))
          .as("nothing is left to read")
          .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    }
  }

  @Test
  void groupsWaitForAnInterruptedRestoreAndItsRepeatMovesNoneBack() throws Exception {
    try (KafkaCluster cluster = start("interrupted");
        RawClient raw = cluster.raw(1)) {
      Channel channel = cluster.brokers().channel(1);
      create(channel, PLAIN);
      BrokerClusterTest.produce(channel, PLAIN, 0, "new");
      // This group leaves no room for the saved queue, so the restore fails before its last step.
      createQueue(channel, "obstacle", 100_000, PLAIN);
      assertThatThrownBy(() -> topics(channel).restoreCluster(restore))
          .hasMessageContaining("repeat the restore");

      assertThat(findings(channel)).contains("RESTORE_UNFINISHED");
      assertThat(fetchError(raw)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
      assertThatThrownBy(() -> committed(channel, "moved", TIERED))
          .hasMessageContaining("still being restored");
      assertThatThrownBy(() -> createQueue(channel, QUEUE, 10, TIERED))
          .hasMessageContaining("still being restored");

      commit(channel, "moved", TIERED, 3);
      var unused =
          QueueServiceGrpc.newBlockingStub(channel)
              .deleteQueueGroup(DeleteQueueGroupRequest.newBuilder().setGroup("obstacle").build());
      assertThat(topics(channel).restoreCluster(restore).getProblemsList()).isEmpty();

      assertThat(fetchError(raw)).isEqualTo(Errors.NONE);
      assertThat(committed(channel, "classic", TIERED)).isEqualTo(1);
      assertThat(findings(channel)).doesNotContain("RESTORE_UNFINISHED");
      assertThat(committed(channel, "moved", TIERED)).isEqualTo(3);
      assertThat(committed(channel, "classic", PLAIN)).as("before the new record").isZero();
    }
  }

  private static KafkaCluster start(String name) throws Exception {
    return new KafkaCluster(Files.createDirectory(folder.resolve(name)), 1)
        .with("object-store", "file:" + folder.resolve("store"))
        .with("object-keep-ms", "1000")
        .startAll();
  }

  private static TopicServiceGrpc.TopicServiceBlockingStub topics(Channel channel) {
    return TopicServiceGrpc.newBlockingStub(channel);
  }

  private static List<String> findings(Channel channel) {
    return ClusterServiceGrpc.newBlockingStub(channel)
        .getClusterHealth(GetClusterHealthRequest.getDefaultInstance())
        .getFindingsList()
        .stream()
        .map(Finding::getCode)
        .toList();
  }

  private static void create(Channel channel, String topic) {
    var create = CreateTopicRequest.newBuilder();
    create.getTopicBuilder().setTopic(topic).setPartitions(1);
    var unused = topics(channel).createTopic(create.build());
  }

  private static void createQueue(Channel channel, String group, int maxOpen, String... topics) {
    var unused =
        QueueServiceGrpc.newBlockingStub(channel)
            .createQueueGroup(
                CreateQueueGroupRequest.newBuilder()
                    .setGroup(group)
                    .addAllTopics(List.of(topics))
                    .setConfig(QueueConfig.newBuilder().setMaxOpen(maxOpen))
                    .build());
  }

  private static void commit(Channel channel, String group, String topic, long offset) {
    var commit = CommitOffsetsRequest.newBuilder().setGroup(group);
    commit.addOffsetsBuilder().setOffset(offset).getSourceBuilder().setTopic(topic);
    var done = GroupServiceGrpc.newBlockingStub(channel).commitOffsets(commit.build());
    assertThat(done.getResults(0).getOffset()).isEqualTo(offset);
  }

  private static long committed(Channel channel, String group, String topic) {
    var request = GetCommittedOffsetsRequest.newBuilder().setGroup(group);
    request.addSourcesBuilder().setTopic(topic);
    var found = GroupServiceGrpc.newBlockingStub(channel).getCommittedOffsets(request.build());
    return found.getOffsets(0).hasOffset() ? found.getOffsets(0).getOffset() : -1;
  }

  /** Joins the group "classic" as a leader that assigns itself topics without a lookup. */
  private static void assign(RawClient raw, Map<String, List<Integer>> partitions)
      throws Exception {
    var join =
        new JoinGroupRequestData()
            .setGroupId("classic")
            .setProtocolType("consumer")
            .setSessionTimeoutMs(300_000)
            .setRebalanceTimeoutMs(300_000);
    join.protocols()
        .add(
            new JoinGroupRequestProtocol()
                .setName("range")
                .setMetadata(ConsumerBytes.subscription(List.of(TIERED))));
    JoinGroupResponseData joined =
        await().until(() -> raw.<JoinGroupResponseData>call(join, 2), one -> one.errorCode() == 0);
    var assignment =
        new SyncGroupRequestAssignment()
            .setMemberId(joined.memberId())
            .setAssignment(ConsumerBytes.assignment(partitions));
    SyncGroupResponseData synced =
        raw.call(
            new SyncGroupRequestData()
                .setGroupId("classic")
                .setMemberId(joined.memberId())
                .setGenerationId(joined.generationId())
                .setAssignments(List.of(assignment)),
            1);
    assertThat(synced.errorCode()).isZero();
  }

  private static Errors fetchError(RawClient raw) throws Exception {
    var topic = new OffsetFetchRequestTopic().setName(TIERED).setPartitionIndexes(List.of(0));
    OffsetFetchResponseData response =
        raw.call(new OffsetFetchRequestData().setGroupId("classic").setTopics(List.of(topic)), 7);
    return Errors.forCode(response.errorCode());
  }

  /** Switches tiering on. The catalog is written after all commits, so it has their offsets. */
  private static void awaitBackup(KafkaCluster cluster, String clusterId) {
    var topics = topics(cluster.brokers().channel(1));
    var update = UpdateTopicRequest.newBuilder();
    update.getUpdateMaskBuilder().addPaths("config.tiering").addPaths("config.tiering_lag_ms");
    update
        .getTopicBuilder()
        .setTopic(TIERED)
        .getConfigBuilder()
        .setTiering(Tiering.TIERING_ON)
        .setTieringLagMs(1_000);
    var unused = topics.updateTopic(update.build());
    var copy = CreateTopicRequest.newBuilder().setRestoreFrom(TIERED).setValidateOnly(true);
    copy.getTopicBuilder().setTopic("copy");
    await()
        .ignoreExceptions()
        .until(() -> topics.createTopic(copy.build()).getRestored().getRecords() == 3);
    var bucket = cluster.brokers().runningBroker(1).partitions().segments().bucket();
    await()
        .ignoreExceptions()
        .until(
            () ->
                bucket
                    .call(
                        Lane.UPKEEP,
                        store ->
                            SavedCluster.read(store, "topic", clusterId, 1, null).catalog(store))
                    .get(),
            catalog -> catalog.getGroupsCount() == GROUPS.size());
  }

  /** Returns a member of the group that is named after its protocol, once it has joined. */
  private static KafkaConsumer<String, String> join(Clients clients, String protocol) {
    var consumer =
        clients.consumer(
            "group.id", protocol, "group.protocol", protocol, "metadata.max.age.ms", 100);
    consumer.subscribe(List.of("joined", TIERED));
    await()
        .pollInSameThread()
        .until(() -> consumer.poll(POLL).isEmpty() && !consumer.assignment().isEmpty());
    return consumer;
  }

  private static long firstOffset(Supplier<ConsumerRecords<String, String>> poll) {
    return await()
        .pollInSameThread()
        .until(poll::get, some -> !some.isEmpty())
        .iterator()
        .next()
        .offset();
  }
}
