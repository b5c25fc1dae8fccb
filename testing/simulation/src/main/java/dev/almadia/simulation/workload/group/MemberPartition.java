// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import dev.almadia.history.AssignmentId;
import dev.almadia.history.Ownership;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Read;
import dev.almadia.history.Recorder;
import dev.almadia.history.Seen;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Records;
import dev.almadia.v1.ConsumeAssigned;
import dev.almadia.v1.ConsumeDataLoss;
import dev.almadia.v1.ConsumeProgress;
import dev.almadia.v1.ConsumeRecords;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A partition assigned to a member's stream. It tracks the position and records each response as an
 * operation. Each assignment is one session of the history; the next owner or stream starts a new
 * one.
 */
final class MemberPartition {
  /**
   * A membership, as the history names it.
   *
   * @param group its group
   * @param epoch its number
   * @param joinedNanos when the stream was opened
   * @param terms of the group
   */
  record Membership(String group, long epoch, long joinedNanos, Ownership.Terms terms) {}

  private final Caller caller;
  private final PartitionId partition;
  private final AssignmentId tenure;
  private final long session;
  private Recorder.@Nullable Begun<Read> begun;
  private final long startOffset;
  private long nextOffset;
  private long lostRecords;
  private long committedOffset;

  /** The member was told that it has the partition. */
  MemberPartition(
      Caller caller, PartitionId partition, Membership membership, ConsumeAssigned assigned) {
    this.caller = caller;
    this.partition = partition;
    this.tenure =
        new AssignmentId(membership.group(), assigned.getPartitionSessionId(), membership.epoch());
    this.session = caller.world().newSession();
    this.startOffset = assigned.getStartOffset();
    this.committedOffset = startOffset;
    caller
        .world()
        .recorder()
        .begin(
            caller.client(),
            session,
            call ->
                new Ownership(
                    call,
                    partition,
                    tenure,
                    membership.joinedNanos(),
                    startOffset,
                    membership.terms()))
        .complete(ownership -> ownership);
    expectFrom(startOffset);
  }

  /** Returns the broker's id of this partition session. */
  long sessionId() {
    return tenure.partitionSession();
  }

  /** Returns the history's id of this partition session. */
  long session() {
    return session;
  }

  AssignmentId tenure() {
    return tenure;
  }

  PartitionId partition() {
    return partition;
  }

  long startOffset() {
    return startOffset;
  }

  /** The first record that the member has not got. */
  long nextOffset() {
    return nextOffset;
  }

  /** Whether it stands elsewhere than it has committed; behind it, if it went back. */
  boolean owesCommit() {
    return nextOffset != committedOffset;
  }

  /** Notes that the received records are being committed. */
  void commits() {
    committedOffset = nextOffset;
  }

  private void expectFrom(long offset) {
    nextOffset = offset;
    lostRecords = 0;
    expect(offset);
  }

  private void expect(long requestedOffset) {
    begun =
        caller
            .world()
            .recorder()
            .begin(
                caller.client(),
                session,
                call -> Read.begun(call, partition, Read.Kind.SUBSCRIBE, requestedOffset));
  }

  void records(ConsumeRecords message, String where) {
    String flaw = Records.flawOf(message.getBatchesList());
    if (message.getBatchesCount() == 0 || !flaw.isEmpty()) {
      wrong("records come in sound batches", where + flaw);
    }
    answered(
        Records.seen(message.getBatchesList(), nextOffset),
        message.getNextOffset(),
        message.getHighWatermark());
  }

  void progress(ConsumeProgress message) {
    answered(List.of(), message.getNextOffset(), message.getHighWatermark());
  }

  private void answered(List<Seen> records, long next, long highWatermark) {
    Read.Answer answer = new Read.Answer(records, next, highWatermark, -1, lostRecords);
    end(read -> read.answered(answer));
    nextOffset = next;
    lostRecords = 0;
    expect(Read.ON);
  }

  /** Records were removed before the member got them. */
  void lost(ConsumeDataLoss message, String where) {
    // Missed tombstones skip no offsets.
    int expectedSign = message.getDeletesMissed() ? 0 : 1;
    if (message.getFromOffset() != nextOffset
        || Long.signum(message.getToOffset() - nextOffset) != expectedSign) {
      wrong("a loss begins where the reader stands", where + ": " + message);
    }
    lostRecords += message.getToOffset() - message.getFromOffset();
    nextOffset = message.getToOffset();
  }

  /** The member reads on from there, as it wanted. */
  void seeked(long offset) {
    end(read -> read);
    expectFrom(offset);
  }

  private void wrong(String rule, String text) {
    caller
        .world()
        .responseChecks()
        .broken("G4", rule, text + ", " + partition + " at " + nextOffset);
  }

  /** The member has it no more. */
  void close() {
    end(read -> read);
  }

  private void end(UnaryOperator<Read> change) {
    Recorder.Begun<Read> open = begun;
    if (open != null) {
      begun = null;
      open.complete(change);
    }
  }
}
