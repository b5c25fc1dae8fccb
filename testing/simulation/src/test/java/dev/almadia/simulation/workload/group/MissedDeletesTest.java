// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import static dev.almadia.simulation.workload.group.StubCluster.GROUP;
import static dev.almadia.simulation.workload.group.StubCluster.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.Failure;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.WaitReason;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Groups on a topic whose tombstones compaction removes at once. */
@Tag("integration")
class MissedDeletesTest {
  private static final Position START =
      Position.newBuilder().setEarliest(Earliest.getDefaultInstance()).build();

  private final StubCluster cluster =
      new StubCluster(
          1,
          TopicConfig.newBuilder()
              .setCompaction(Compaction.COMPACTION_ON)
              .setCompactionMinAgeMs(0)
              .setCompactionDeletesMs(0)
              .build());

  /** Deletes the keys of a range, writes one other key, and removes the tombstones. */
  private void delete(int fromKey, int toKey) {
    cluster.write(0, fromKey, toKey, true);
    cluster.write(0, 1_000 + fromKey, 1_001 + fromKey, false);
    for (int pass = 0; pass < 2; pass++) {
      cluster.brokers.runFor(1_000);
      cluster.call(
          TopicServiceGrpc.getCompactPartitionMethod(),
          CompactPartitionRequest.newBuilder().setTopic(TOPIC).build());
    }
  }

  private static boolean isCaughtUp(ConsumeResponse message) {
    return message.getProgress().getReason() == WaitReason.WAIT_REASON_CAUGHT_UP;
  }

  /** Joins, and reads until the end or an error. */
  private StubMember read(ConsumeOpen.Builder open) {
    StubMember member = new StubMember(cluster, 0, open);
    cluster.await(20_000, () -> member.has(one -> isCaughtUp(one) || one.hasPartitionError()));
    return member;
  }

  private StubMember read() {
    return read(ConsumeOpen.newBuilder());
  }

  private void readSome() {
    StubMember member = new StubMember(cluster, 0, ConsumeOpen.newBuilder());
    member.recordsMax = 3;
    cluster.await(20_000, () -> member.processedRecords == 3);
    member.leave();
  }

  /** Leaves the group at offset 20, with ten tombstones removed after it. */
  private void fallBehind() {
    cluster.write(0, 0, 20, false);
    read().leave();
    delete(0, 10);
  }

  private void seekGroup(Position position) {
    cluster.call(
        GroupServiceGrpc.getResetOffsetsMethod(),
        ResetOffsetsRequest.newBuilder()
            .setGroup(GROUP)
            .addTopics(TOPIC)
            .setPosition(position)
            .build());
  }

  private static void seek(StubMember member, Position position) {
    long sessionId =
        member.all(ConsumeResponse::hasAssigned).get(0).getAssigned().getPartitionSessionId();
    member.send(
        request -> request.getSeekBuilder().setPartitionSessionId(sessionId).setPosition(position));
  }

  @Test
  void aGroupThatHasMissedTombstonesGetsAnErrorAndNoRecords() {
    fallBehind();
    StubMember member = read();

    Failure failure =
        member.all(ConsumeResponse::hasPartitionError).get(0).getPartitionError().getFailure();
    assertThat(failure.getReason()).isEqualTo("DELETES_MISSED");
    assertThat(failure.getMessage())
        .contains(
            "groups seek billing --to start orders -p 0",
            "groups seek billing --to 20 orders -p 0");
    assertThat(member.processedRecords).isZero();
  }

  @Test
  void aMemberGoesOnByASeekToTheStartButNotToItsOwnOffset() {
    fallBehind();
    StubMember member = read();

    seek(member, Position.newBuilder().setOffset(20).build());
    cluster.await(5_000, () -> member.all(ConsumeResponse::hasPartitionError).size() == 2);
    seek(member, START);
    cluster.await(5_000, () -> member.processedRecords == 11);
  }

  @Test
  void aResetToTheStartRebuildsTheTable() {
    fallBehind();
    seekGroup(START);
    assertThat(read().processedRecords).isEqualTo(11);
  }

  @Test
  void aResetInPlaceAcceptsThatLossAndNoLaterOne() {
    fallBehind();
    seekGroup(Position.newBuilder().setOffset(20).build());
    StubMember member = read();
    assertThat(member.processedRecords).isOne();
    member.leave();

    seekGroup(Position.newBuilder().setOffset(20).build());
    delete(10, 12);
    assertThat(read().has(ConsumeResponse::hasPartitionError)).isTrue();
  }

  @Test
  void aMemberThatSkipsLossesIsWarnedOnceAndGoesOn() {
    fallBehind();
    cluster.write(0, 100, 150, false);
    StubMember member = read(ConsumeOpen.newBuilder().setOnDataLoss(OnDataLoss.ON_DATA_LOSS_SKIP));

    assertThat(member.all(ConsumeResponse::hasDataLoss))
        .singleElement()
        .matches(one -> one.getDataLoss().getDeletesMissed());
    assertThat(member.processedRecords).isEqualTo(51);
  }

  @Test
  void aGroupThatRestartsWhileItReadsFromTheStartGetsNoAlarm() {
    cluster.write(0, 0, 20, false);
    delete(0, 10);
    readSome();
    readSome();
    assertThat(read().processedRecords).isEqualTo(5);
  }

  @Test
  void aGroupThatReadsFromTheStartNeedsTheLaterTombstones() {
    cluster.write(0, 0, 20, false);
    delete(0, 10);
    readSome();
    delete(10, 12);
    assertThat(read().has(ConsumeResponse::hasPartitionError)).isTrue();
  }

  @Test
  void aNewGroupMayBeginInTheMiddle() {
    cluster.write(0, 0, 20, false);
    delete(0, 10);
    StubMember member =
        read(ConsumeOpen.newBuilder().setInitialPosition(Position.newBuilder().setTailRecords(15)));
    assertThat(member.has(ConsumeResponse::hasPartitionError)).isFalse();
  }

  @Test
  void aMemberMayGoBackOverTombstonesThatItHasPassed() {
    cluster.write(0, 0, 20, false);
    delete(0, 10);
    read().leave();
    StubMember member = read();

    seek(member, Position.newBuilder().setOffset(15).build());
    cluster.await(5_000, () -> member.processedRecords == 6);
  }
}
