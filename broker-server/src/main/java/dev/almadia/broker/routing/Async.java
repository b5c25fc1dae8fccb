// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.transport.grpc.Statuses;
import io.grpc.Context;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Helpers for asynchronous steps. They give {@link Defects} what a future would swallow.
 *
 * <p>Asynchronous methods return a {@link CompletableFuture} that fails with a {@link
 * BrokerException}. It may complete on any thread, including a shard's, so continuations must not
 * block.
 */
public final class Async {
  private static final Logger LOG = LoggerFactory.getLogger(Async.class);

  private static final String STEP = "an asynchronous step";

  private Async() {}

  /**
   * Runs a short step after a pause, on a timer thread. If the timers have stopped the broker is at
   * its end, and so are all calls.
   */
  public static void schedule(BrokerContext broker, Runnable step, long pauseMs) {
    try {
      Future<?> _ =
          broker
              .timers()
              .schedule(() -> Defects.runTask(STEP, step), pauseMs, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("the broker has stopped", e);
    }
  }

  /**
   * Completes after a pause, on a timer thread. A step that is attached too late runs on the
   * caller's thread; to leave that for sure, use {@link #timer}.
   */
  public static CompletableFuture<Void> pause(BrokerContext broker, long pauseMs) {
    CompletableFuture<Void> over = new CompletableFuture<>();
    schedule(broker, () -> over.complete(null), pauseMs);
    return over;
  }

  /** Runs steps on the timer thread, outside of any call's gRPC context. */
  public static Executor timer(BrokerContext broker) {
    return step -> schedule(broker, step, 0);
  }

  /** Starts a job on a thread, and never on the caller's. What it throws becomes its outcome. */
  public static <T> CompletableFuture<T> startOn(
      Executor thread, Supplier<CompletableFuture<T>> job) {
    return watched(
        CompletableFuture.completedFuture(Ok.OK).thenComposeAsync(ok -> job.get(), thread));
  }

  /** Runs a step with the answer of a future or with what it failed with. */
  public static <T> void whenDone(
      CompletableFuture<T> future, BiConsumer<@Nullable T, @Nullable Throwable> step) {
    Defects.whenDone(STEP, future, step);
  }

  /** Runs one of two steps: with the answer of a future, or with why there is none. */
  public static <T> void whenDone(
      CompletableFuture<T> future, Consumer<T> answered, Consumer<BrokerError> failed) {
    whenDone(
        future,
        (answer, thrown) -> {
          if (answer != null) {
            answered.accept(answer);
          } else {
            failed.accept(errorOf(thrown));
          }
        });
  }

  /** Ends a chain that nobody awaits. A defect in it is reported. */
  public static void detach(CompletableFuture<?> future) {
    whenDone(future, (answer, thrown) -> {});
  }

  /**
   * Returns the future itself, and reports a defect in it. For callers that go on after any
   * failure.
   */
  public static <T> CompletableFuture<T> watched(CompletableFuture<T> future) {
    detach(future);
    return future;
  }

  /**
   * The answer of a future, or the fallback if it fails. Only an expected failure is hidden; a
   * defect is reported.
   */
  public static <T> CompletableFuture<T> orElse(CompletableFuture<T> future, @Nullable T fallback) {
    return future.exceptionally(thrown -> {
      Defects.current().report(STEP, thrown);
      return fallback;
    });
  }

  /** All answers, in the order of their futures, when the last one is there. */
  public static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> futures) {
    // The result has only one of the failures, which could hide a defect behind a refusal.
    futures.forEach(Async::detach);
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> futures.stream().map(CompletableFuture::join).toList());
  }

  /** Starts the next step if a check passed; otherwise returns a future that has failed. */
  public static <T, R> CompletableFuture<R> ifAccepted(
      Decision<T> check, Function<T, CompletableFuture<R>> next) {
    return check.isRefused() ? refused(check.error()) : next.apply(check.value());
  }

  /** Starts the next step after a future, in the gRPC context that is current now. */
  public static <T, R> CompletableFuture<R> inCall(
      CompletableFuture<T> first, Function<T, CompletableFuture<R>> next) {
    return first.thenComposeAsync(next, Context.current().fixedContextExecutor(Runnable::run));
  }

  /** The answer or the error of a future, as a future that never fails. */
  public static <T> CompletableFuture<Decision<T>> decided(CompletableFuture<T> future) {
    return future.handle((answer, thrown) ->
        answer == null ? Decision.refuse(errorOf(thrown)) : Decision.accept(answer));
  }

  public static <T> CompletableFuture<T> refused(BrokerError error) {
    return CompletableFuture.failedFuture(new BrokerException(error));
  }

  /**
   * Returns the error that a future failed with. A defect is reported, and becomes an internal
   * error.
   */
  public static BrokerError errorOf(@Nullable Throwable thrown) {
    Throwable cause = thrown == null ? new IllegalStateException("the answer is null") : thrown;
    BrokerError error = Statuses.errorOf(cause);
    return error == null ? Defects.current().internalError(STEP, cause) : error;
  }

  /**
   * Runs a step for each item, one after the other, on the timer's thread. It ends at the first
   * failure.
   */
  public static <T> CompletableFuture<Ok> inTurn(
      BrokerContext broker, List<T> items, Function<T, CompletableFuture<?>> step) {
    CompletableFuture<?> last = CompletableFuture.completedFuture(Ok.OK);
    for (T item : items) {
      last = last.thenComposeAsync(done -> step.apply(item), timer(broker));
    }
    return last.thenApply(done -> Ok.OK);
  }

  /**
   * The outcome of some work, or a fallback if it takes longer than this. The work goes on, and a
   * later defect in it is reported.
   */
  public static <T> CompletableFuture<T> waitAtMost(
      BrokerContext broker, CompletableFuture<T> work, long waitMs, T fallback) {
    return within(broker, watched(work).copy(), waitMs, fallback);
  }

  /**
   * Completes a waiter's own future with a fallback if it takes longer than this, and returns it.
   * On a chain of steps, that would skip the last one and hide a failure; use {@link #waitAtMost}.
   */
  public static <T> CompletableFuture<T> within(
      BrokerContext broker, CompletableFuture<T> future, long waitMs, T fallback) {
    if (waitMs <= 0 || future.isDone()) {
      future.complete(fallback);
      return future;
    }
    try {
      Future<?> timer =
          broker
              .timers()
              .schedule(
                  () -> {
                    future.complete(fallback);
                  },
                  waitMs,
                  TimeUnit.MILLISECONDS);
      whenDone(future, (answer, thrown) -> timer.cancel(false));
    } catch (RejectedExecutionException e) {
      future.complete(fallback);
    }
    return future;
  }

  /** Runs a step on the timer thread, with the answer or the error of a future. */
  public static <T> void onTimer(
      BrokerContext broker, CompletableFuture<T> future, Consumer<Decision<T>> step) {
    whenDone(
        future,
        answer -> schedule(broker, () -> step.accept(Decision.accept(answer)), 0),
        error -> schedule(broker, () -> step.accept(Decision.refuse(error)), 0));
  }

  /**
   * The outcome of a future, on the timer thread. Call it there too, so that the next steps stay
   * there.
   */
  public static <T> CompletableFuture<T> onTimer(
      BrokerContext broker, CompletableFuture<T> future) {
    CompletableFuture<Decision<T>> moved = new CompletableFuture<>();
    onTimer(broker, future, moved::complete);
    return moved.thenApply(Decision::value);
  }
}
