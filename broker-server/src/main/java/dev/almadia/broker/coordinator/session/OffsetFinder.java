// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.partition.read.ResolveOffsetsHandler;
import dev.almadia.broker.partition.read.StreamExecutor;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolvedOffset;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Resolves a position in one partition, retrying without a time limit. Calls and callbacks run on
 * the stream executor.
 */
final class OffsetFinder {
  private final SessionContext context;
  private final StreamExecutor executor;
  private final ResolveOffsetsHandler resolver;

  OffsetFinder(SessionContext context) {
    this.context = context;
    this.executor = context.executor();
    this.resolver = context.reads().offsets();
  }

  /**
   * Starts a look-up.
   *
   * @param wanted checked before each callback and retry; false ends the look-up
   * @param failed gets an error that is not retryable
   */
  void find(
      GroupSource source,
      Position position,
      BooleanSupplier wanted,
      Consumer<ResolvedOffset> found,
      Consumer<BrokerError> failed) {
    Consumer<Runnable> ifNeeded =
        step ->
            executor.handOff(() -> {
              if (wanted.getAsBoolean()) {
                step.run();
              }
            });
    Consumer<BrokerError> refused =
        error -> {
          if (Retryable.isForRepeatable(error)) {
            executor.afterBackoff(
                () -> ifNeeded.accept(() -> find(source, position, wanted, found, failed)));
          } else {
            ifNeeded.accept(() -> failed.accept(error));
          }
        };
    CallContext call = context.call().about(source.getTopicId());
    Async.whenDone(
        resolver.resolveAll(source.getTopic(), List.of(source.getPartition()), position, call),
        offsets -> ifNeeded.accept(() -> found.accept(offsets.get(0))),
        refused);
  }
}
