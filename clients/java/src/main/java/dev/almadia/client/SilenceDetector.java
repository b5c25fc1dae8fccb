// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

/**
 * Detects a broker that has stopped responding, so that new calls avoid it. A frozen or partitioned
 * broker keeps its connections for many seconds, and calls on them hang. Thread-safe.
 */
final class SilenceDetector {
  private final TimeoutClock clock;
  private int underWay;

  /** Time of the last response, or of the first call after an idle period; System.nanoTime. */
  private long sinceNanos;

  SilenceDetector(TimeoutClock clock) {
    this.clock = clock;
  }

  /** Records the start of a call. */
  synchronized void asked() {
    if (underWay++ == 0) {
      sinceNanos = System.nanoTime();
    }
  }

  /**
   * A call is over.
   *
   * @param isAnswered whether the broker ended it
   */
  synchronized void ended(boolean isAnswered) {
    underWay--;
    if (isAnswered) {
      sinceNanos = System.nanoTime();
    }
  }

  /** Whether calls wait, and none was answered for some time. */
  synchronized boolean isSilent() {
    return underWay > 0 && clock.nanosSince(sinceNanos) > AckDeadlines.MIN_NANOS;
  }
}
