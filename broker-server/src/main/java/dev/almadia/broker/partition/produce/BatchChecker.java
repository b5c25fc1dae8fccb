// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.RetryBudget;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the check of a batch on a suitable thread. Fast checks run on the calling thread. Large
 * compressed batches go to the read pool, whose size bounds the memory used for inflating.
 */
final class BatchChecker<T> {
  private static final Logger LOG = LoggerFactory.getLogger(BatchChecker.class);

  /** Pause before the next try when the pool is full, in milliseconds. */
  private static final long POOL_PAUSE_MS = 10;

  private final BrokerContext broker;
  private final BatchRouter.Request request;
  private final Function<ProducedBatch, T> step;

  /**
   * Prepares a check.
   *
   * @param step works on the checked batch, on the same thread; it may inflate it
   */
  BatchChecker(BrokerContext broker, BatchRouter.Request request, Function<ProducedBatch, T> step) {
    this.broker = broker;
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
    if (!broker.readPool().maybeRun(() -> next.accept(guarded()))) {
      if (budget.nextPauseMs() < 0) {
        next.accept(Decision.refuse(Errors.throttled("read pool", 0)));
      } else {
        Async.schedule(broker, () -> run(budget, next), POOL_PAUSE_MS);
      }
    }
  }

  private Decision<T> check() {
    return BatchParts.check(request.topic(), request.batch(), request.forwardedScan()).map(step);
  }

  private Decision<T> guarded() {
    try {
      return check();
    } catch (RuntimeException e) {
      LOG.error("the check of a batch for topic {} failed", request.topic().name(), e);
      return Decision.refuse(Errors.internal(broker.brokerId()));
    }
  }
}
