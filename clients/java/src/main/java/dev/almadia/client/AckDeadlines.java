// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.concurrent.TimeUnit;

/**
 * Adaptive timeout after which a producer abandons a silent stream. Under the producer's lock;
 * reads no clock.
 *
 * <p>A producer that can resend safely should leave a silent broker early: the broker is probably
 * frozen or partitioned, and new leaders have been elected. A slow network must not trigger that,
 * so the timeout is a multiple of the recent acknowledgement latency. It doubles whenever switching
 * brokers did not help.
 */
final class AckDeadlines {
  /** Roughly the duration of an election after a leader goes silent. */
  static final long MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  private static final int DOUBLINGS_MAX = 10;

  /** The timeout as a multiple of the acknowledgement latency. */
  private static final int USUAL_TIMES = 4;

  /** A latency peak decays by one eighth with each acknowledgement. */
  private static final int FORGOTTEN_PART = 8;

  private final long maxNanos;
  private long usualNanos;
  private int silencesInRow;

  AckDeadlines(long maxNanos) {
    this.maxNanos = maxNanos;
  }

  /** The current timeout. */
  long nanos() {
    long calmNanos = Math.min(maxNanos, Math.max(MIN_NANOS, USUAL_TIMES * usualNanos));
    return Math.min(maxNanos, calmNanos << silencesInRow);
  }

  /** Records the latency of an acknowledgement. */
  void acknowledged(long tookNanos) {
    usualNanos = Math.max(tookNanos, usualNanos - usualNanos / FORGOTTEN_PART);
    silencesInRow = 0;
  }

  /** A stream was left because it was silent. */
  void silent() {
    silencesInRow = Math.min(DOUBLINGS_MAX, silencesInRow + 1);
  }
}
