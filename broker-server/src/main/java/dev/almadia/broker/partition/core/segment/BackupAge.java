// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import com.google.common.primitives.Longs;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Measures the backup lag: how long the leader has had each record that is not backed up yet. It
 * uses the monotonic clock, so a wrong wall clock cannot hide an old record. One thread.
 */
public final class BackupAge {
  /** The wall clocks of two leaders are assumed to differ by less than this. */
  private static final long SKEW_MS = 10_000;

  /** Ranges are joined to bound the memory. So an age may be too high by 1/PARTS of the oldest. */
  private static final int PARTS = 256;

  /** The longest usual interval between two observations, which come every second. */
  private static final long USUAL_INTERVAL_MS_MAX = 1_200;

  /**
   * When a record was first seen.
   *
   * @param unseenMs for how long it may have been there before; 0 after a usual interval
   */
  private record Seen(long nanos, long unseenMs) {}

  /** For each range of records, by its end offset: when its first record was seen. */
  private final NavigableMap<Long, Seen> seenByEnd = new TreeMap<>();

  private long observedNanos;

  /** The end of the log when this leader first looked; -1 before that. */
  private long inheritedEnd = -1;

  /** Notes the end of the acknowledged records, and forgets those before the backup's end. */
  public void observe(long endOffset, long savedEnd, long nowNanos) {
    long intervalMs =
        inheritedEnd < 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(nowNanos - observedNanos);
    observedNanos = nowNanos;
    inheritedEnd = inheritedEnd < 0 ? endOffset : inheritedEnd;
    Map.Entry<Long, Seen> last = seenByEnd.lastEntry();
    if (last == null || endOffset > last.getKey()) {
      if (last != null
          && nowNanos - last.getValue().nanos()
              < (nowNanos - seenByEnd.firstEntry().getValue().nanos()) / PARTS) {
        seenByEnd.remove(last.getKey());
        seenByEnd.put(endOffset, last.getValue());
      } else {
        seenByEnd.put(
            endOffset, new Seen(nowNanos, intervalMs > USUAL_INTERVAL_MS_MAX ? intervalMs : 0));
      }
    }
    seenByEnd.headMap(savedEnd, true).clear();
    inheritedEnd = Math.max(inheritedEnd, Math.min(endOffset, savedEnd));
  }

  /**
   * The age of a record.
   *
   * @param appendMs gives its append time. It is used for a record from before this leader's term,
   *     for one that the backup has lost, and for one that arrived during a long pause between two
   *     observations.
   * @param unknownMs the age that such a record has if its time lies in the future
   */
  public long ageMs(
      long offset, LongSupplier appendMs, long unknownMs, long wallMs, long nowNanos) {
    Map.Entry<Long, Seen> first = seenByEnd.higherEntry(offset);
    Seen seen = first == null ? new Seen(nowNanos, 0) : first.getValue();
    long heldMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - seen.nanos());
    if (offset >= inheritedEnd) {
      return seen.unseenMs() == 0
          ? heldMs
          : Longs.constrainToRange(wallMs - appendMs.getAsLong(), heldMs, heldMs + seen.unseenMs());
    }
    long byClockMs = wallMs - appendMs.getAsLong();
    return byClockMs < -SKEW_MS ? unknownMs + heldMs : Math.max(heldMs, byClockMs);
  }
}
