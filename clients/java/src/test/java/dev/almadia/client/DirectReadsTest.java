// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.OpaqueConsumeRecords;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.internal.v1.OpaqueFetchPartitionsResponse;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.internal.v1.OpaqueFetchedPartition;
import dev.almadia.internal.v1.OpaqueStoredBatch;
import dev.almadia.v1.ConsumeDataLoss;
import dev.almadia.v1.ConsumeDirectReads;
import dev.almadia.v1.ConsumeLease;
import dev.almadia.v1.ConsumeProgress;
import dev.almadia.v1.DirectRead;
import dev.almadia.v1.Failure;
import dev.almadia.v1.FetchPartitionsRequest;
import dev.almadia.v1.PartitionFetch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The rules by which a member reads from leaders. A partition's number is its session id. */
class DirectReadsTest {
  private static final int LEADER = 2;
  private static final Duration LEASE = Duration.ofMinutes(1);
  private static final ConsumerOptions OPTIONS = ConsumerOptions.of("billing", FakeGroup.TOPIC);

  private record Call(
      FetchPartitionsRequest request, Consumer<Optional<OpaqueFetchPartitionsResponse>> answer) {}

  private final ManualClock clock = new ManualClock();
  private final List<OwnedPartition> owned =
      IntStream.range(0, 8).mapToObj(id -> new OwnedPartition(FakeGroup.at(id), id, 0)).toList();
  private final Deque<Call> calls = new ArrayDeque<>();
  private final Deque<ConsumeDirectReads> sent = new ArrayDeque<>();
  private final List<Long> received = new ArrayList<>();
  private final List<Long> reread = new ArrayList<>();
  private final DirectReports reports =
      new DirectReports(message -> sent.add(message.getDirectReads()));
  private final DirectReads reads =
      new DirectReads(
          new Member(),
          (brokerId, led) ->
              brokerId == LEADER ? (request, answer) -> calls.add(new Call(request, answer)) : null,
          reports,
          clock,
          OPTIONS);
  private int answeredCount;
  private long returnedBytes;

  private final class Member implements DirectReads.Member {
    @Override
    public OwnedPartition ofSession(long sessionId) {
      return owned.get((int) sessionId);
    }

    @Override
    public void records(OpaqueConsumeRecords records) {
      received.add(records.getNextOffset());
      ofSession(records.getPartitionSessionId()).add(records, null);
    }

    @Override
    public void returnCredit(OwnedPartition partition, long freeBytes) {
      returnedBytes += freeBytes;
    }

    @Override
    public void reread(OwnedPartition partition) {
      reread.add(partition.sessionId());
      partition.drop(null);
    }
  }

  private boolean streamBrings(int partition, long nextOffset, int leaderId) {
    return reads.admits(
        OpaqueConsumeResponse.newBuilder()
            .setRecords(
                OpaqueConsumeRecords.newBuilder()
                    .setPartitionSessionId(partition)
                    .setNextOffset(nextOffset)
                    .setChargedBytes(100)
                    .setLeaderBrokerId(leaderId))
            .build());
  }

  /** Ticks, and answers all reports. */
  private void lease(Duration duration) {
    reads.tick();
    for (ConsumeDirectReads report : List.copyOf(sent).subList(answeredCount, sent.size())) {
      answeredCount++;
      reads.leased(
          ConsumeLease.newBuilder()
              .setSentAt(report.getSentAt())
              .setDurationMs((int) duration.toMillis())
              .build());
    }
    reads.pump();
  }

  /** The first partitions are taken over at offset 10, and their call is open. */
  private void takeOver(int count) {
    IntStream.range(0, count).forEach(partition -> streamBrings(partition, 10, LEADER));
    lease(LEASE);
    lease(LEASE);
  }

  private void answer(OpaqueFetchedPartition.Builder result) {
    calls
        .remove()
        .answer()
        .accept(
            Optional.of(OpaqueFetchPartitionsResponse.newBuilder().addPartitions(result).build()));
    reads.pump();
  }

  /** Five records from an offset on, and then one offset without a record. */
  private static OpaqueFetchedPartition.Builder records(int index, long offset, long bytes) {
    OpaqueStoredBatch batch =
        OpaqueStoredBatch.newBuilder()
            .setFirstOffset(offset)
            .setRecordCount(5)
            .setRecords(ByteString.copyFrom(new byte[(int) bytes]))
            .build();
    return OpaqueFetchedPartition.newBuilder()
        .setIndex(index)
        .setResponse(
            OpaqueFetchResponse.newBuilder()
                .addBatches(batch.toByteString())
                .setNextOffset(offset + 6));
  }

  private List<String> asked() {
    assertThat(calls).hasSize(1);
    return calls.element().request().getPartitionsList().stream()
        .map(one -> one.getPartition() + "@" + one.getOffset())
        .toList();
  }

  @Test
  void recordsWithoutAReachableLeaderStayOnTheStream() {
    assertThat(streamBrings(0, 10, 0)).isTrue();
    assertThat(streamBrings(1, 10, LEADER + 1)).isTrue();
    lease(LEASE);

    assertThat(sent).isEmpty();
    assertThat(calls).isEmpty();
  }

  @Test
  void aPartitionIsTakenOverBehindTheStreamsLastRecordsOnceThereIsALease() {
    streamBrings(0, 10, LEADER);
    reads.pump();
    assertThat(calls).isEmpty();
    assertThat(streamBrings(0, 20, LEADER)).isTrue();

    lease(LEASE);

    assertThat(asked()).containsExactly("0@20");
    assertThat(sent.getLast().getReadsList())
        .extracting(DirectRead::getNextOffset)
        .containsExactly(20L);
  }

  @Test
  void offsetsWithRemovedTombstonesAreReadOnTheStream() {
    takeOver(1);
    OpaqueFetchedPartition.Builder result = records(0, 10, 1);
    result.getResponseBuilder().setDeletesRemovedBefore(30);
    answer(result);
    assertThat(received).isEmpty();
    assertThat(reread).containsExactly(0L);

    OpaqueConsumeResponse.Builder message = OpaqueConsumeResponse.newBuilder();
    message
        .getRecordsBuilder()
        .setPartitionSessionId(1)
        .setNextOffset(20)
        .setDeletesRemovedBefore(30)
        .setLeaderBrokerId(LEADER);
    assertThat(reads.admits(message.build())).isTrue();
    lease(LEASE);
    assertThat(calls).isEmpty();
  }

  @Test
  void aPartitionStaysOnTheStreamWhileItsLeadersCallIsOpen() {
    takeOver(1);
    assertThat(streamBrings(1, 10, LEADER)).isTrue();
    assertThat(streamBrings(1, 20, LEADER)).isTrue();

    answer(records(0, 10, 1));

    assertThat(asked()).containsExactly("1@20", "0@16");
  }

  @Test
  void whatTheStreamStillBringsIsDroppedAndItsCreditReturned() {
    takeOver(1);
    OpaqueConsumeResponse.Builder message = OpaqueConsumeResponse.newBuilder();

    assertThat(streamBrings(0, 20, LEADER)).isFalse();
    assertThat(returnedBytes).isEqualTo(100);
    assertThat(
            reads.admits(
                message.setProgress(ConsumeProgress.newBuilder().setNextOffset(20)).build()))
        .isFalse();
    assertThat(
            reads.admits(
                message.setProgress(ConsumeProgress.newBuilder().setNextOffset(10)).build()))
        .isTrue();
    assertThat(
            reads.admits(message.setDataLoss(ConsumeDataLoss.newBuilder().setToOffset(30)).build()))
        .isFalse();
  }

  @Test
  void aReportSumsWhatWasReadSinceTheLastOne() {
    takeOver(1);
    answer(records(0, 10, 1));
    answer(records(0, 16, 1));

    reports.flush();

    DirectRead read = sent.getLast().getReads(0);
    assertThat(received).containsExactly(16L, 22L);
    assertThat(read.getNextOffset()).isEqualTo(22);
    assertThat(read.getRecordsEnd()).isEqualTo(21);
    assertThat(read.getChargedRecords()).isEqualTo(10);
    assertThat(read.getChargedBytes()).isEqualTo(owned.get(0).bufferedBytes());
  }

  @Test
  void recordsThatComeAfterTheLeaseAreDroppedAndReadAgainWithTheNextOne() {
    takeOver(1);
    owned.get(0).add(OpaqueConsumeRecords.newBuilder().setChargedBytes(1).build(), null);
    clock.pass(LEASE);

    answer(records(0, 10, 1));

    assertThat(received).isEmpty();
    assertThat(calls).isEmpty();
    lease(LEASE);
    assertThat(asked()).containsExactly("0@10");
  }

  @Test
  void aRefusedLeaseReturnsAllPartitionsToTheStream() {
    takeOver(2);

    reads.leased(ConsumeLease.getDefaultInstance());
    answer(records(0, 10, 1));

    assertThat(reread).containsExactlyInAnyOrder(0L, 1L);
    assertThat(received).isEmpty();
    assertThat(calls).isEmpty();
  }

  @Test
  void aRevokedPartitionGetsNothingOfItsOpenCall() {
    takeOver(2);

    owned.get(0).revoke(null);
    answer(records(0, 10, 1));

    assertThat(received).isEmpty();
    assertThat(reread).isEmpty();
    assertThat(asked()).containsExactly("1@10");
  }

  @Test
  void aPartitionThatFailsReturnsToTheStreamAlone() {
    takeOver(2);

    answer(
        OpaqueFetchedPartition.newBuilder()
            .setFailure(Failure.newBuilder().setReason("OFFSET_OUT_OF_RANGE")));

    assertThat(reread).containsExactly(0L);
    assertThat(asked()).containsExactly("1@10");
  }

  @Test
  void aFailedCallReturnsItsPartitionsAndPausesTheLeader() {
    takeOver(2);

    calls.remove().answer().accept(Optional.empty());
    streamBrings(2, 10, LEADER);
    lease(LEASE);

    assertThat(reread).containsExactly(0L, 1L);
    assertThat(calls).isEmpty();
    clock.pass(Duration.ofNanos(DirectReads.PAUSE_NANOS));
    streamBrings(2, 20, LEADER);
    lease(LEASE);
    assertThat(asked()).containsExactly("2@20");
  }

  @Test
  void anIdlePartitionReturnsToTheStreamUnlessItHasUnprocessedRecords() {
    takeOver(2);
    answer(records(0, 10, 1));

    clock.pass(Duration.ofNanos(DirectReads.IDLE_NANOS));
    reads.tick();

    assertThat(reread).containsExactly(1L);
  }

  @Test
  void anIdlePartitionAlsoReturnsWhileOtherMessagesCarryTheReports() {
    takeOver(2);
    answer(records(0, 10, 1));
    clock.pass(Duration.ofNanos(DirectReads.IDLE_NANOS));

    reports.flush();
    reads.tick();

    assertThat(reread).containsExactly(1L);
  }

  @Test
  void aPartitionThatHasFilledItsShareIsLeftOutAndReported() {
    takeOver(2);

    answer(records(0, 10, OPTIONS.partitionBytes() / 2));
    clock.pass(Duration.ofNanos(DirectReports.INTERVAL_NANOS));
    reads.tick();

    assertThat(asked()).containsExactly("1@10");
    assertThat(sent.getLast().getReads(0).getIsFull()).isTrue();
  }

  @Test
  void nothingIsAskedBeyondHalfOfTheBuffer() {
    takeOver(owned.size());

    while (!calls.isEmpty()) {
      PartitionFetch first = calls.element().request().getPartitions(0);
      answer(records(0, first.getOffset(), first.getMaxBytes() - 20));
    }

    assertThat(owned.stream().mapToLong(OwnedPartition::bufferedBytes).sum())
        .isBetween(OPTIONS.bufferBytes() / 4, OPTIONS.bufferBytes() / 2);
  }
}
