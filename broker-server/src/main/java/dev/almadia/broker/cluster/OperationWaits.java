// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.Operations;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.v1.GetOperationRequest;
import dev.almadia.v1.Operation;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves GetOperation, which may wait for the operation's end. Any broker answers from its own
 * metadata.
 */
final class OperationWaits {
  private static final int WAIT_MS_MAX = 60_000;
  private static final long LOOK_MS = 100;
  private static final long MARGIN_MS = 300;

  private final BrokerContext context;
  private final ClusterFactsCollector collector;

  OperationWaits(ControlParts parts, ClusterFactsCollector collector) {
    this.context = parts.context();
    this.collector = collector;
  }

  CompletableFuture<Operation> get(GetOperationRequest request) {
    if (request.getWaitMs() < 0 || request.getWaitMs() > WAIT_MS_MAX) {
      return CompletableFuture.failedFuture(
          new BrokerException(
              Errors.invalid(
                  "wait_ms", String.valueOf(request.getWaitMs()), "must be from 0 to 60000")));
    }
    Wait wait = new Wait(request.getName(), context.deadlineAfter(request.getWaitMs()));
    return Async.inCall(
        context.imageWith(
            image -> !Operations.find(image, request.getName()).isRefused(), wait.deadline),
        image -> {
          wait.look();
          return wait.done;
        });
  }

  /** One call. One thread at a time. */
  private final class Wait {
    final CompletableFuture<Operation> done = new CompletableFuture<>();
    private final String name;
    private final Deadline until;
    private final @Nullable Deadline deadline = Context.current().getDeadline();

    Wait(String name, Deadline until) {
      this.name = name;
      this.until = until;
    }

    void look() {
      try {
        MetadataImage image = context.image();
        OperationImage operation = Operations.find(image, name).value();
        boolean late =
            deadline != null && deadline.timeRemaining(TimeUnit.MILLISECONDS) < MARGIN_MS;
        boolean isOver = until.isExpired() || context.isShuttingDown();
        if (!operation.isRunning() || isOver || late) {
          Async.whenDone(
              collector.gather(),
              (facts, thrown) -> done.complete(Operations.describe(image, facts, operation)));
          return;
        }
        var _ = context.timers().schedule(this::look, LOOK_MS, TimeUnit.MILLISECONDS);
      } catch (BrokerException e) {
        done.completeExceptionally(e);
      } catch (RejectedExecutionException e) {
        done.completeExceptionally(new BrokerException(Errors.stopping(context.brokerId())));
      }
    }
  }
}
