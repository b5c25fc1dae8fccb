// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import com.google.common.util.concurrent.MoreExecutors;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The bounded pool for work that blocks or takes long. Any thread. */
public record ReadPool(int brokerId, Executor executor) {
  private static final Logger LOG = LoggerFactory.getLogger(ReadPool.class);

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
    return maybeRun(() -> complete(result, work))
        ? result
        : Async.refused(Errors.throttled("read pool", 0));
  }

  /** A lane of this pool. Its tasks run one at a time, and wait in the lane's own queue. */
  public ReadPool newLane() {
    return new ReadPool(brokerId, MoreExecutors.newSequentialExecutor(executor));
  }

  private <T> void complete(CompletableFuture<T> result, Supplier<T> work) {
    try {
      result.complete(work.get());
    } catch (BrokerException e) {
      result.completeExceptionally(e);
    } catch (RuntimeException e) {
      LOG.error("a task of the read pool failed", e);
      result.completeExceptionally(new BrokerException(Errors.internal(brokerId)));
    }
  }
}
