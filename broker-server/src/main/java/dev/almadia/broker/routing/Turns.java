// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.Errors;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Lets so many jobs run at once. The others wait in order. Any thread; nothing blocks.
 *
 * <p>A job keeps its turn until its future completes. A job that fails holds up no other, and its
 * defect is reported even if nobody reads its outcome.
 */
public final class Turns {
  private final String name;
  private final Executor thread;
  private final int runningMax;
  private final int jobsMax;

  // Both under this object's lock.
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private int running;

  /**
   * Starts without jobs.
   *
   * @param name what a refusal calls the queue
   * @param thread starts each job in a step of its own
   * @param jobsMax most jobs that run or wait
   */
  public Turns(String name, Executor thread, int runningMax, int jobsMax) {
    this.name = name;
    this.thread = thread;
    this.runningMax = runningMax;
    this.jobsMax = jobsMax;
  }

  /**
   * Runs a job in its turn. The future has its outcome, or THROTTLED if there are too many jobs.
   */
  public <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> job) {
    CompletableFuture<T> outcome = new CompletableFuture<>();
    synchronized (this) {
      if (running + waiting.size() >= jobsMax) {
        return Async.refused(Errors.throttled(name, jobsMax));
      }
      if (running == runningMax) {
        waiting.add(() -> start(job, outcome));
        return outcome;
      }
      running++;
    }
    thread.execute(() -> start(job, outcome));
    return outcome;
  }

  /** Whether no job runs or waits. A job stops counting before its caller sees the outcome. */
  public synchronized boolean isIdle() {
    return running == 0;
  }

  private <T> void start(Supplier<CompletableFuture<T>> job, CompletableFuture<T> outcome) {
    Async.whenDone(
        CompletableFuture.completedFuture(job).thenCompose(Supplier::get),
        (answer, thrown) -> {
          passOn();
          if (thrown == null) {
            outcome.complete(answer);
          } else {
            outcome.completeExceptionally(thrown);
          }
        });
  }

  private void passOn() {
    Runnable next;
    synchronized (this) {
      next = waiting.poll();
      if (next == null) {
        running--;
        return;
      }
    }
    thread.execute(next);
  }
}
