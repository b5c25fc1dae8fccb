// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Knows for how long a leader has had each record that is not in the backup yet. It goes by the
 * monotonic clock, so no wrong time of day hides a record. One thread.
 */
public final class BackupAge {
  /** The clocks of two leaders differ by less. */
  private static final long SKEW_MS = 10_000;

  /** An age is too high by at most this part of the oldest one. That bounds the memory. */
  private static final int PARTS = 256;

  /** By an end of the log: when the first of the records since the previous end was seen. */
  private final NavigableMap<Long, Long> seenNanos = new TreeMap<>();

  /** The end of the log when this leader first looked; -1 before that. */
  private long inheritedEnd = -1;

  /** Notes the end of the acknowledged records, and forgets those before the backup's end. */
  public void observe(long endOffset, long savedEnd, long nowNanos) {
    inheritedEnd = inheritedEnd < 0 ? endOffset : inheritedEnd;
    Map.Entry<Long, Long> last = seenNanos.lastEntry();
    if (last == null || endOffset > last.getKey()) {
      if (last != null
          && nowNanos - last.getValue() < (nowNanos - seenNanos.firstEntry().getValue()) / PARTS) {
        seenNanos.remove(last.getKey());
        seenNanos.put(endOffset, last.getValue());
      } else {
        seenNanos.put(endOffset, nowNanos);
      }
    }
    seenNanos.headMap(savedEnd, true).clear();
    inheritedEnd = Math.max(inheritedEnd, Math.min(endOffset, savedEnd));
  }

  /**
   * The age of a record.
   *
   * @param appendMs gives its append time. That counts only for a record from before this leader,
   *     or one that the backup has had and lost.
   * @param unknownMs the age that such a record has if its time lies in the future
   */
  public long ageMs(
      long offset, LongSupplier appendMs, long unknownMs, long wallMs, long nowNanos) {
    Map.Entry<Long, Long> seen = seenNanos.higherEntry(offset);
    long heldMs = seen == null ? 0 : TimeUnit.NANOSECONDS.toMillis(nowNanos - seen.getValue());
    if (offset >= inheritedEnd) {
      return heldMs;
    }
    long byClockMs = wallMs - appendMs.getAsLong();
    return byClockMs < -SKEW_MS ? unknownMs + heldMs : Math.max(heldMs, byClockMs);
  }
}
