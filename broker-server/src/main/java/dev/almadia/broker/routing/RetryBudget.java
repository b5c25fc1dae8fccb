// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import io.grpc.Deadline;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The retry time and backoff of one call. A failover takes a fraction of a second, and a caller
 * should see it as latency rather than as an error. One thread at a time.
 */
public final class RetryBudget {
  private static final long FIRST_PAUSE_MS = 20;
  private static final int DOUBLINGS_MAX = 3;

  /** Subtracted from the call's deadline, so that the response still arrives in time. */
  private static final long MARGIN_MS = 100;

  private final BrokerContext broker;
  private final long untilNanos;
  private int tries;

  private RetryBudget(BrokerContext broker, long untilNanos) {
    this.broker = broker;
    this.untilNanos = untilNanos;
  }

  /** Until the deadline less a margin, at most for this long. */
  public static RetryBudget of(BrokerContext broker, @Nullable Deadline deadline, long maxMs) {
    long millis = maxMs;
    if (deadline != null) {
      millis = Math.min(millis, deadline.timeRemaining(TimeUnit.MILLISECONDS) - MARGIN_MS);
    }
    return new RetryBudget(
        broker, broker.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.max(0, millis)));
  }

  /**
   * Pause before the next try in milliseconds, with jitter; -1 if there is no time for one, or this
   * broker is cut off or stops: the caller finds a leader sooner through another one.
   */
  public long nextPauseMs() {
    if (broker.isCutOff() || broker.isStopping()) {
      return -1;
    }
    long full = FIRST_PAUSE_MS << Math.min(tries++, DOUBLINGS_MAX);
    long pause = full / 2 + broker.random((int) (full / 2 + 1));
    long left = TimeUnit.NANOSECONDS.toMillis(untilNanos - broker.nanoTime());
    return pause > left ? -1 : pause;
  }

  /** Runs a step on the timer thread after the next pause, if there is time for one. */
  boolean maybeRetry(Runnable step) {
    long pauseMs = nextPauseMs();
    if (pauseMs >= 0) {
      Async.schedule(broker, step, pauseMs);
    }
    return pauseMs >= 0;
  }
}
