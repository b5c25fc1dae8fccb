// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import java.util.concurrent.locks.LockSupport;

/** Lets so many steps pass per second, evenly. One thread. */
public final class Pacer {
  private final long perSecond;
  private final long startNanos = System.nanoTime();
  private long steps;

  /**
   * A pace that begins now.
   *
   * @param perSecond 0 for as many as come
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
