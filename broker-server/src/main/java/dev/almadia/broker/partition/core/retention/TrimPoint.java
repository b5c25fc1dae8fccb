// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The prefix of a log that is to be trimmed.
 *
 * @param index last entry to trim; 0 if there is none
 * @param startOffset first offset that is kept
 * @param records number of trimmed records
 * @param bytes their size
 */
public record TrimPoint(long index, long startOffset, long records, long bytes) {
  /**
   * Most entries in a log without records. They come from elections, openings and earlier trims.
   */
  private static final int RECORDLESS_ENTRIES_MAX = 1000;

  /**
   * Selects the batches that lie wholly outside the retention limits.
   *
   * @param end the point from which the limits count, at or after the log end
   * @param hold protects batches even if they are outside the limits
   */
  public static TrimPoint beyond(
      PartitionLog log, RetentionLimits limits, RetentionLimits.LogEnd end, RetentionHold hold) {
    if (log.isEmpty()) {
      return hasTooManyWithoutRecords(log.firstIndex(), log.lastIndex())
          ? new TrimPoint(log.lastIndex(), log.startOffset(), 0, 0)
          : nothing(log);
    }
    return of(
        log,
        first -> limits.likelyStart(first, end),
        batch -> limits.isOutside(batch, end) && !hold.keeps(batch, end));
  }

  /** Whether there is nothing to trim. Records in segments have no entry. */
  public boolean isNothing() {
    return index == 0 && records == 0;
  }

  /** Whether a log without records needs a trim, so that it does not grow forever. */
  public static boolean hasTooManyWithoutRecords(long firstIndex, long lastIndex) {
    return lastIndex - firstIndex >= RECORDLESS_ENTRIES_MAX;
  }

  /** Selects the batches that lie wholly before an offset. */
  public static TrimPoint before(PartitionLog log, long offset) {
    return log.isEmpty()
        ? nothing(log)
        : of(log, first -> offset, batch -> batch.nextOffset() <= offset);
  }

  private static TrimPoint nothing(PartitionLog log) {
    return new TrimPoint(0, log.startOffset(), 0, 0);
  }

  /**
   * Runs an exponential search from a guess, then a binary search. Each probe reads a batch, which
   * may be large.
   *
   * @param guess estimates the first retained offset from the first batch
   * @param isTrimmed true for a prefix of the batches, false for the rest
   */
  private static TrimPoint of(
      PartitionLog log, ToLongFunction<LoggedBatch> guess, Predicate<LoggedBatch> isTrimmed) {
    LoggedBatch first = log.batches().at(log.startOffset());
    if (!isTrimmed.test(first)) {
      return nothing(log);
    }
    LoggedBatch last = first;
    @Nullable LoggedBatch kept = null;
    long end = log.endOffset();
    long next = guess.applyAsLong(first);
    long step = 1;
    while (last.nextOffset() < end) {
      LoggedBatch found = log.batches().at(Math.max(last.nextOffset(), Math.min(next, end - 1)));
      boolean isGone = isTrimmed.test(found);
      if (isGone) {
        last = found;
      } else {
        kept = found;
        end = found.firstOffset();
      }
      if (kept != null && last.nextOffset() != first.nextOffset()) {
        // Example: 40..49 goes and 70..79 stays; the one that is in the middle is next.
        next = last.nextOffset() + (end - last.nextOffset()) / 2;
      } else {
        next = isGone ? last.nextOffset() + step - 1 : end - step;
        step = 2 * Math.max(step, found.nextOffset() - found.firstOffset());
      }
    }
    // Entries without records go with the records before them.
    long index = kept == null ? log.lastIndex() : kept.index() - 1;
    return new TrimPoint(
        index,
        last.nextOffset(),
        last.nextOffset() - log.startOffset(),
        Math.max(0, last.endBytes() - first.startBytes()));
  }
}
