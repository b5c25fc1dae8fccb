// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

/**
 * Decides the pause between two checks of the retention limits. A log exceeds its limit by what it
 * gains in that pause.
 */
public final class RetentionPace {
  static final long QUIET_MS = 1000;

  /** The pause after recent trims, because more of them are likely to be due. */
  static final long BUSY_MS = 200;

  static final int BUSY_TURNS = 25;

  /** A log with a limit in bytes is checked each time that it has grown by about this much. */
  static final long GROWTH_BYTES = 32 << 20;

  static final long SHORTEST_MS = 50;

  private int quietTurns = BUSY_TURNS;
  private long largestGrowthBytes;
  private long intervalMs = QUIET_MS;

  /** Notes what a log with a limit in bytes has gained since the previous turn. */
  public void hasGrown(long bytes) {
    largestGrowthBytes = Math.max(largestGrowthBytes, bytes);
  }

  /**
   * Ends a turn.
   *
   * @param wasDue whether the turn has found a log that may need a trim
   */
  public void endTurn(boolean wasDue) {
    quietTurns = wasDue ? 0 : Math.min(quietTurns + 1, BUSY_TURNS);
    long longestMs = quietTurns < BUSY_TURNS ? BUSY_MS : QUIET_MS;
    long growthMs = intervalMs * GROWTH_BYTES / Math.max(1, largestGrowthBytes);
    intervalMs = Math.max(SHORTEST_MS, Math.min(longestMs, growthMs));
    largestGrowthBytes = 0;
  }

  /** The pause before the next turn. */
  public long intervalMs() {
    return intervalMs;
  }
}
