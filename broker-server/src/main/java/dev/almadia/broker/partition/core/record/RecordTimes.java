// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import java.util.concurrent.TimeUnit;

/**
 * Defines a record's time for look-ups: its timestamp, or its append time if it has none.
 *
 * <p>A timestamp far ahead of the append time is a mistake, usually microseconds, and counts as
 * absent. Otherwise it would stay the log's highest timestamp and break look-ups of all later
 * records.
 */
public final class RecordTimes {
  /** Producers' clock and time zone errors stay below this. */
  static final long AHEAD_MS_MAX = TimeUnit.DAYS.toMillis(1);

  private RecordTimes() {}

  /**
   * The time of a record.
   *
   * @param timestampMs as its producer gave it, 0 if it did not
   */
  static long of(long timestampMs, long appendTimeMs) {
    return timestampMs == 0 || timestampMs > appendTimeMs + AHEAD_MS_MAX
        ? appendTimeMs
        : timestampMs;
  }

  /** The upper bound of a batch's record times, given its highest producer timestamp. */
  static long highest(long timestampMs, long appendTimeMs) {
    return Math.min(timestampMs, appendTimeMs + AHEAD_MS_MAX);
  }
}
