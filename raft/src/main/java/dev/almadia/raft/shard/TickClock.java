// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

/**
 * Computes the due ticks for all groups of a shard at once, so that their heartbeats share a frame.
 * Shard thread only.
 *
 * <p>After a stall (garbage collection, a suspended machine), most missed ticks are dropped.
 * Otherwise every group would campaign while its leader's messages wait unread. After a stall of
 * more than half an election timeout, replicas that do not lead get no ticks for one timeout.
 */
final class TickClock {
  /** Enough to make up for a short hiccup, too few to add up to a timeout. */
  static final int DUE_MAX = 3;

  private final long tickNanos;
  private final long electionTimeoutNanos;
  private final int heartbeatTicks;
  private long tickNumber;
  private boolean beatDue;
  private boolean started;
  private long lastTickNanos;
  private boolean quiet;
  private long quietSinceNanos;
  private long lateTicks;
  private long stalls;

  TickClock(RaftTimings timings) {
    tickNanos = timings.tickNanos();
    electionTimeoutNanos = timings.electionTimeoutNanos();
    heartbeatTicks = timings.heartbeatTicks();
  }

  /** Returns the number of ticks that are due now. Each tick is counted once. */
  int due(long nowNanos) {
    if (!started) {
      started = true;
      lastTickNanos = nowNanos;
      return 0;
    }
    if (quiet && elapsedNanos(quietSinceNanos, nowNanos) >= electionTimeoutNanos) {
      quiet = false;
    }
    long elapsedNanos = elapsedNanos(lastTickNanos, nowNanos);
    long ticks = elapsedNanos / tickNanos;
    int due = (int) Math.min(ticks, DUE_MAX);
    beatDue = tickNumber / heartbeatTicks != (tickNumber + due) / heartbeatTicks;
    tickNumber += due;
    if (ticks == 0) {
      return 0;
    }
    long lateNanos = elapsedNanos - tickNanos;
    if (lateNanos > electionTimeoutNanos / 2) {
      quiet = true;
      quietSinceNanos = nowNanos;
      stalls++;
    }
    lastTickNanos += ticks * tickNanos;
    lateTicks += ticks - 1;
    return due;
  }

  /** Whether the last due ticks included the one at which all groups send their heartbeats. */
  boolean isBeatDue() {
    return beatDue;
  }

  /** Whether replicas that do not lead go without ticks for now. */
  boolean isQuiet() {
    return quiet;
  }

  /** Time until the next tick, for a pause. */
  long idleNanos(long nowNanos) {
    if (!started) {
      return 0;
    }
    return Math.max(0, tickNanos - elapsedNanos(lastTickNanos, nowNanos));
  }

  /** Ticks that came late, delivered or dropped. */
  long lateTicks() {
    return lateTicks;
  }

  /** How often the loop was late by more than half an election timeout. */
  long stalls() {
    return stalls;
  }

  /**
   * Returns the time between two clock readings, and never a negative one. Use it instead of a
   * subtraction, whose operands are easy to swap.
   */
  static long elapsedNanos(long fromNanos, long toNanos) {
    return Math.max(0, toNanos - fromNanos);
  }
}
