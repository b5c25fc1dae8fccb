// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Lets many callers share the rounds of a read barrier. Any thread; nothing blocks.
 *
 * <p>A caller gets the outcome of a round that began after it arrived. The running round is of no
 * use to it: that round may have read the leader's index before a change that the caller has seen
 * acknowledged. So at most one round runs, and all who arrive meanwhile share the next.
 */
final class SharedBarrier {
  enum Outcome {
    PASSED,
    FAILED,
    /** Too many callers wait for the next round. */
    FULL
  }

  private final Supplier<CompletableFuture<Boolean>> rounds;
  private final int waitersMax;

  // All under this object's lock.
  private List<CompletableFuture<Outcome>> running = List.of();
  private List<CompletableFuture<Outcome>> next = new ArrayList<>();

  /**
   * Starts no round yet.
   *
   * @param rounds starts a round, which tells in a bounded time whether it passed
   * @param waitersMax callers of one round
   */
  SharedBarrier(Supplier<CompletableFuture<Boolean>> rounds, int waitersMax) {
    this.rounds = rounds;
    this.waitersMax = waitersMax;
  }

  /**
   * Waits for a round. Callers get their outcomes in the order of arrival, and each its own future.
   */
  CompletableFuture<Outcome> await() {
    CompletableFuture<Outcome> waiter = new CompletableFuture<>();
    synchronized (this) {
      if (next.size() == waitersMax) {
        return CompletableFuture.completedFuture(Outcome.FULL);
      }
      next.add(waiter);
    }
    startIfIdle();
    return waiter;
  }

  private void startIfIdle() {
    synchronized (this) {
      if (!running.isEmpty() || next.isEmpty()) {
        return;
      }
      running = next;
      next = new ArrayList<>();
    }
    // A round that throws must end too, or no other would ever start.
    Async.whenDone(
        CompletableFuture.completedFuture(rounds).thenCompose(Supplier::get),
        passed -> end(passed ? Outcome.PASSED : Outcome.FAILED),
        error -> end(Outcome.FAILED));
  }

  private void end(Outcome outcome) {
    List<CompletableFuture<Outcome>> served;
    synchronized (this) {
      served = running;
      running = List.of();
    }
    served.forEach(waiter -> waiter.complete(outcome));
    startIfIdle();
  }
}
