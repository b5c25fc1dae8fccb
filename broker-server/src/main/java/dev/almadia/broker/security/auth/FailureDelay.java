// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.security.SecurityRuntime;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Semaphore;

/**
 * Delays the refusals for an address that sends many wrong credentials. Valid ones never wait, so
 * nobody is locked out. Any thread.
 */
final class FailureDelay {
  static final int FAILURES_PER_MINUTE = 100;
  static final long DELAY_MS = 1_000;

  private static final long MINUTE_MS = 60_000;
  private static final int ADDRESSES_MAX = 10_000;

  /** Further refusals leave at once, because each delayed call takes memory. */
  private static final int DELAYED_MAX = 10_000;

  private final SecurityRuntime runtime;
  private final Semaphore permits = new Semaphore(DELAYED_MAX);

  // Both under this object's lock.
  private final Map<String, Integer> failures = new HashMap<>();
  private long minuteEndMs = Long.MIN_VALUE;

  FailureDelay(SecurityRuntime runtime) {
    this.runtime = runtime;
  }

  /** Whether the address has used up this minute's failures. */
  private boolean isSuspect(String host) {
    if (runtime.monotonicMs() >= minuteEndMs) {
      minuteEndMs = runtime.monotonicMs() + MINUTE_MS;
      failures.clear();
    }
    Integer count = failures.get(host);
    return count == null ? failures.size() == ADDRESSES_MAX : count == FAILURES_PER_MINUTE;
  }

  /** Counts a failure, and runs its refusal now or later. */
  void refuse(String host, Runnable refusal) {
    if (maybeCount(host) || !permits.tryAcquire()) {
      refusal.run();
      return;
    }
    Metric.AUTHENTICATION_DELAYS.counter(runtime.meters()).increment();
    var _ =
        runtime.schedule(
            () -> {
              permits.release();
              refusal.run();
            },
            DELAY_MS);
  }

  private synchronized boolean maybeCount(String host) {
    if (isSuspect(host)) {
      return false;
    }
    failures.merge(host, 1, Integer::sum);
    return true;
  }
}
