// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import java.util.concurrent.TimeUnit;

/**
 * The time of a deciding log's leader. It is not replicated. Shard thread only.
 *
 * <p>The log's time never falls. After the brokers' clocks were a day ahead it would stand still
 * for a day: no transaction would expire, and no outcome would be forgotten. So this clock runs on
 * by monotonic time, a little slower than real time, until the brokers' clocks catch up.
 */
final class DecisionClock {
  /** The clock loses one part in so many while it is ahead. */
  private static final int SLOWER_BY = 64;

  private long baseMs;
  private long baseNanos;

  /** A time that is at least {@code floorMs} and at least each earlier answer. */
  long nowMs(long floorMs, long monotonicNanos) {
    long elapsedMs = baseMs == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(monotonicNanos - baseNanos);
    long runningMs = baseMs + elapsedMs - elapsedMs / SLOWER_BY;
    if (runningMs >= floorMs) {
      return runningMs;
    }
    baseMs = floorMs;
    baseNanos = monotonicNanos;
    return floorMs;
  }
}
