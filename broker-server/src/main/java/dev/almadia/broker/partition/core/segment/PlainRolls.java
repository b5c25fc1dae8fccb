// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.retention.RetentionLimits.LogEnd;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a partition without compaction rolls. That writes its records a second time, so it
 * rolls only full segments that are some minutes old, and only if the topic keeps them much longer.
 *
 * @param seen where the log ended when it was last seen with a full segment; null before that
 * @param oldEnough the records up to this end may be rolled; null if none are known to be
 */
public record PlainRolls(@Nullable LogEnd seen, @Nullable LogEnd oldEnough) {
  static final PlainRolls INITIAL = new PlainRolls(null, null);

  /**
   * Returns the state after another observation of the log.
   *
   * @param first the first batch that is in no segment
   * @param end the end of the log now, by a monotonic clock
   */
  PlainRolls observe(
      LoggedBatch first, LogEnd end, RetentionLimits retention, SegmentLimits limits) {
    LogEnd since = seen == null && isFull(first, end, limits) ? end : seen;
    return since != null && end.nowMs() - since.nowMs() >= limits.plainAgeMs()
        ? new PlainRolls(end, isKeptLong(since, end, retention, limits) ? since : null)
        : new PlainRolls(since, oldEnough);
  }

  /** The offset up to which a roll is due; 0 if none is. */
  long dueBefore(LoggedBatch first, SegmentLimits limits) {
    return oldEnough != null && isFull(first, oldEnough, limits) ? oldEnough.offset() : 0;
  }

  private static boolean isFull(LoggedBatch first, LogEnd end, SegmentLimits limits) {
    return limits.isFull(end.bytes() - first.startBytes(), end.offset() - first.firstOffset());
  }

  /** Whether retention keeps a record long enough to be worth a roll, at the present write rate. */
  private static boolean isKeptLong(
      LogEnd from, LogEnd to, RetentionLimits retention, SegmentLimits limits) {
    long lifeMs = limits.plainAgeMs() + limits.plainKeptMs();
    double times = (double) lifeMs / Math.max(1, to.nowMs() - from.nowMs());
    return retention.timeMs() >= lifeMs
        && retention.bytes() >= times * (to.bytes() - from.bytes())
        && retention.records() >= times * (to.offset() - from.offset());
  }
}
