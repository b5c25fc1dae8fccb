// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.routing.RetryBudget;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs the check of a batch on a suitable thread. Fast checks run on the calling thread. Large
 * compressed batches go to the read pool, whose size bounds the memory used for inflating.
 */
final class BatchChecker<T> {
  private final Supplier<ReadPool> pool;
  private final BatchRouter.Request request;
  private final Function<ProducedBatch, T> step;

  /**
   * Prepares a check.
   *
   * @param step works on the checked batch, on the same thread; it may inflate it
   */
  BatchChecker(
      Supplier<ReadPool> pool, BatchRouter.Request request, Function<ProducedBatch, T> step) {
    this.pool = pool;
    this.request = request;
    this.step = step;
  }

  /**
   * Runs the check, and retries while the pool is full.
   *
   * @param next receives the result once, on any thread
   */
  void run(RetryBudget budget, Consumer<Decision<T>> next) {
    if (request.forwardedScan() != null || !BatchParts.isSlow(request.batch())) {
      next.accept(check());
      return;
    }
    Async.whenDone(
        pool.get().supply(this::check, budget), next, error -> next.accept(Decision.refuse(error)));
  }

  private Decision<T> check() {
    return BatchParts.check(request.topic(), request.batch(), request.forwardedScan()).map(step);
  }
}
