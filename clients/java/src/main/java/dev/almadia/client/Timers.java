// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Periodic work on a client's timer. */
final class Timers {
  private static final Logger LOG = LoggerFactory.getLogger(Timers.class);

  private Timers() {}

  /** Repeats a step. An executor would end the series, without a word, at the first exception. */
  static Future<?> repeat(ScheduledExecutorService timer, Runnable step, long pauseMs) {
    FailureLog failures = new FailureLog(LOG, System::nanoTime);
    return timer.scheduleWithFixedDelay(
        () -> {
          try {
            step.run();
          } catch (Throwable e) {
            failures.warn(
                "timer", "a periodic task of the client failed and goes on; please report this", e);
          }
        },
        pauseMs,
        pauseMs,
        TimeUnit.MILLISECONDS);
  }
}
