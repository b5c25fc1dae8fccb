// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.metrics.Defects;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs periodic work on an executor. Any thread may start it, once, and close it.
 *
 * <ul>
 *   <li>One turn runs at a time. The pause begins when the turn has ended, so no turns pile up
 *       behind a stall. Each turn sees what the last one has written.
 *   <li>A failed turn is reported to {@link Defects}, and the next one still comes.
 *   <li>The loop ends with its executor, or when it is closed.
 * </ul>
 */
public final class Loop implements AutoCloseable {
  /** What a turn returns if it leaves nothing to wait for. */
  public static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(null);

  private static final Logger LOG = LoggerFactory.getLogger(Loop.class);

  private final String name;
  private final ScheduledExecutorService executor;
  private final Supplier<Duration> pause;
  private final Supplier<CompletableFuture<?>> turn;

  /** The latest pause. It is used again if the supplier throws. */
  private long pauseNanos;

  // Set by any thread, read by the turns.
  private volatile boolean isClosed;

  private Loop(
      String name,
      ScheduledExecutorService executor,
      Supplier<Duration> pause,
      Supplier<CompletableFuture<?>> turn) {
    this.name = name;
    this.executor = executor;
    this.pause = pause;
    this.turn = turn;
  }

  /**
   * A loop with a fixed pause.
   *
   * @param name names the turn in an incident, such as "the controller's turn"
   */
  public static Loop every(
      String name, ScheduledExecutorService executor, long pauseMs, Runnable turn) {
    return paced(name, executor, () -> Duration.ofMillis(pauseMs), turn);
  }

  /** A loop that asks for its pause when it starts, and on the executor after each turn. */
  public static Loop paced(
      String name, ScheduledExecutorService executor, Supplier<Duration> pause, Runnable turn) {
    return new Loop(
        name,
        executor,
        pause,
        () -> {
          turn.run();
          return DONE;
        });
  }

  /** A loop whose turn lasts until its future is done. Any thread may complete that. */
  public static Loop awaiting(
      String name,
      ScheduledExecutorService executor,
      long pauseMs,
      Supplier<CompletableFuture<?>> turn) {
    return new Loop(name, executor, () -> Duration.ofMillis(pauseMs), turn);
  }

  /** Takes the first turn after a pause. */
  public void start() {
    pauseNanos = pause.get().toNanos();
    schedule(pauseNanos);
  }

  /** Takes the first turn as soon as the executor is free. */
  public void startNow() {
    pauseNanos = pause.get().toNanos();
    schedule(0);
  }

  /** Ends the turns. It does not wait for one that is under way, so a turn may call it. */
  @Override
  public void close() {
    isClosed = true;
  }

  private void schedule(long delayNanos) {
    if (isClosed) {
      return;
    }
    try {
      Future<?> _ = executor.schedule(this::run, delayNanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("the broker has stopped", e);
    }
  }

  private void run() {
    if (isClosed) {
      return;
    }
    // The turn may end on a thread that is not the broker's.
    Defects defects = Defects.current();
    try {
      CompletableFuture<?> _ =
          turn.get()
              .whenComplete((answer, thrown) -> {
                defects.report(name, thrown);
                scheduleNext(defects);
              });
    } catch (Throwable thrown) {
      defects.reportUncaught(name, thrown);
      scheduleNext(defects);
    }
  }

  private void scheduleNext(Defects defects) {
    try {
      try {
        pauseNanos = pause.get().toNanos();
      } finally {
        schedule(pauseNanos);
      }
    } catch (Throwable thrown) {
      defects.reportUncaught(name, thrown);
    }
  }
}
