// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import java.util.ArrayList;
import java.util.List;

/**
 * The state of one producer in one partition. Immutable, so that a leader can hold a pending state
 * beside the applied one.
 *
 * @param epoch raised by each opening; 0 if the producer was never opened
 * @param session the opening's random number; distinguishes two instances that try the same epoch
 * @param numbering how the producer numbers its records
 * @param lastSequence highest sequence in this partition, 0 if there is none
 * @param lastOffset offset of the record with that sequence; -1 if there is none, or if its batch
 *     had duplicates by record id
 * @param lastAppendMs append time of the newest stored record, milliseconds since 1970; 0 if there
 *     is none
 * @param runs offsets of the newest records, ascending
 * @param complete ascending ranges in which no record for this partition is missing; empty if the
 *     producer names the partition, because then none is missing at all
 */
public record ProducerState(
    long epoch,
    long session,
    Numbering numbering,
    long lastSequence,
    long lastOffset,
    long lastAppendMs,
    List<Run> runs,
    List<Span> complete) {
  /** How a producer numbers its records. */
  public enum Numbering {
    /** The producer has no records in this partition yet. */
    NONE,
    /** The producer names the partition; sequences are consecutive within each partition. */
    NAMED,
    /** The broker chooses the partition; sequences are consecutive across all partitions. */
    ROUTED
  }

  /**
   * Records at consecutive offsets.
   *
   * @param range their sequences
   * @param firstOffset offset of the first
   */
  public record Run(SequenceRange range, long firstOffset) {}

  /**
   * Sequences side by side; some of their records may have gone to other partitions.
   *
   * @param first the first
   * @param last the last
   */
  public record Span(long first, long last) {
    public Span {
      if (first < 1 || last < first) {
        throw new IllegalArgumentException("sequences from " + first + " to " + last);
      }
    }
  }

  /** The state of an unknown producer. */
  static final ProducerState NEW =
      new ProducerState(0, 0, Numbering.NONE, 0, -1, 0, List.of(), List.of());

  public ProducerState {
    runs = Runs.of(runs);
    complete = List.copyOf(complete);
  }

  /** After an opening. */
  ProducerState opened(long newEpoch, long newSession) {
    return new ProducerState(
        newEpoch, newSession, numbering, lastSequence, lastOffset, lastAppendMs, runs, complete);
  }

  /**
   * The state after an append. The stamp's epoch counts if it is higher, because a transient
   * producer can be evicted between validation and apply.
   *
   * <p>A batch with duplicates by record id gets no run. Its sequences do not tell its offsets, so
   * a resend is answered without them.
   */
  ProducerState appended(ProducerStamp stamp, long firstOffset, long appendMs) {
    // A Kafka producer's sequences restart with each epoch.
    boolean restarts = stamp.epoch() > epoch && KafkaProducers.isKafka(stamp.producerId());
    Runs newRuns = restarts ? Runs.NONE : Runs.of(runs);
    long offset = firstOffset;
    long last = lastSequence;
    boolean isLastWhole = true;
    for (SequenceRange range : stamp.ranges()) {
      isLastWhole = range.duplicates() == 0;
      if (isLastWhole) {
        newRuns = withRun(newRuns, range, offset);
      }
      offset += range.storedCount();
      last = range.lastSequence();
    }
    return new ProducerState(
        Math.max(epoch, stamp.epoch()),
        session,
        stamp.routed() ? Numbering.ROUTED : Numbering.NAMED,
        last,
        isLastWhole ? offset - 1 : -1,
        offset > firstOffset ? appendMs : lastAppendMs,
        newRuns,
        stamp.routed()
            ? newest(withSpan(stamp.completeFrom(), last), FrozenLimits.SPANS_OF_PRODUCER_MAX)
            : complete);
  }

  private static <T> List<T> newest(List<T> all, int max) {
    return all.size() > max ? all.subList(all.size() - max, all.size()) : all;
  }

  private static Runs withRun(Runs known, SequenceRange range, long firstOffset) {
    Run last = known.isEmpty() ? null : known.get(known.size() - 1);
    if (last != null && continues(last, range, firstOffset)) {
      SequenceRange before = last.range();
      SequenceRange joined =
          new SequenceRange(
              before.firstSequence(), range.lastSequence(), before.count() + range.count());
      return known.with(0, known.size() - 1, new Run(joined, last.firstOffset()));
    }
    int from = Math.max(0, known.size() + 1 - FrozenLimits.RUNS_OF_PRODUCER_MAX);
    return known.with(from, known.size(), new Run(range, firstOffset));
  }

  /**
   * Extends the last span if the sender vouches for all sequences since its end. Otherwise some may
   * have been sent here and lost. For example, the last sequence is 10, and a stream that started
   * at 21 appends 25..27. Then 11..20 is unknown and 21..27 is complete.
   */
  private List<Span> withSpan(long completeFrom, long last) {
    List<Span> spans = new ArrayList<>(complete);
    int newest = spans.size() - 1;
    if (newest >= 0 && completeFrom <= lastSequence + 1) {
      spans.set(newest, new Span(spans.get(newest).first(), last));
    } else {
      spans.add(new Span(completeFrom, last));
    }
    return spans;
  }

  /** Joined runs have no gaps, so that a sequence in them tells its offset. */
  private static boolean continues(Run last, SequenceRange range, long firstOffset) {
    SequenceRange before = last.range();
    return before.isDense()
        && range.isDense()
        && before.lastSequence() + 1 == range.firstSequence()
        && last.firstOffset() + before.count() == firstOffset
        && before.count() + (long) range.count() <= Integer.MAX_VALUE;
  }

  /** Whether these records are certainly in the log. They must not exceed the last sequence. */
  boolean isComplete(SequenceRange range) {
    for (Span span : complete) {
      if (span.first() <= range.firstSequence() && range.lastSequence() <= span.last()) {
        return true;
      }
    }
    return false;
  }

  /** Offset of a range's first record, -1 if it is not known any more. */
  long offsetOf(SequenceRange range) {
    if (range.duplicates() > 0) {
      return -1;
    }
    for (Run run : runs) {
      SequenceRange known = run.range();
      if (known.equals(range)) {
        return run.firstOffset();
      }
      if (known.isDense()
          && range.isDense()
          && known.firstSequence() <= range.firstSequence()
          && range.lastSequence() <= known.lastSequence()) {
        return run.firstOffset() + range.firstSequence() - known.firstSequence();
      }
    }
    return -1;
  }

  /** The state with only so many of the newest runs and spans. */
  ProducerState shortened(int kept) {
    return new ProducerState(
        epoch,
        session,
        numbering,
        lastSequence,
        lastOffset,
        lastAppendMs,
        newest(runs, kept),
        newest(complete, kept));
  }
}
