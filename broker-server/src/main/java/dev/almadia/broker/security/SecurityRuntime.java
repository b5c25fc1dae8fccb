// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The clocks, timers and meters of authentication, audit and quotas.
 *
 * @param wallMillis the time that credentials expire by
 * @param nanoTime the monotonic clock
 * @param timers runs short tasks
 * @param meters the broker's meters
 */
public record SecurityRuntime(
    LongSupplier wallMillis,
    LongSupplier nanoTime,
    ScheduledExecutorService timers,
    MeterRegistry meters) {
  /** Milliseconds since 1970. */
  public long nowMs() {
    return wallMillis.getAsLong();
  }

  public long monotonicMs() {
    return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
  }

  /** Runs a short task after a delay, unless the broker has stopped. */
  public Future<?> schedule(Runnable task, long delayMs) {
    try {
      return timers.schedule(task, delayMs, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
