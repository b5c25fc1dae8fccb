// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.CommitResult;
import dev.almadia.v1.ConsumeAssigned;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeProgress;
import dev.almadia.v1.ConsumeRecords;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.RevokeReason;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.WaitReason;
import io.grpc.Channel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sessions of consumer groups on three real brokers, each test with its own topic and group. */
@Tag("integration")
class ConsumeTest {
  private static final long PLENTY = 1 << 30;

  @TempDir static Path folder;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = new TestCluster(folder, 3).startAll();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static Channel broker(int id) {
    return cluster.channel(id);
  }

  private static void createTopic(String topic, int partitions) {
    cluster.createTopic(topic, partitions);
  }

  /** Writes v0, v1, … to a partition. */
  private static void produce(String topic, int partition, int from, int to) {
    for (int i = from; i < to; i++) {
      assertThat(BrokerClusterTest.produce(broker(1), topic, partition, "v" + i)).isEqualTo(i);
    }
  }

  private static List<String> values(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> "v" + i).toList();
  }

  private static Position.Builder at(long offset) {
    return Position.newBuilder().setOffset(offset);
  }

  @Test
  void aMemberGetsAllPartitionsAndGoesOnWhereItCommitted() {
    createTopic("all", 3);
    for (int partition = 0; partition < 3; partition++) {
      produce("all", partition, 0, 4);
    }
    GroupStream first = GroupStream.open(broker(1), GroupStream.terms("all", "all"));
    first.credit(PLENTY, PLENTY);

    assertThat(first.awaitOwned(3)).allMatch(assigned -> assigned.getStartOffset() == 0);
    assertThat(first.awaitValues(12)).hasSize(12);
    first.commitAll();
    first.leave();
    produce("all", 1, 4, 6);

    GroupStream second = GroupStream.open(broker(2), GroupStream.terms("all", "all"));
    second.credit(PLENTY, PLENTY);
    assertThat(second.awaitOwned(3)).allMatch(assigned -> assigned.getStartOffset() == 4);
    assertThat(second.awaitValues(2)).containsExactly("v4", "v5");
    second.leave();
  }

  @Test
  void manyPartitionsWithABacklogAllGetTheirTurnOnLittleCredit() {
    int partitions = 24;
    createTopic("turns", partitions);
    for (int partition = 0; partition < partitions; partition++) {
      produce("turns", partition, 0, 4);
    }
    GroupStream member = GroupStream.open(broker(1), GroupStream.terms("turns", "turns"));
    member.awaitOwned(partitions);

    // Each read gets one record, so a partition that jumps the queue shows up early.
    for (int granted = 1; granted <= 2 * partitions; granted++) {
      member.credit(1, 0);
      int count = granted;
      await().until(() -> member.values().size() == count);
    }
    assertThat(member.values()).filteredOn("v0"::equals).hasSize(partitions);

    member.credit(PLENTY, 0);
    assertThat(member.awaitValues(4 * partitions)).hasSize(4 * partitions);
    member.leave();
  }

  @Test
  void noMoreComesThanWasAllowed() {
    createTopic("credit", 1);
    produce("credit", 0, 0, 10);
    GroupStream member = GroupStream.open(broker(1), GroupStream.terms("credit", "credit"));
    long sessionId = member.awaitOwned(1).get(0).getPartitionSessionId();
    awaitReason(member, sessionId, WaitReason.WAIT_REASON_NO_CREDIT);
    assertThat(member.records()).isEmpty();

    member.credit(3, 0);
    assertThat(member.awaitValues(3)).isEqualTo(values(0, 3));
    awaitReason(member, sessionId, WaitReason.WAIT_REASON_NO_CREDIT);

    member.credit(sessionId, 2, 0).credit(5, 0);
    assertThat(member.awaitValues(5)).isEqualTo(values(0, 5));
    member.credit(sessionId, PLENTY, 0);
    assertThat(member.awaitValues(8)).isEqualTo(values(0, 8));
    assertThat(member.records().stream().mapToLong(ConsumeRecords::getChargedRecords).sum())
        .isEqualTo(8);
    member.leave();
  }

  @Test
  void whoComesBackInTimeHasWhatItHadAndGetsAgainWhatItHadNotCommitted() {
    createTopic("back", 2);
    produce("back", 0, 0, 4);
    GroupStream first =
        GroupStream.open(broker(1), GroupStream.terms("back", "back").setResumeWindowMs(HANG_MS));
    first.credit(PLENTY, PLENTY);
    List<ConsumeAssigned> had = first.awaitOwned(2);
    assertThat(had).noneMatch(ConsumeAssigned::getResumed);
    first.awaitValues(4);
    long sessionId = first.records().get(0).getPartitionSessionId();
    assertThat(first.commit(Map.of(sessionId, 2L)).get(0).getCommittedOffset()).isEqualTo(2);
    String memberId = first.awaitOpened().getMemberId();
    first.cancel();

    GroupStream second =
        GroupStream.open(broker(2), GroupStream.terms("back", "back").setMemberId(memberId));
    second.credit(PLENTY, PLENTY);
    assertThat(second.awaitOwned(2))
        .allMatch(ConsumeAssigned::getResumed)
        .extracting(ConsumeAssigned::getPartitionSessionId)
        .containsExactlyElementsOf(
            had.stream().map(ConsumeAssigned::getPartitionSessionId).toList());
    assertThat(second.awaitValues(2)).isEqualTo(values(2, 4));
    second.leave();
  }

  @Test
  void aPartitionChangesHandsWhenItWasLetGo() {
    createTopic("share", 2);
    produce("share", 0, 0, 3);
    produce("share", 1, 0, 3);
    GroupStream first = GroupStream.open(broker(1), GroupStream.terms("share", "share"));
    first.credit(PLENTY, PLENTY);
    first.awaitOwned(2);
    first.awaitValues(6);

    GroupStream second = GroupStream.open(broker(2), GroupStream.terms("share", "share"));
    second.credit(PLENTY, PLENTY);
    var revoking = first.awaitRevoking();
    assertThat(revoking.getReason()).isEqualTo(RevokeReason.REVOKE_REASON_BALANCE);
    assertThat(revoking.getGraceMs()).isBetween(1, 30_000);
    long moved = revoking.getPartitionSessionId();
    // The commit is not waited for, and still counts.
    long commitId = first.askCommit(Map.of(moved, 2L));
    first.letGo(moved);

    assertThat(first.awaitRevoked(moved).getLost()).isFalse();
    assertThat(first.heard().stream().filter(ConsumeResponse::hasCommitted).findFirst())
        .hasValueSatisfying(
            answer -> assertThat(answer.getCommitted().getCommitId()).isEqualTo(commitId));
    assertThat(second.awaitOwned(1).get(0).getStartOffset()).isEqualTo(2);
    assertThat(second.awaitValues(1)).containsExactly("v2");

    CommitResult late = first.commit(Map.of(moved, 3L)).get(0);
    assertThat(late.getFailure().getReason()).isEqualTo("COMMIT_STALE");
    first.leave();
    second.awaitOwned(2);
    second.leave();
  }

  /**
   * Clients commit one more than the last record, and some let a partition go only when all up to
   * the next_offset of what they got is committed.
   */
  @Test
  void whoHasProcessedWhatAFilterLetPassIsBehindWhatItLeftOut() {
    createTopic("gaps", 2);
    for (int partition = 0; partition < 2; partition++) {
      for (String key : List.of("a", "a", "b", "a", "b", "b")) {
        produceWithKey("gaps", partition, key);
      }
    }
    GroupStream first =
        GroupStream.open(
            broker(1),
            GroupStream.terms("gaps", "gaps")
                .setPartitionCreditBytes(PLENTY)
                .setFilter(Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8("a"))));
    first.credit(PLENTY, PLENTY);
    first.awaitOwned(2);
    first.awaitValues(6);
    GroupStream second = GroupStream.open(broker(2), GroupStream.terms("gaps", "gaps"));
    long moved = first.awaitRevoking().getPartitionSessionId();
    ConsumeRecords last =
        first.records().stream()
            .filter(records -> records.getPartitionSessionId() == moved)
            .reduce((one, next) -> next)
            .orElseThrow();
    assertThat(last.getNextOffset()).isEqualTo(6);

    assertThat(first.commit(Map.of(moved, 1L)).get(0).getCommittedOffset()).isEqualTo(1);
    assertThat(first.commit(Map.of(moved, 4L)).get(0).getCommittedOffset())
        .isEqualTo(last.getNextOffset());
    first.letGo(moved);

    assertThat(first.awaitRevoked(moved).getLost()).isFalse();
    assertThat(second.awaitOwned(1).get(0).getStartOffset()).isEqualTo(6);
    first.leave();
    second.leave();
  }

  private static void produceWithKey(String topic, int partition, String key) {
    Record record = Record.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    var unused =
        ProducerServiceGrpc.newBlockingStub(broker(1))
            .withDeadlineAfter(HANG)
            .produce(
                ProduceRequest.newBuilder()
                    .setTopic(topic)
                    .setPartition(partition)
                    .setBatch(
                        RecordBatch.newBuilder()
                            .setRecords(RecordSet.newBuilder().addRecords(record)))
                    .build());
  }

  @Test
  void whatIsNotLetGoInTimeIsTaken() {
    createTopic("late", 2);
    GroupStream first =
        GroupStream.open(broker(1), GroupStream.terms("late", "late").setRevokeTimeoutMs(300));
    first.awaitOwned(2);

    GroupStream second = GroupStream.open(broker(2), GroupStream.terms("late", "late"));
    assertThat(first.awaitRevoking().getGraceMs()).isLessThanOrEqualTo(300);
    var revoked = first.awaitRevoked(first.awaitRevoking().getPartitionSessionId());

    assertThat(revoked.getLost()).isTrue();
    assertThat(revoked.getReason()).isEqualTo(RevokeReason.REVOKE_REASON_TIMEOUT);
    second.awaitOwned(1);
    first.leave();
    second.leave();
  }

  @Test
  void eachOffsetOfACommitIsJudgedByItself() {
    createTopic("judged", 3);
    produce("judged", 0, 0, 3);
    produce("judged", 1, 0, 3);
    GroupStream member = GroupStream.open(broker(3), GroupStream.terms("judged", "judged"));
    member.credit(PLENTY, PLENTY);
    Long[] ids =
        member.awaitOwned(3).stream()
            .map(ConsumeAssigned::getPartitionSessionId)
            .toArray(Long[]::new);
    member.awaitValues(6);

    List<CommitResult> results =
        member.commit(
            new java.util.TreeMap<>(Map.of(ids[0], 3L, ids[1], 4L, ids[2], -1L, 1L << 40, 0L)));

    assertThat(results).hasSize(4);
    assertThat(results).filteredOn(result -> !result.hasFailure()).hasSize(1);
    assertThat(results.stream().map(result -> result.getFailure().getReason()))
        .containsExactlyInAnyOrder("", "INVALID_ARGUMENT", "INVALID_ARGUMENT", "COMMIT_STALE");
    assertThat(member.isEnded()).isFalse();
    member.leave();
  }

  @Test
  void atMostOnceNothingComesAgain() {
    createTopic("once", 2);
    produce("once", 0, 0, 20);
    produce("once", 1, 0, 20);
    var terms =
        GroupStream.terms("once", "once")
            .setDelivery(DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE)
            .setResumeWindowMs(0);
    GroupStream first = GroupStream.open(broker(1), terms);
    first.credit(15, 0);
    List<String> got = first.awaitValues(15);
    long sessionId = first.records().get(0).getPartitionSessionId();
    assertThat(first.commit(Map.of(sessionId, 1L)).get(0).getFailure().getMessage())
        .contains("AT_MOST_ONCE");
    first.cancel();

    GroupStream second = GroupStream.open(broker(2), terms);
    second.credit(PLENTY, PLENTY);
    second.awaitOwned(2);
    assertThat(second.awaitValues(40 - got.size())).hasSize(40 - got.size());
    second.leave();
  }

  @Test
  void pausedPartitionsRestAndASeekReadsThemAnew() {
    createTopic("seek", 1);
    produce("seek", 0, 0, 5);
    GroupStream member = GroupStream.open(broker(2), GroupStream.terms("seek", "seek"));
    member.pause();
    member.credit(PLENTY, PLENTY);
    long id = member.awaitOwned(1).get(0).getPartitionSessionId();
    awaitReason(member, id, WaitReason.WAIT_REASON_PAUSED);
    assertThat(member.records()).isEmpty();

    member.resume(id);
    assertThat(member.awaitValues(5)).isEqualTo(values(0, 5));
    member.commitAll();
    member.seek(id, at(3));
    member.awaitValues(7);
    member.seek(id, Position.newBuilder().setTailRecords(1));
    member.awaitValues(8);

    assertThat(member.values().subList(5, 8)).containsExactly("v3", "v4", "v4");
    assertThat(member.all(ConsumeResponse::hasSeeked, one -> one.getSeeked().getOffset()))
        .containsExactly(3L, 4L);
    member.seek(id, at(99));
    assertThat(
            member
                .one(
                    ConsumeResponse::hasPartitionError,
                    ConsumeResponse::getPartitionError,
                    error -> true)
                .getFailure()
                .getReason())
        .isEqualTo("OFFSET_OUT_OF_RANGE");
    member.seek(id, Position.newBuilder().setEarliest(Earliest.getDefaultInstance()));
    member.awaitValues(13);
    // A seek changes no committed offset.
    assertThat(member.commit(Map.of(id, 1L)).get(0).getCommittedOffset()).isEqualTo(5);
    member.leave();
  }

  @Test
  void whereAGroupBeginsHoldsForWhoTakesOver() {
    createTopic("latest", 1);
    produce("latest", 0, 0, 3);
    var terms =
        GroupStream.terms("latest", "latest")
            .setInitialPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()));
    GroupStream first = GroupStream.open(broker(1), terms);
    assertThat(first.awaitOwned(1).get(0).getStartOffset()).isEqualTo(3);
    first.leave();
    produce("latest", 0, 3, 5);

    GroupStream second = GroupStream.open(broker(2), terms);
    second.credit(PLENTY, PLENTY);
    assertThat(second.awaitOwned(1).get(0).getStartOffset()).isEqualTo(3);
    assertThat(second.awaitValues(2)).isEqualTo(values(3, 5));
    second.leave();
  }

  @Test
  void topicsThatAreYoungerThanTheGroupAreReadFromTheirBeginning() {
    GroupStream member =
        GroupStream.open(
            broker(1),
            GroupStream.terms("young")
                .setTopicGlob("young-*")
                .setProgressIntervalMs(100)
                .setInitialPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance())));
    member.credit(PLENTY, PLENTY);
    ConsumeProgress idle =
        member.one(ConsumeResponse::hasProgress, ConsumeResponse::getProgress, one -> true);
    assertThat(idle.getPartitionSessionId()).isZero();

    createTopic("young-1", 1);
    produce("young-1", 0, 0, 3);

    assertThat(member.awaitValues(3)).isEqualTo(values(0, 3));
    member.leave();
  }

  @Test
  void aSessionBeginsWithTheNamesOfMissingTopics() {
    createTopic("present", 1);

    GroupStream member =
        GroupStream.open(broker(1), GroupStream.terms("typo", "present", "presnet"));

    assertThat(member.awaitOpened().getMissingTopicsList()).containsExactly("presnet");
    member.leave();
  }

  @Test
  void anotherConsumerWithTheSameIdTakesItsPlace() {
    createTopic("twice", 1);
    var terms = GroupStream.terms("twice", "twice").setMemberId("m");
    GroupStream first = GroupStream.open(broker(1), terms);
    first.awaitOwned(1);

    GroupStream second = GroupStream.open(broker(2), terms);

    BrokerError error = first.awaitFailure();
    assertThat(error.reason()).isEqualTo(ErrorReason.ERROR_REASON_MEMBER_FENCED);
    assertThat(error.metadata()).containsEntry("cause", "replaced");
    second.awaitOwned(1);
    second.leave();
  }

  @Test
  void whoHoldsRecordsWithoutASignIsTakenOutIfItSaidSo() {
    createTopic("stall", 1);
    GroupStream member =
        GroupStream.open(broker(1), GroupStream.terms("stall", "stall").setStallLimitMs(200));
    member.credit(PLENTY, PLENTY);
    member.awaitOwned(1);
    produce("stall", 0, 0, 1);

    BrokerError error = member.awaitFailure();
    assertThat(error.reason()).isEqualTo(ErrorReason.ERROR_REASON_MEMBER_FENCED);
    assertThat(error.metadata()).containsEntry("cause", "stalled");
  }

  @Test
  void aHalfClosedStreamEndsWhenItsCommitsAreAnswered() {
    createTopic("half", 1);
    produce("half", 0, 0, 3);
    GroupStream member = GroupStream.open(broker(2), GroupStream.terms("half", "half"));
    member.credit(PLENTY, PLENTY);
    member.awaitValues(3);
    long id = member.awaitOwned(1).get(0).getPartitionSessionId();
    for (long offset = 1; offset <= 3; offset++) {
      member.askCommit(Map.of(id, offset));
    }
    member.halfClose();

    await().until(member::isEnded);
    assertThat(member.all(ConsumeResponse::hasCommitted, one -> one.getCommitted().getCommitId()))
        .containsExactly(1L, 2L, 3L);
    GroupStream next = GroupStream.open(broker(1), GroupStream.terms("half", "half"));
    assertThat(next.awaitOwned(1).get(0).getStartOffset()).isEqualTo(3);
    next.leave();
  }

  @Test
  void saysWhatIsWrongWithAMessage() {
    createTopic("wrong", 1);
    GroupStream early = GroupStream.connect(broker(1));
    early.credit(1, 1);
    assertThat(early.awaitFailure().message()).contains("the first must be open");

    GroupStream twice = GroupStream.open(broker(1), GroupStream.terms("wrong", "wrong"));
    twice.send(ConsumeRequest.newBuilder().setOpen(GroupStream.terms("wrong", "wrong")));
    assertThat(twice.awaitFailure().message()).contains("must be the first message");

    GroupStream noGroup = GroupStream.open(broker(1), GroupStream.terms("", "wrong"));
    assertThat(noGroup.awaitFailure().metadata()).containsEntry("field", "open.group");

    GroupStream negative = GroupStream.open(broker(1), GroupStream.terms("wrong", "wrong"));
    negative.credit(-1, 5);
    assertThat(negative.awaitFailure().metadata()).containsEntry("field", "credit.records");

    GroupStream unknown = GroupStream.open(broker(1), GroupStream.terms("wrong", "wrong"));
    unknown.pause(1L << 40);
    assertThat(
            unknown
                .one(
                    ConsumeResponse::hasPartitionError,
                    ConsumeResponse::getPartitionError,
                    error -> error.getPartitionSessionId() == 1L << 40)
                .getFailure()
                .getReason())
        .isEqualTo("INVALID_ARGUMENT");
    unknown.leave();
  }

  private static void awaitReason(GroupStream member, long sessionId, WaitReason reason) {
    var unused =
        member.one(
            ConsumeResponse::hasProgress,
            ConsumeResponse::getProgress,
            progress ->
                progress.getPartitionSessionId() == sessionId && progress.getReason() == reason);
  }

  private static ConsumeOpen.Builder fromLatest(String group, String... topics) {
    return GroupStream.terms(group, topics)
        .setInitialPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()));
  }

  @Test
  void latestCountsFromTheSubscriptionOfATopic() {
    createTopic("mail-old", 1);
    GroupStream first = GroupStream.open(broker(1), fromLatest("mail", "mail-old"));
    first.awaitOwned(1);
    first.leave();
    createTopic("mail-new", 1);
    produce("mail-new", 0, 0, 3);

    GroupStream second = GroupStream.open(broker(1), fromLatest("mail", "mail-new", "mail-next"));
    second.credit(PLENTY, PLENTY);
    assertThat(second.awaitOwned(1).get(0).getStartOffset()).isEqualTo(3);
    createTopic("mail-next", 1);
    produce("mail-next", 0, 0, 2);

    assertThat(second.awaitValues(2)).isEqualTo(values(0, 2));
    second.leave();
  }

  @Test
  void aNamedTopicThatWasCreatedWhileNoMemberRanIsReadWhole() {
    createTopic("await-old", 1);
    GroupStream first = GroupStream.open(broker(1), fromLatest("await", "await-old"));
    first.awaitOwned(1);
    first.leave();
    GroupStream second = GroupStream.open(broker(1), fromLatest("await", "await-old", "await-new"));
    second.awaitOwned(1);
    second.leave();
    createTopic("await-new", 1);
    produce("await-new", 0, 0, 3);

    GroupStream third = GroupStream.open(broker(1), fromLatest("await", "await-new"));

    assertThat(third.awaitOwned(1).get(0).getStartOffset()).isZero();
    third.leave();
  }

  @Test
  void aPartitionThatWasAddedWhileNoMemberRanIsReadWhole() {
    createTopic("added", 1);
    GroupStream first = GroupStream.open(broker(1), fromLatest("added", "added"));
    first.awaitOwned(1);
    first.leave();
    var grown = UpdateTopicRequest.newBuilder();
    grown.getTopicBuilder().setTopic("added").setPartitions(2);
    grown.getUpdateMaskBuilder().addPaths("partitions");
    var unused = TopicServiceGrpc.newBlockingStub(broker(1)).updateTopic(grown.build());
    produce("added", 1, 0, 2);

    GroupStream second = GroupStream.open(broker(1), fromLatest("added", "added"));

    assertThat(second.awaitOwned(2)).allMatch(assigned -> assigned.getStartOffset() == 0);
    second.leave();
  }

  @Test
  void atMostOnceTheNextOwnerGetsWhatWasGivenBack() {
    createTopic("given-back", 1);
    produce("given-back", 0, 0, 10);
    var terms =
        GroupStream.terms("given-back", "given-back")
            .setDelivery(DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE);
    GroupStream first = GroupStream.open(broker(1), terms).credit(PLENTY, PLENTY);
    first.awaitValues(10);
    ConsumeRequest.Builder giveBack = ConsumeRequest.newBuilder();
    giveBack
        .getCommitBuilder()
        .setGivesBack(true)
        .addOffsetsBuilder()
        .setPartitionSessionId(first.records().get(0).getPartitionSessionId())
        .setNextOffset(4);
    first.send(giveBack);
    first.one(ConsumeResponse::hasCommitted, ConsumeResponse::getCommitted, any -> true);
    produce("given-back", 0, 10, 12);
    first.leave();

    GroupStream second = GroupStream.open(broker(2), terms).credit(PLENTY, PLENTY);

    assertThat(second.awaitValues(8)).isEqualTo(values(4, 12));
    assertThat(first.values()).hasSize(10);
    second.leave();
  }

  @Test
  void aSilentClientLosesItsStreamAfterItsSessionTimeout() {
    createTopic("silent", 1);
    GroupStream member =
        GroupStream.open(
            broker(1), GroupStream.terms("silent", "silent").setSessionTimeoutMs(1_000));
    GroupStream other = GroupStream.open(broker(2), GroupStream.terms("silent", "silent"));

    assertThat(member.awaitOpened().getSessionTimeoutMs()).isEqualTo(1_000);
    assertThat(member.awaitFailure().metadata()).containsEntry("cause", "expired");
    other.awaitOwned(1);
    other.leave();
  }

  @Test
  void aMemberWithASessionTimeoutKeepsItsPartitionsWhenItClosesItsSide() {
    createTopic("half-open", 1);
    var terms = GroupStream.terms("half-open", "half-open").setMemberId("m");
    terms.setSessionTimeoutMs(600_000).setResumeWindowMs(600_000);
    GroupStream first = GroupStream.open(broker(1), terms);
    assertThat(first.awaitOpened().getIsNewMember()).isTrue();
    first.awaitOwned(1);
    first.halfClose();
    first.awaitFailure();

    GroupStream second = GroupStream.open(broker(2), terms);

    assertThat(second.awaitOpened().getIsNewMember()).isFalse();
    assertThat(second.awaitOwned(1).get(0).getResumed()).isTrue();
    second.leave();
  }

  @Test
  void aPartitionBeginsWithItsOwnCreditIfTheClientAsksForThat() {
    createTopic("own-credit", 1);
    produce("own-credit", 0, 0, 5);
    GroupStream member =
        GroupStream.open(
            broker(1), GroupStream.terms("own-credit", "own-credit").setPartitionCreditBytes(1));
    member.credit(PLENTY, PLENTY);
    long sessionId = member.awaitOwned(1).get(0).getPartitionSessionId();

    member.awaitValues(1);
    awaitReason(member, sessionId, WaitReason.WAIT_REASON_NO_CREDIT);
    assertThat(member.values()).hasSize(1);
    member.credit(sessionId, 0, PLENTY);
    assertThat(member.awaitValues(5)).isEqualTo(values(0, 5));
    member.leave();
  }
}
