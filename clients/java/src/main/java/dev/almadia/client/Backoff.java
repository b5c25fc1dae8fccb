// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.concurrent.TimeUnit;

/**
 * Counts the failures at one offset, and doubles the pause after each. Under the membership's lock.
 */
final class Backoff {
  private static final long PAUSE_MS_MIN = 100;
  private static final long PAUSE_MS_MAX = 30_000;
  private static final int DOUBLINGS_MAX = 10;

  private int tries;
  private long failedOffset;

  /** Counts a failure. One at another offset begins a new series. */
  void failedAt(long offset) {
    tries = offset == failedOffset ? tries + 1 : 1;
    failedOffset = offset;
  }

  int tries() {
    return tries;
  }

  /** How long to wait after the last failure. */
  long pauseNanos() {
    long pauseMs = PAUSE_MS_MIN << Math.min(tries - 1, DOUBLINGS_MAX);
    return TimeUnit.MILLISECONDS.toNanos(Math.min(PAUSE_MS_MAX, pauseMs));
  }

  /** Whether work that has reached this offset has yet to pass the failure. */
  boolean holds(long offset) {
    return tries > 0 && offset <= failedOffset;
  }

  void reset() {
    tries = 0;
  }
}
