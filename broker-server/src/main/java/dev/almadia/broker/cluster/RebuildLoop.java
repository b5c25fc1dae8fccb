// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.ControllerSettings;
import dev.almadia.broker.cluster.core.Rebuilds;
import dev.almadia.broker.routing.Async;
import dev.almadia.codec.text.Quantities;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OperationRecord;
import io.grpc.Deadline;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs {@link Rebuilds} in one term of the metadata leader. Timer thread; one turn at a time. */
final class RebuildLoop {
  private static final Logger LOG = LoggerFactory.getLogger(RebuildLoop.class);

  /** A turn with work asks all brokers for their disks, and visits every partition. */
  private static final long PAUSE_MS = 5_000;

  private final ControlContext context;
  private final BrokerStatuses statuses;
  private final ClusterFactsCollector collector;
  private final Rebuilds rebuilds;

  private CompletableFuture<?> turn = CompletableFuture.completedFuture(null);
  private Deadline due;

  RebuildLoop(
      ControlContext context,
      BrokerStatuses statuses,
      ClusterFactsCollector collector,
      long afterMs) {
    this.context = context;
    this.statuses = statuses;
    this.collector = collector;
    this.rebuilds = new Rebuilds(afterMs, ControllerSettings.DEFAULT.newcomerGoneMillis());
    this.due = context.deadlineAfter(0);
  }

  void turn() {
    if (!turn.isDone() || !rebuilds.look(context.image(), collector.links()) || !due.isExpired()) {
      return;
    }
    due = context.deadlineAfter(PAUSE_MS);
    turn =
        statuses
            .ask()
            .thenCombine(
                collector.gather(rebuilds.candidates(context.image(), collector.now())),
                (answers, facts) ->
                    Optional.ofNullable(
                        rebuilds.next(context.image(), facts, DiskReliefLoop.disks(answers))))
            .thenCompose(command ->
                command.map(this::propose).orElse(CompletableFuture.completedFuture(null)))
            .exceptionally(thrown -> {
              LOG.warn(
                  "could not check for replicas to rebuild: {}", Async.errorOf(thrown).message());
              return null;
            });
  }

  private CompletableFuture<Void> propose(MetadataCommand command) {
    return context
        .proposeMetadata(command)
        .thenAccept(result -> {
          if (result.outcome().isRefused()) {
            LOG.info("a step of a rebuild was refused: {}", result.outcome().error().message());
          } else if (command.hasStartOperation()) {
            OperationRecord begun = command.getStartOperation().getOperation();
            LOG.warn(
                "broker {} stays down, so operations/{} rebuilds {} on the others",
                begun.getBrokerId(),
                result.index(),
                Quantities.count(begun.getMovesCount(), "partition"));
          }
        });
  }
}
