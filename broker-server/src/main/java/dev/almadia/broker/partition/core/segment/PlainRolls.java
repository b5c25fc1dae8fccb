// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a partition without compaction rolls. That writes its records a second time, so it
 * rolls only full segments that are some minutes old, and only if the topic keeps them much longer.
 * One thread.
 */
public final class PlainRolls {
  private final SegmentLimits limits;

  /** Where the log ended when it was last seen with a full segment; null before that. */
  private RetentionLimits.@Nullable LogEnd seen;

  /** The records up to this end are old enough; null if none are known to be. */
  private RetentionLimits.@Nullable LogEnd ripe;

  public PlainRolls(SegmentLimits limits) {
    this.limits = limits;
  }

  /**
   * The offset up to which a roll is due; 0 if none is.
   *
   * @param first the first batch that is in no segment
   * @param end the end of the log now, by a monotonic clock
   */
  public long dueBefore(LoggedBatch first, RetentionLimits.LogEnd end, RetentionLimits retention) {
    if (seen == null && isFull(first, end)) {
      seen = end;
    }
    if (seen != null && end.nowMs() - seen.nowMs() >= limits.plainAgeMs()) {
      ripe = isKeptLong(seen, end, retention) ? seen : null;
      seen = end;
    }
    return ripe != null && isFull(first, ripe) ? ripe.offset() : 0;
  }

  private boolean isFull(LoggedBatch first, RetentionLimits.LogEnd end) {
    return limits.isFull(end.bytes() - first.startBytes(), end.offset() - first.firstOffset());
  }

  /** Whether a record outlives the wait and the time after it, if the writes go on at this rate. */
  private boolean isKeptLong(
      RetentionLimits.LogEnd from, RetentionLimits.LogEnd to, RetentionLimits retention) {
    long lifeMs = limits.plainAgeMs() + limits.plainKeptMs();
    double times = (double) lifeMs / Math.max(1, to.nowMs() - from.nowMs());
    return retention.timeMs() >= lifeMs
        && retention.bytes() >= times * (to.bytes() - from.bytes())
        && retention.records() >= times * (to.offset() - from.offset());
  }
}
