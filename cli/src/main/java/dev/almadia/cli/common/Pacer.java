// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import java.util.concurrent.locks.LockSupport;

/** Spaces steps evenly at a fixed rate per second. One thread. */
public final class Pacer {
  private final long perSecond;
  private final long startNanos = System.nanoTime();
  private long steps;

  /**
   * Starts pacing now.
   *
   * @param perSecond 0 for no limit
   */
  public Pacer(long perSecond) {
    this.perSecond = perSecond;
  }

  /** Waits until the next step is due. */
  public void await() {
    if (perSecond == 0) {
      return;
    }
    awaitUntil(startNanos + (long) (1e9 * steps++ / perSecond));
  }

  /** Waits until this moment of {@link System#nanoTime}, or an interrupt. Any thread. */
  public static void awaitUntil(long dueNanos) {
    for (long left = dueNanos - System.nanoTime();
        left > 0 && !Thread.currentThread().isInterrupted();
        left = dueNanos - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }
}
