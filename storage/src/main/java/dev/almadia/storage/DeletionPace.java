// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Puts pauses between the steps of a large deletion. A disk that discards freed blocks makes the
 * journal's syncs wait for that. Any thread.
 */
final class DeletionPace {
  private static final int PAUSE_TIMES = 4;

  /** The longest pause. It is short, because the log writer may have to wait for one. */
  static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /** An older deletion no longer pauses, so that deletions keep up with any writer. */
  static final long DELAY_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

  private final BooleanSupplier isScarce;

  // Written by the log writer, read by the thread that deletes.
  private volatile long hurriedNanos;

  DeletionPace(BooleanSupplier isScarce, long nowNanos) {
    this.isScarce = isScarce;
    this.hurriedNanos = nowNanos;
  }

  /** Ends the pauses of all deletions that are due by now. */
  void hurry(long nowNanos) {
    hurriedNanos = nowNanos;
  }

  /** Pauses after a step, given when its deletion became due and when the step began. */
  void pause(long dueNanos, long stepNanos) {
    LockSupport.parkNanos(pauseNanos(dueNanos, stepNanos, System.nanoTime()));
  }

  long pauseNanos(long dueNanos, long stepNanos, long nowNanos) {
    return isOn(dueNanos, nowNanos)
        ? Math.min(PAUSE_NANOS_MAX, PAUSE_TIMES * (nowNanos - stepNanos))
        : 0;
  }

  boolean isOn(long dueNanos, long nowNanos) {
    return dueNanos - hurriedNanos > 0
        && nowNanos - dueNanos <= DELAY_NANOS_MAX
        && !isScarce.getAsBoolean();
  }
}
