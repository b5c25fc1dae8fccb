// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

import java.util.ArrayList;
import java.util.List;

/**
 * Tracks the lowest clock offset of a recent period. Immutable.
 *
 * <p>When a slow clock is corrected, the batches appended by it look older than they are. So ages
 * use the lowest offset within the retention time. A removed batch is then older than that time by
 * any clock, including the monotonic one.
 *
 * <pre>
 * a topic keeps an hour; the clock is two hours behind and is corrected at 10:00
 * until 11:00 ages use the old clock, afterwards the corrected one
 * </pre>
 */
public final class ClockFloor {
  /** Nothing is known yet. */
  public static final ClockFloor NONE = new ClockFloor(List.of());

  /** Clocks run a little fast or slow all the time; less than this is no change. */
  private static final long CHANGE_MS = 1000;

  private static final int CHANGES_MAX = 64;

  /**
   * The clock's offset was this low until a certain time.
   *
   * @param untilMs when the time was so low for the last time, by the monotonic clock
   * @param offsetMs time minus monotonic clock
   */
  private record Low(long untilMs, long offsetMs) {}

  /** Ascending in both time and offset; any other low could never be the minimum of a period. */
  private final List<Low> lows;

  private ClockFloor(List<Low> lows) {
    this.lows = List.copyOf(lows);
  }

  /**
   * With what the time is now.
   *
   * @param nowMs monotonic
   * @param offsetMs time minus monotonic clock
   */
  public ClockFloor with(long nowMs, long offsetMs) {
    List<Low> after = new ArrayList<>(lows);
    long lowestMs = offsetMs;
    while (!after.isEmpty() && last(after).offsetMs() > offsetMs - CHANGE_MS) {
      lowestMs = Math.min(lowestMs, after.remove(after.size() - 1).offsetMs());
    }
    after.add(new Low(nowMs, lowestMs));
    if (after.size() > CHANGES_MAX) {
      // The lower one counts for longer: too much is kept, not too little.
      Low oldest = after.remove(0);
      after.set(0, new Low(after.get(0).untilMs(), oldest.offsetMs()));
    }
    return new ClockFloor(after);
  }

  private static Low last(List<Low> lows) {
    return lows.get(lows.size() - 1);
  }

  /**
   * The lowest offset of a stretch that ends now.
   *
   * @param nowMs monotonic
   * @param offsetMs what it is now
   */
  public long lowest(long nowMs, long stretchMs, long offsetMs) {
    for (Low low : lows) {
      if (nowMs - low.untilMs() <= stretchMs) {
        return Math.min(low.offsetMs(), offsetMs);
      }
    }
    return offsetMs;
  }
}
