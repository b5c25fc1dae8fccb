// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.concurrent.TimeUnit;

/**
 * Decides when to ask for a garbage collection, which alone can tell a dropped consumer from a slow
 * one. An idle JVM may otherwise never collect. The wait doubles with each request, so a program
 * that is merely slow pays for only a few. Under the membership's lock.
 */
final class UnreadWatch {
  private long limitNanos = TimeUnit.SECONDS.toNanos(30);
  private long sinceNanos = System.nanoTime();
  private boolean wasRead;

  void read() {
    wasRead = true;
  }

  /** Whether records have waited for a poll for so long that the consumer may be dropped. */
  boolean isSuspect(long nowNanos, boolean hasRecords) {
    if (wasRead || !hasRecords) {
      wasRead = false;
      sinceNanos = nowNanos;
    }
    if (nowNanos - sinceNanos < limitNanos) {
      return false;
    }
    limitNanos *= 2;
    return true;
  }
}
