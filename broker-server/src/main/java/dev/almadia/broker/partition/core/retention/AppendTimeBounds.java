// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

/**
 * By when the first batches of a log were appended at the latest, though they say a time that is
 * still to come: their leader's clock was ahead. What was appended behind them came later, so its
 * time is a bound for theirs; without it they would be kept for as long as that clock was ahead.
 *
 * @param endOffset this is known of all batches that end here or before
 * @param timeMs they were appended then or before, milliseconds since 1970
 */
public record AppendTimeBounds(long endOffset, long timeMs) {
  /** Nothing is known but what the batches say. */
  public static final AppendTimeBounds ITSELF = new AppendTimeBounds(0, 0);

  /**
   * What is known of a log now. Searches, as a cut does: a few batches are looked at.
   *
   * @param first its first batch
   * @param nowMs what time it is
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

  /** The batch with the time that counts. */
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
