// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import dev.almadia.internal.v1.KafkaTransactionTableState;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The offsets of the aborted Kafka transactions in a partition's log. The shard thread changes
 * them, and any thread may ask.
 */
public final class AbortedRanges {
  /** What the ranges say about a transactional batch. */
  public enum Fate {
    /** It is committed, unless it lies at or beyond the stable end. */
    NOT_ABORTED,
    ABORTED,
    /** It was trimmed or rolled since the reader's view. */
    FORGOTTEN
  }

  private record Range(long producerId, long firstOffset, long markerOffset) {}

  private final NavigableSet<Range> byProducer =
      new TreeSet<>(
          Comparator.comparingLong(Range::producerId).thenComparingLong(Range::markerOffset));
  private final Deque<Range> byMarker = new ArrayDeque<>();

  private long forgottenBefore;

  /** Restores the ranges of a checkpoint, as far as they lie before an offset. */
  AbortedRanges(KafkaTransactionTableState state, long endOffset) {
    forgottenBefore = Math.min(endOffset, state.getForgottenBefore());
    for (int at = 0; at + 2 < state.getAbortedCount(); at += 3) {
      if (state.getAborted(at + 1) < endOffset) {
        add(
            state.getAborted(at),
            state.getAborted(at + 1),
            Math.min(endOffset, state.getAborted(at + 2)));
      }
    }
  }

  synchronized void add(long producerId, long firstOffset, long markerOffset) {
    Range range = new Range(producerId, firstOffset, markerOffset);
    byProducer.add(range);
    byMarker.add(range);
  }

  /** Forgets the ranges that end before an offset. */
  synchronized void forgetBefore(long offset) {
    while (!byMarker.isEmpty() && byMarker.element().markerOffset() < offset) {
      forgottenBefore = byMarker.element().markerOffset();
      byProducer.remove(byMarker.remove());
    }
  }

  public synchronized Fate fateOf(long producerId, long offset) {
    if (offset < forgottenBefore) {
      return Fate.FORGOTTEN;
    }
    return firstOffsetOf(producerId, offset) < 0 ? Fate.NOT_ABORTED : Fate.ABORTED;
  }

  /** The start of the producer's range that has this offset before its marker; -1 if none has. */
  public synchronized long firstOffsetOf(long producerId, long offset) {
    Range next = byProducer.higher(new Range(producerId, 0, offset));
    return next != null && next.producerId() == producerId && next.firstOffset() <= offset
        ? next.firstOffset()
        : -1;
  }

  public synchronized int size() {
    return byMarker.size();
  }

  synchronized KafkaTransactionTableState.Builder state() {
    var state = KafkaTransactionTableState.newBuilder().setForgottenBefore(forgottenBefore);
    byMarker.forEach(range ->
        state
            .addAborted(range.producerId())
            .addAborted(range.firstOffset())
            .addAborted(range.markerOffset()));
    return state;
  }
}
