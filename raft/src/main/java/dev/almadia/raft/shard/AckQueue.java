// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Invariant;
import java.util.ArrayDeque;

/**
 * Holds appended proposals in index order until they are committed. Shard thread only.
 *
 * <p>A proposal succeeds only if this replica sees its index committed while it still leads the
 * term in which it appended. The others fail when that leadership ends, because another leader's
 * entry may be committed at their index: (5, 10) appended here, (6, 10) committed elsewhere.
 */
final class AckQueue {
  /**
   * A proposal in the log, or one that appended nothing and waits for what is before it.
   *
   * @param index its entry, or the last one before it
   * @param isAppended whether it has an entry
   */
  record Ack(
      long index,
      long term,
      Proposal proposal,
      boolean isAppended,
      long costBytes,
      long appendedNanos) {}

  /** Hears of each success, for measuring. */
  @FunctionalInterface
  interface CommitMeter {
    /** An entry that was appended at this time is committed. */
    void committed(long appendedNanos);
  }

  private final ArrayDeque<Ack> acks = new ArrayDeque<>();
  private long pendingBytes;

  void add(Ack ack) {
    Invariant.check(
        acks.isEmpty()
            || acks.getLast().index() < ack.index()
            || (acks.getLast().index() == ack.index() && !ack.isAppended()),
        "acks out of order: {}",
        ack.index());
    acks.addLast(ack);
    pendingBytes += ack.costBytes();
  }

  /** Completes the proposals up to this index, which this leader has committed and applied. */
  int complete(long upToIndex, CommitMeter meter) {
    int completed = 0;
    while (!acks.isEmpty() && acks.getFirst().index() <= upToIndex) {
      Ack ack = acks.removeFirst();
      pendingBytes -= ack.costBytes();
      if (ack.isAppended()) {
        meter.committed(ack.appendedNanos());
        ack.proposal().onCommitted(ack.index(), ack.term());
      } else {
        ack.proposal().onSettled();
      }
      completed++;
    }
    return completed;
  }

  /**
   * Fails the proposals after this index, because the leadership has ended and their outcome is
   * unknown. A proposal that appended nothing may be retried.
   */
  void loseAfter(long provenIndex) {
    while (!acks.isEmpty() && acks.getLast().index() > provenIndex) {
      Ack ack = acks.removeLast();
      pendingBytes -= ack.costBytes();
      lost.addFirst(ack);
    }
    while (!lost.isEmpty()) {
      Ack ack = lost.removeFirst();
      ack.proposal()
          .onFailed(
              ack.isAppended() ? ProposalFailure.OUTCOME_UNKNOWN : ProposalFailure.NOT_LEADER);
    }
  }

  /** Collects failing proposals from the back of the queue, so that they fail in index order. */
  private final ArrayDeque<Ack> lost = new ArrayDeque<>();

  boolean isEmpty() {
    return acks.isEmpty();
  }

  long pendingBytes() {
    return pendingBytes;
  }
}
