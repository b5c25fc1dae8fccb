// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

/**
 * An upper bound for the real append time of a log's first batches, if their leader's clock was
 * ahead and their stored time is in the future. A later batch's time gives the bound. Without it
 * they would be kept longer by that clock's error.
 *
 * @param endOffset the bound holds for all batches that end at or before this offset
 * @param timeMs the bound, milliseconds since 1970
 */
public record AppendTimeBounds(long endOffset, long timeMs) {
  /** No bound beyond the batches' own append times. */
  public static final AppendTimeBounds ITSELF = new AppendTimeBounds(0, 0);

  /**
   * Finds the bound by a binary search that reads a few batches.
   *
   * @param first the log's first batch
   * @param nowMs the current time
   */
  public static AppendTimeBounds of(PartitionLog log, LoggedBatch first, long nowMs) {
    if (first.appendTimeMs() <= nowMs) {
      return ITSELF;
    }
    LoggedBatch wrong = first;
    LoggedBatch right = log.batches().at(log.endOffset() - 1);
    if (right.appendTimeMs() > nowMs) {
      // Nobody knows more than that all of it is there now.
      return new AppendTimeBounds(log.endOffset(), nowMs);
    }
    while (wrong.nextOffset() < right.firstOffset()) {
      long between = wrong.nextOffset() + (right.firstOffset() - wrong.nextOffset()) / 2;
      LoggedBatch middle = log.batches().at(between);
      if (middle.appendTimeMs() > nowMs) {
        wrong = middle;
      } else {
        right = middle;
      }
    }
    return new AppendTimeBounds(right.firstOffset(), right.appendTimeMs());
  }

  /** The batch with its effective append time. */
  public LoggedBatch of(LoggedBatch batch) {
    return batch.nextOffset() > endOffset || batch.appendTimeMs() <= timeMs
        ? batch
        : new LoggedBatch(
            batch.index(),
            batch.firstOffset(),
            batch.nextOffset(),
            timeMs,
            batch.startBytes(),
            batch.endBytes());
  }
}
