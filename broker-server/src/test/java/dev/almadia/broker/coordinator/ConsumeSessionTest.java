// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.LiveCluster;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.internal.v1.DeliveryReport;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeProgress;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Filter;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import dev.almadia.v1.RevokeReason;
import dev.almadia.v1.WaitReason;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member's session on real partitions, with a coordinator that does what each test says. */
@Tag("integration")
class ConsumeSessionTest {
  private static final long PLENTY = 1 << 30;

  @TempDir Path folder;
  private final ScriptedGroup group = new ScriptedGroup();
  private LiveCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = new LiveCluster(folder, 1, LiveCluster.LIMITS, group);
    cluster.createTopic("orders", 2);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private static ConsumeOpen.Builder terms() {
    return GroupStream.terms("billing", "orders").setMemberId("m").setProgressIntervalMs(100);
  }

  /** Only its credit and the transport limit such a member. */
  private static ConsumeOpen.Builder unpaced() {
    return terms().setPartitionCreditBytes(PLENTY);
  }

  private GroupStream open(ConsumeOpen.Builder terms) {
    GroupStream member = GroupStream.open(cluster.channelTo(1), terms);
    member.credit(PLENTY, PLENTY);
    return member;
  }

  private long give(int partition, long committedOffset) {
    return group.give(cluster.image().topic("orders"), partition, committedOffset);
  }

  private void produce(int from, int to) {
    for (int i = from; i < to; i++) {
      assertThat(BrokerClusterTest.produce(cluster.channelTo(1), "orders", 0, "v" + i))
          .isEqualTo(i);
    }
  }

  private static List<String> values(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> "v" + i).toList();
  }

  private static ConsumeProgress progress(GroupStream member, Predicate<ConsumeProgress> isWanted) {
    return member.one(ConsumeResponse::hasProgress, ConsumeResponse::getProgress, isWanted);
  }

  @Test
  void sendsNothingWhileItsMembershipMayBeOver() {
    produce(0, 1);
    GroupStream member = open(terms());
    give(0, 0);
    member.awaitValues(1);

    group.silence(true);
    progress(member, one -> one.getReason() == WaitReason.WAIT_REASON_UNAVAILABLE);
    produce(1, 3);
    // It has read them, and keeps them to itself.
    progress(member, one -> one.getHighWatermark() > 1 && one.getNextOffset() == 1);
    assertThat(member.values()).isEqualTo(values(0, 1));

    group.silence(false);
    assertThat(member.awaitValues(3)).isEqualTo(values(0, 3));
  }

  @Test
  void atMostOnceSendsNothingBeforeItsEndIsCommitted() {
    produce(0, 4);
    GroupStream member = open(terms().setDelivery(DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE));
    member.awaitOpened();
    group.holdAnswers(true);
    long id = give(0, 0);

    await().until(() -> offsets(id).equals(List.of(4L)));
    progress(member, one -> one.getPartitionSessionId() == id);
    assertThat(member.records()).isEmpty();

    // Nobody knows what became of the first one, and so the next is sent until somebody does.
    group.loseAnswers(2);
    produce(4, 5);
    group.holdAnswers(false);
    assertThat(member.awaitValues(5)).isEqualTo(values(0, 5));
    assertThat(offsets(id)).containsExactly(4L, 5L, 5L, 5L);
  }

  @Test
  void aRevocationWaitsForWhatWasCommittedAndNotSent() {
    produce(0, 4);
    GroupStream member = open(terms().setDelivery(DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE));
    member.awaitOpened();
    group.holdAnswers(true);
    long id = give(0, 0);
    await().until(() -> offsets(id).equals(List.of(4L)));

    group.revoke(id);
    progress(member, one -> one.getReason() == WaitReason.WAIT_REASON_REVOKING);
    group.holdAnswers(false);

    member.awaitRevoking();
    assertThat(member.values()).isEqualTo(values(0, 4));
    member.letGo(id);
    assertThat(member.awaitRevoked(id).getLost()).isFalse();
  }

  @Test
  void whoWantsToKnowOfLostRecordsIsStoppedThere() {
    produce(0, 10);
    cluster.cutLog("orders", 0, 4);
    GroupStream member = open(terms());
    long id = give(0, 2);

    var failure =
        member
            .one(
                ConsumeResponse::hasPartitionError,
                ConsumeResponse::getPartitionError,
                error -> error.getPartitionSessionId() == id)
            .getFailure();
    assertThat(failure.getReason()).isEqualTo("OFFSET_OUT_OF_RANGE");
    assertThat(failure.getMetadataMap()).containsEntry("lost_records", "4");
    assertThat(member.records()).isEmpty();

    member.seek(id, Position.newBuilder().setEarliest(Earliest.getDefaultInstance()));
    assertThat(member.awaitValues(4)).isEqualTo(values(6, 10));
  }

  @Test
  void whoSkipsLostRecordsIsToldAndGoesOn() {
    produce(0, 10);
    cluster.cutLog("orders", 0, 4);
    GroupStream member = open(terms().setOnDataLoss(OnDataLoss.ON_DATA_LOSS_SKIP));
    give(0, 2);

    assertThat(member.awaitValues(4)).isEqualTo(values(6, 10));
    var loss = member.one(ConsumeResponse::hasDataLoss, ConsumeResponse::getDataLoss, one -> true);
    assertThat(loss.getFromOffset()).isEqualTo(2);
    assertThat(loss.getToOffset()).isEqualTo(6);
  }

  @Test
  void whatAFilterLeavesOutCountsAsRead() {
    produce(0, 3);
    GroupStream member =
        open(terms().setFilter(Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8("k"))));
    long id = give(0, 0);

    progress(
        member,
        one -> one.getNextOffset() == 3 && one.getReason() == WaitReason.WAIT_REASON_CAUGHT_UP);
    assertThat(member.records()).isEmpty();
    assertThat(member.commit(Map.of(id, 3L)).get(0).getCommittedOffset()).isEqualTo(3);
  }

  @Test
  void whatAFilterLeavesOutIsCommittedWithoutTheClient() {
    produce(0, 3);
    var unused =
        open(terms().setFilter(Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8("k"))));
    long id = give(0, 0);

    await().until(() -> offsets(id).contains(3L));
  }

  @Test
  void atMostOnceALossIsCommittedWithoutTheClient() {
    produce(0, 10);
    cluster.cutLog("orders", 0, 0);
    GroupStream member =
        open(
            terms()
                .setDelivery(DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE)
                .setOnDataLoss(OnDataLoss.ON_DATA_LOSS_SKIP));
    long id = give(0, 2);

    var loss = member.one(ConsumeResponse::hasDataLoss, ConsumeResponse::getDataLoss, one -> true);
    assertThat(loss.getToOffset()).isEqualTo(10);
    await().until(() -> offsets(id).contains(10L));
  }

  @Test
  void noPartitionStarvesAnother() {
    produce(0, 100);
    for (int i = 0; i < 100; i++) {
      var unused = BrokerClusterTest.produce(cluster.channelTo(1), "orders", 1, "w" + i);
    }
    GroupStream member = GroupStream.open(cluster.channelTo(1), unpaced());
    List<Long> ids = List.of(give(0, 0), give(1, 0));
    for (long id : ids) {
      progress(
          member,
          one ->
              one.getPartitionSessionId() == id
                  && one.getReason() == WaitReason.WAIT_REASON_NO_CREDIT);
    }
    for (int round = 1; round <= 3; round++) {
      long end = 100 + round;
      var unused = BrokerClusterTest.produce(cluster.channelTo(1), "orders", 0, "later");
      unused = BrokerClusterTest.produce(cluster.channelTo(1), "orders", 1, "later");
      member.credit(10, 0);
      // Only a partition whose read has returned can take its turn. Its new end shows that.
      for (long id : ids) {
        progress(member, one -> one.getPartitionSessionId() == id && one.getHighWatermark() == end);
      }
      member.credit(10, 0);
      member.awaitValues(20 * round);
    }

    assertThat(member.values()).filteredOn(value -> value.startsWith("v")).hasSize(30);
  }

  @Test
  void aResetBeginsAnewUnderAnotherSession() {
    produce(0, 3);
    GroupStream member = open(terms());
    long before = give(0, 0);
    member.awaitValues(3);

    long after = group.reset(before, 1);

    assertThat(member.awaitRevoked(before).getReason()).isEqualTo(RevokeReason.REVOKE_REASON_RESET);
    assertThat(member.awaitValues(5).subList(3, 5)).isEqualTo(values(1, 3));
    assertThat(member.commit(Map.of(before, 3L)).get(0).getFailure().getReason())
        .isEqualTo("COMMIT_STALE");
    assertThat(member.commit(Map.of(after, 3L)).get(0).hasFailure()).isFalse();
  }

  @Test
  void aPausedGroupRests() {
    produce(0, 3);
    group.pause(true);
    GroupStream member = open(terms());
    long id = give(0, 0);

    progress(
        member,
        one ->
            one.getPartitionSessionId() == id && one.getReason() == WaitReason.WAIT_REASON_PAUSED);
    assertThat(member.records()).isEmpty();

    group.pause(false);
    assertThat(member.awaitValues(3)).isEqualTo(values(0, 3));
  }

  @Test
  void whatTheClientNeverHeardOfGoesWithoutAWord() {
    GroupStream member = GroupStream.connect(cluster.channelTo(1), false);
    member.send(ConsumeRequest.newBuilder().setOpen(unpaced()));
    fillTransport(member);
    long id = give(1, 0);
    await().until(() -> reported(id).isPresent());

    group.revoke(id);

    await().until(() -> group.commands().stream().anyMatch(GroupCommand::hasRelease));
    member.read(Integer.MAX_VALUE);
    assertThat(member.awaitValues(200)).hasSize(200);
    assertThat(member.heard()).noneMatch(one -> sessionOf(one) == id);
  }

  /** Writes 20 MB, far more than a transport holds, and waits until the session is stuck. */
  private void fillTransport(GroupStream member) {
    String large = "x".repeat(100_000);
    for (int i = 0; i < 200; i++) {
      var unused = BrokerClusterTest.produce(cluster.channelTo(1), "orders", 0, large);
    }
    member.credit(PLENTY, PLENTY);
    long id = give(0, 0);
    await()
        .until(() ->
            reported(id)
                .filter(one -> one.getReason() == WaitReason.WAIT_REASON_NOT_READ)
                // Ten records fit into the client's window, so they block only for a moment.
                .filter(one -> one.getNextOffset() > 10)
                .isPresent());
    assertThat(reported(id).orElseThrow().getNextOffset()).isBetween(1L, 100L);
  }

  private Optional<DeliveryReport> reported(long sessionId) {
    return group.reports().stream()
        .filter(one -> one.getPartitionSessionId() == sessionId)
        .findFirst();
  }

  private static long sessionOf(ConsumeResponse response) {
    return response.hasAssigned()
        ? response.getAssigned().getPartitionSessionId()
        : response.hasRevoked()
            ? response.getRevoked().getPartitionSessionId()
            : response.getRevoking().getPartitionSessionId();
  }

  @Test
  void aBrokerThatStopsSaysSoAndTheGroupKeepsItsPlace() {
    GroupStream member = open(terms());
    give(0, 0);
    member.awaitOwned(1);

    cluster.announceStop(1);

    assertThat(member.awaitFailure().reason()).isEqualTo(ErrorReason.ERROR_REASON_BROKER_STOPPING);
    assertThat(member.heard()).anyMatch(ConsumeResponse::hasGoingAway);
    await().until(() -> group.commands().stream().anyMatch(GroupCommand::hasAway));
  }

  @Test
  void whoStillWaitsForItsGroupIsToldToo() {
    group.holdAnswers(true);
    GroupStream member = open(terms());
    await().until(() -> group.commands().stream().anyMatch(GroupCommand::hasJoin));

    cluster.announceStop(1);

    assertThat(member.awaitFailure().reason()).isEqualTo(ErrorReason.ERROR_REASON_BROKER_STOPPING);
  }

  @Test
  void whatWasCommittedCountsThoughTheClientIsGone() {
    produce(0, 3);
    GroupStream member = open(terms());
    long id = give(0, 0);
    member.awaitValues(3);
    group.holdAnswers(true);
    member.askCommit(Map.of(id, 1L));
    await().until(() -> offsets(id).equals(List.of(1L)));
    member.askCommit(Map.of(id, 2L));
    member.askCommit(Map.of(id, 3L));
    // Messages are taken in order, so the commits are there when this is answered.
    member.pause(1L << 40);
    member.one(ConsumeResponse::hasPartitionError, ConsumeResponse::getPartitionError, e -> true);

    member.cancel();

    await().until(() -> group.commands().stream().anyMatch(GroupCommand::hasAway));
    assertThat(offsets(id)).containsExactly(1L, 3L);
  }

  /** Offsets of all commits of a partition, in order, repetitions too. */
  private List<Long> offsets(long sessionId) {
    return group.commands().stream()
        .flatMap(command -> command.getCommit().getOffsetsList().stream())
        .filter(offset -> offset.getPartitionSessionId() == sessionId)
        .map(offset -> offset.getOffset())
        .toList();
  }
}
