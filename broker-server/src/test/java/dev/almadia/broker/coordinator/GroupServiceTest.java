// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.DeleteGroupRequest;
import dev.almadia.v1.DeleteOffsetsRequest;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetCommittedOffsetsResponse;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GetGroupResponse;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.GroupState;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.Latest;
import dev.almadia.v1.ListGroupsRequest;
import dev.almadia.v1.ListGroupsResponse;
import dev.almadia.v1.OffsetChange;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.PauseGroupRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.RemoveMemberRequest;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.ResetOffsetsResponse;
import dev.almadia.v1.ResumeGroupRequest;
import dev.almadia.v1.TopicPartition;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Groups without a session, over any broker. */
@Tag("integration")
class GroupServiceTest {
  private static final int RECORD_BYTES = 100;

  @TempDir static Path folder;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = new TestCluster(folder, 3).startAll();
    // Nobody has needed a coordinator yet: all three brokers do now, at the same moment.
    topic("first", 3, 1);
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (int broker = 1; broker <= 3; broker++) {
      int used = broker;
      all.add(CompletableFuture.runAsync(() -> commit(used, "one", offset("first", used - 1, 1))));
    }
    CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new)).join();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static GroupServiceGrpc.GroupServiceBlockingStub groups(int broker) {
    return GroupServiceGrpc.newBlockingStub(cluster.channel(broker)).withDeadlineAfter(HANG);
  }

  /** A topic with so many records in each partition, ten in a batch. */
  private static void topic(String name, int partitions, int records) throws Exception {
    cluster.createTopic(name, partitions);
    var producer = ProducerServiceGrpc.newBlockingStub(cluster.channel(1)).withDeadlineAfter(HANG);
    Record record =
        Record.newBuilder().setValue(ByteString.copyFrom(new byte[RECORD_BYTES])).build();
    for (int partition = 0; partition < partitions; partition++) {
      for (int done = 0; done < records; done += 10) {
        RecordSet.Builder set = RecordSet.newBuilder();
        for (int i = 0; i < Math.min(10, records - done); i++) {
          set.addRecords(record);
        }
        var unused =
            producer.produce(
                ProduceRequest.newBuilder()
                    .setTopic(name)
                    .setPartition(partition)
                    .setBatch(RecordBatch.newBuilder().setRecords(set))
                    .build());
      }
    }
  }

  private static TopicPartition at(String topic, int partition) {
    return TopicPartition.newBuilder().setTopic(topic).setPartition(partition).build();
  }

  private static PartitionOffset offset(String topic, int partition, long offset) {
    return PartitionOffset.newBuilder()
        .setSource(at(topic, partition))
        .setOffset(offset)
        .setNote("note " + offset)
        .build();
  }

  private static List<CommittedOffset> commit(int broker, String group, PartitionOffset... all) {
    return groups(broker)
        .commitOffsets(
            CommitOffsetsRequest.newBuilder().setGroup(group).addAllOffsets(List.of(all)).build())
        .getResultsList();
  }

  private static List<CommittedOffset> committed(int broker, String group, TopicPartition... all) {
    return groups(broker)
        .getCommittedOffsets(
            GetCommittedOffsetsRequest.newBuilder()
                .setGroup(group)
                .addAllSources(List.of(all))
                .build())
        .getOffsetsList();
  }

  private static Group get(int broker, String group) {
    return get(broker, GetGroupRequest.newBuilder().setGroup(group).setIncludeLag(true).build())
        .getGroup();
  }

  /** Waits for a response with all lags. A broker leaves out that of a leader that answers late. */
  private static GetGroupResponse get(int broker, GetGroupRequest request) {
    return await()
        .until(
            () -> groups(broker).getGroup(request),
            found ->
                found.getGroup().getPartitionsList().stream()
                    .noneMatch(one -> one.getLag().hasFailure()));
  }

  private static List<OffsetChange> reset(int broker, ResetOffsetsRequest.Builder request) {
    return groups(broker).resetOffsets(request.build()).getChangesList();
  }

  private static BrokerError refused(ErrorReason reason, ThrowingCallable call) {
    StatusRuntimeException thrown = catchThrowableOfType(StatusRuntimeException.class, call);
    assertThat(thrown).as("%s", reason).isNotNull();
    BrokerError error = Statuses.errorOf(thrown);
    assertThat(error.reason()).as(error.message()).isEqualTo(reason);
    return error;
  }

  @Test
  void theVeryFirstGroupIsTheSameWhereverItBegins() {
    for (int broker = 1; broker <= 3; broker++) {
      assertThat(committed(broker, "one")).as("over broker %d", broker).hasSize(3);
    }
  }

  @Test
  void aGroupAndItsOffsetsComeInPagesToWhoAsksForThem() throws Exception {
    topic("paged", 5, 1);
    List<CommittedOffset> unused =
        commit(1, "pages", offset("paged", 4, 1), offset("paged", 1, 1), offset("paged", 2, 0));
    List<GroupPartition> partitions = new ArrayList<>();
    GetGroupRequest.Builder group =
        GetGroupRequest.newBuilder().setGroup("pages").setIncludeLag(true).setPageSize(2);
    do {
      GetGroupResponse page = get(2, group.build());
      partitions.addAll(page.getGroup().getPartitionsList());
      group.setPageToken(page.getNextPageToken());
    } while (!group.getPageToken().isEmpty());
    assertThat(partitions)
        .extracting(one -> one.getSource().getPartition() + " " + one.getLag().getRecords())
        .containsExactly("1 0", "2 1", "4 0");

    GetCommittedOffsetsResponse first =
        groups(3)
            .getCommittedOffsets(
                GetCommittedOffsetsRequest.newBuilder().setGroup("pages").setPageSize(2).build());
    assertThat(first.getOffsetsList()).isEqualTo(committed(3, "pages").subList(0, 2));
    assertThat(first.getNextPageToken()).isNotEmpty();
  }

  @Test
  void offsetsAreCommittedAndReadOverAnyBroker() throws Exception {
    topic("committed", 3, 20);

    List<CommittedOffset> results =
        commit(1, "reader", offset("committed", 2, 7), offset("committed", 0, 20));
    assertThat(results).extracting(CommittedOffset::getOffset).containsExactly(7L, 20L);
    assertThat(results).noneMatch(CommittedOffset::hasFailure);
    assertThat(commit(2, "reader", offset("committed", 2, 5)).get(0).getOffset())
        .as("offsets never go back")
        .isEqualTo(7);

    for (int broker = 1; broker <= 3; broker++) {
      List<CommittedOffset> all = committed(broker, "reader");
      assertThat(all)
          .extracting(CommittedOffset::getSource)
          .containsExactly(at("committed", 0), at("committed", 2));
      assertThat(all.get(1).getNote()).isEqualTo("note 7");
      List<CommittedOffset> some =
          committed(broker, "reader", at("committed", 2), at("committed", 1));
      assertThat(some.get(0).getOffset()).isEqualTo(7);
      assertThat(some.get(1).hasOffset()).isFalse();
    }
  }

  @Test
  void whatCannotBeCommittedIsRefusedAloneAndTheRestIsDone() throws Exception {
    topic("part", 1, 10);

    List<CommittedOffset> results =
        commit(
            2,
            "partly",
            offset("part", 0, 3),
            offset("part", 1, 0),
            offset("patr", 0, 0),
            offset(".groups", 0, 0));
    assertThat(results.get(0).getOffset()).isEqualTo(3);
    assertThat(results.get(1).getFailure().getReason()).isEqualTo("PARTITION_NOT_FOUND");
    assertThat(results.get(2).getFailure().getReason()).isEqualTo("TOPIC_NOT_FOUND");
    assertThat(results.get(2).getFailure().getMetadataMap()).containsEntry("did_you_mean", "part");
    assertThat(results.get(3).getFailure().getReason()).isEqualTo("INVALID_ARGUMENT");

    CommittedOffset beyond = commit(3, "never", offset("part", 0, 11)).get(0);
    assertThat(beyond.getFailure().getReason()).isEqualTo("OFFSET_OUT_OF_RANGE");
    assertThat(beyond.getFailure().getMetadataMap()).containsEntry("high_watermark", "10");
    refused(ErrorReason.ERROR_REASON_GROUP_NOT_FOUND, () -> committed(1, "never"));
  }

  @Test
  void wrongRequestsAreRefusedAsAWhole() throws Exception {
    topic("wrong", 1, 10);
    commit(1, "billing", offset("wrong", 0, 1));

    ErrorReason invalid = ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
    refused(invalid, () -> commit(1, "billing"));
    refused(invalid, () -> commit(1, "no\nname", offset("wrong", 0, 1)));
    refused(invalid, () -> commit(1, "billing", offset("wrong", 0, -1)));
    refused(invalid, () -> commit(1, "billing", offset("wrong", 0, 1), offset("wrong", 0, 2)));
    PartitionOffset longNote = offset("wrong", 0, 1).toBuilder().setNote("n".repeat(513)).build();
    refused(invalid, () -> commit(1, "billing", longNote));
    refused(invalid, () -> reset(1, ResetOffsetsRequest.newBuilder().setGroup("billing")));
    refused(invalid, () -> list(1, -1, "", ""));
    refused(invalid, () -> list(1, 0, "not\ta name", ""));

    BrokerError unknown = refused(ErrorReason.ERROR_REASON_GROUP_NOT_FOUND, () -> get(2, "biling"));
    assertThat(unknown.metadata()).containsEntry("did_you_mean", "billing");
    refused(
        ErrorReason.ERROR_REASON_GROUP_NOT_FOUND,
        () -> groups(3).pauseGroup(PauseGroupRequest.newBuilder().setGroup("nobodys").build()));
    refused(
        ErrorReason.ERROR_REASON_MEMBER_NOT_FOUND,
        () ->
            groups(3)
                .removeMember(
                    RemoveMemberRequest.newBuilder()
                        .setGroup("billing")
                        .setMemberId("nobody")
                        .build()));
  }

  @Test
  void lagIsToldInRecordsBytesAndTime() throws Exception {
    topic("behind", 4, 100);
    commit(1, "slow", offset("behind", 0, 100), offset("behind", 1, 0), offset("behind", 3, 95));

    for (int broker = 1; broker <= 3; broker++) {
      Group group = get(broker, "slow");
      assertThat(group.getState()).isEqualTo(GroupState.GROUP_STATE_EMPTY);
      assertThat(group.getCoordinatorBrokerId()).isBetween(1, 3);
      List<GroupLag> lags = new ArrayList<>();
      group.getPartitionsList().forEach(partition -> lags.add(partition.getLag()));
      assertThat(lags).noneMatch(GroupLag::hasFailure);
      assertThat(lags).extracting(GroupLag::getRecords).containsExactly(0L, 100L, 5L);
      assertThat(lags.get(0).getBytes()).isZero();
      assertThat(lags.get(0).getTimeMs()).isZero();
      assertThat(lags.get(1).getBytes())
          .isBetween(100L * RECORD_BYTES, 100L * RECORD_BYTES * 3 / 2);
      assertThat(lags.get(2).getBytes()).isBetween(5L * RECORD_BYTES, 5L * RECORD_BYTES * 3 / 2);
      assertThat(lags.get(1).getTimeMs()).isPositive();
      assertThat(lags.get(1).getHighWatermark()).isEqualTo(100);
    }
  }

  @Test
  void aResetSaysWhatItSkipsAndReplaysAndDoesItUnlessOnlyAsked() throws Exception {
    topic("reset", 2, 50);
    commit(1, "mover", offset("reset", 0, 10), offset("reset", 1, 40));
    ResetOffsetsRequest.Builder toEnd =
        ResetOffsetsRequest.newBuilder()
            .setGroup("mover")
            .setPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()));

    assertThat(reset(2, toEnd.clone().setValidateOnly(true)))
        .extracting(OffsetChange::getSkippedRecords)
        .containsExactly(40L, 10L);
    assertThat(committed(2, "mover"))
        .extracting(CommittedOffset::getOffset)
        .containsExactly(10L, 40L);

    List<OffsetChange> back =
        reset(3, ResetOffsetsRequest.newBuilder().setGroup("mover").setShift(-20));
    assertThat(back).extracting(OffsetChange::getToOffset).containsExactly(0L, 20L);
    assertThat(back).extracting(OffsetChange::getReplayedRecords).containsExactly(10L, 20L);
    assertThat(committed(1, "mover"))
        .extracting(CommittedOffset::getOffset)
        .as("a reset may go back")
        .containsExactly(0L, 20L);
  }

  @Test
  void aRepeatedShiftIsDoneOnceOverWhicheverBrokerItComes() throws Exception {
    topic("shifted", 2, 30);
    var unused = commit(1, "shifter", offset("shifted", 0, 20), offset("shifted", 1, 3));
    ResetOffsetsRequest.Builder back =
        ResetOffsetsRequest.newBuilder().setGroup("shifter").setShift(-5).setRequestId("once");
    assertThat(reset(1, back))
        .extracting(OffsetChange::getFromOffset, OffsetChange::getToOffset)
        .containsExactly(tuple(20L, 15L), tuple(3L, 0L));

    ResetOffsetsResponse again = groups(2).resetOffsets(back.build());

    assertThat(again.getDoneBefore()).isTrue();
    assertThat(again.getChangesList())
        .extracting(OffsetChange::getFromOffset, OffsetChange::getToOffset)
        .containsExactly(tuple(15L, 15L), tuple(0L, 0L));
    assertThat(reset(3, back.clone().setValidateOnly(true)).get(0).getToOffset())
        .as("a plan has nothing to do with it")
        .isEqualTo(10);
    assertThat(reset(3, back.setRequestId("twice")).get(0).getToOffset()).isEqualTo(10);
    refused(
        ErrorReason.ERROR_REASON_INVALID_ARGUMENT,
        () -> reset(1, back.setRequestId("x".repeat(129))));
  }

  @Test
  void aResetFindsItsPartitionsByNamePatternOrAnotherGroup() throws Exception {
    topic("find-a", 2, 10);
    topic("find-b", 1, 10);
    commit(1, "leader-group", offset("find-a", 1, 4), offset("find-b", 0, 9));

    List<OffsetChange> followed =
        reset(
            2, ResetOffsetsRequest.newBuilder().setGroup("follower").setFromGroup("leader-group"));
    assertThat(followed).extracting(OffsetChange::getToOffset).containsExactly(4L, 9L);
    assertThat(committed(3, "follower")).hasSize(2);

    ResetOffsetsRequest.Builder toStart =
        ResetOffsetsRequest.newBuilder()
            .setGroup("follower")
            .setPosition(Position.newBuilder().setEarliest(Earliest.getDefaultInstance()))
            .setValidateOnly(true);
    assertThat(reset(1, toStart.clone().addTopics("find-*"))).hasSize(3);
    assertThat(reset(1, toStart.clone().addTopics("find-a").addPartitions(1)))
        .extracting(OffsetChange::getReplayedRecords)
        .containsExactly(4L);
    refused(
        ErrorReason.ERROR_REASON_INVALID_ARGUMENT,
        () -> reset(1, toStart.clone().addTopics("nothing-*")));
    refused(
        ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND,
        () -> reset(1, toStart.clone().addTopics("find-c")));
    refused(
        ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND,
        () -> reset(1, toStart.clone().addTopics("find-a").addPartitions(2)));
    refused(
        ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE,
        () ->
            reset(
                1,
                toStart
                    .clone()
                    .addTopics("find-a")
                    .setPosition(Position.newBuilder().setOffset(11))));
  }

  private static ListGroupsResponse list(int broker, int size, String token, String filter) {
    return groups(broker)
        .listGroups(
            ListGroupsRequest.newBuilder()
                .setPageSize(size)
                .setPageToken(token)
                .setFilter(filter)
                .build());
  }

  @Test
  void groupsAreListedByNameInPagesPausedAndDeleted() throws Exception {
    topic("listed-groups", 1, 1);
    List<String> names = List.of("listed-0", "listed-1", "listed-2", "listed-3", "listed-4");
    names.forEach(name -> commit(1, name, offset("listed-groups", 0, 1)));

    List<GroupSummary> all = new ArrayList<>();
    String token = "";
    do {
      ListGroupsResponse page = list(2, 2, token, "listed-");
      all.addAll(page.getGroupsList());
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    assertThat(all).extracting(GroupSummary::getGroup).containsExactlyElementsOf(names);
    assertThat(all.get(0).getPartitions()).isEqualTo(1);

    var unused =
        groups(1)
            .pauseGroup(
                PauseGroupRequest.newBuilder().setGroup("listed-1").setDurationMs(60_000).build());
    assertThat(get(3, "listed-1").getState()).isEqualTo(GroupState.GROUP_STATE_PAUSED);
    assertThat(get(3, "listed-1").hasPausedUntil()).isTrue();
    var resumed =
        groups(2).resumeGroup(ResumeGroupRequest.newBuilder().setGroup("listed-1").build());
    assertThat(get(3, "listed-1").getState()).isEqualTo(GroupState.GROUP_STATE_EMPTY);

    var deleted =
        groups(3).deleteGroup(DeleteGroupRequest.newBuilder().setGroup("listed-1").build());
    refused(ErrorReason.ERROR_REASON_GROUP_NOT_FOUND, () -> get(1, "listed-1"));
  }

  @Test
  void pagesMissNoGroupWhenEachCoordinatorSendsOnlyAPart() throws Exception {
    topic("many-groups", 1, 1);
    List<String> names = IntStream.range(100, 500).mapToObj(n -> "many-" + n).toList();
    names.parallelStream().forEach(name -> commit(1, name, offset("many-groups", 0, 1)));

    List<GroupSummary> all = new ArrayList<>();
    String token = "";
    do {
      ListGroupsResponse page = list(2, 30, token, "many-");
      all.addAll(page.getGroupsList());
      token = page.getNextPageToken();
    } while (!token.isEmpty());

    assertThat(all).extracting(GroupSummary::getGroup).containsExactlyElementsOf(names);
  }

  @Test
  void listsTheGroupsOfOneTopic() throws Exception {
    topic("selected", 2, 1);
    commit(1, "selector", offset("selected", 1, 1));
    ListGroupsRequest.Builder request = ListGroupsRequest.newBuilder();
    assertThat(groups(2).listGroups(request.setTopic("selected").build()).getGroupsList())
        .extracting(one -> one.getGroup())
        .containsExactly("selector");
    assertThat(groups(2).listGroups(request.setTopic("first").build()).getGroupsList())
        .extracting(one -> one.getGroup())
        .contains("one")
        .doesNotContain("selector");
  }

  @Test
  void aResetWithoutTopicsCoversTheWholeTopicsThatTheGroupHasRead() throws Exception {
    topic("whole", 3, 10);
    commit(1, "whole", offset("whole", 1, 4));

    List<OffsetChange> changes =
        reset(
            2,
            ResetOffsetsRequest.newBuilder()
                .setGroup("whole")
                .setPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance())));

    assertThat(changes).extracting(OffsetChange::getToOffset).containsExactly(10L, 10L, 10L);
  }

  @Test
  void theOffsetsOfOneTopicCanBeRemoved() throws Exception {
    topic("given-up", 2, 1);
    commit(
        1, "moved-on", offset("given-up", 0, 1), offset("given-up", 1, 1), offset("first", 0, 1));
    var request = DeleteOffsetsRequest.newBuilder().setGroup("moved-on").setTopic("given-up");

    assertThat(groups(2).deleteOffsets(request.setValidateOnly(true).build()).getPartitions())
        .isEqualTo(2);
    assertThat(committed(3, "moved-on")).hasSize(3);
    assertThat(groups(2).deleteOffsets(request.setValidateOnly(false).build()).getPartitions())
        .isEqualTo(2);

    assertThat(committed(3, "moved-on"))
        .extracting(CommittedOffset::getSource)
        .containsExactly(at("first", 0));
    assertThat(groups(3).deleteOffsets(request.build()).getPartitions()).isZero();
  }
}
