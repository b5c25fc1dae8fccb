// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import com.google.common.util.concurrent.MoreExecutors;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.security.quota.Quotas;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/** The bounded pool for work that blocks or takes long. Any thread. */
public record ReadPool(int brokerId, Executor executor, FairShares places) {
  private static final String TASK = "a task of the read pool";

  /** A pool whose queue is not divided among principals. */
  public ReadPool(int brokerId, Executor executor) {
    this(brokerId, executor, new FairShares(Integer.MAX_VALUE));
  }

  /** The pool for a client's work. It is full when that principal has its share of the queue. */
  public ReadPool of(Caller caller) {
    return Quotas.appliesTo(caller)
        ? new ReadPool(brokerId, task -> execute(caller.principal(), task), places)
        : this;
  }

  private void execute(String principal, Runnable task) {
    FairShares.Holding place = places.open(principal);
    if (!place.tryGrow(1)) {
      throw new RejectedExecutionException("the principal has its share of the read queue");
    }
    try {
      executor.execute(() -> {
        place.close();
        task.run();
      });
    } catch (RejectedExecutionException e) {
      place.close();
      throw e;
    }
  }

  /** Starts a task, unless the pool is full. */
  public boolean maybeRun(Runnable task) {
    try {
      executor.execute(task);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  /**
   * Computes a result. The future fails with a {@link BrokerException}: THROTTLED if the pool is
   * full.
   */
  public <T> CompletableFuture<T> supply(Supplier<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    return maybeRun(() -> complete(result, work)) ? result : Async.refused(full());
  }

  /**
   * As {@link #supply(Supplier)}, but it waits while the pool is full, as long as the budget lasts.
   * The work runs at most once.
   */
  public <T> CompletableFuture<T> supply(Supplier<T> work, RetryBudget budget) {
    CompletableFuture<T> result = new CompletableFuture<>();
    submit(result, work, budget);
    return result;
  }

  private <T> void submit(CompletableFuture<T> result, Supplier<T> work, RetryBudget budget) {
    if (!maybeRun(() -> complete(result, work))
        && !budget.maybeRetry(() -> submit(result, work, budget))) {
      result.completeExceptionally(new BrokerException(full()));
    }
  }

  private static BrokerError full() {
    return Errors.throttled("read pool", 0);
  }

  /** A lane of this pool. Its tasks run one at a time, and wait in the lane's own queue. */
  public ReadPool newLane() {
    Executor lane = MoreExecutors.newSequentialExecutor(executor);
    // The lane would only log an exception.
    return new ReadPool(brokerId, task -> lane.execute(() -> Defects.runTask(TASK, task)));
  }

  private <T> void complete(CompletableFuture<T> result, Supplier<T> work) {
    try {
      result.complete(work.get());
    } catch (BrokerException e) {
      result.completeExceptionally(e);
    } catch (Throwable e) {
      // The caller sees only INTERNAL, so a store's exception must be logged too.
      try {
        Defects.current().reportUncaught(TASK, e);
      } finally {
        result.completeExceptionally(new BrokerException(Errors.internal(brokerId)));
      }
    }
  }
}
