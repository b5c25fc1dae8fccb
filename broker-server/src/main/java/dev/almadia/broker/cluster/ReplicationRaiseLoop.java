// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import com.google.common.collect.Maps;
import dev.almadia.broker.cluster.core.DiskRelief;
import dev.almadia.broker.cluster.core.ReplicationRaises;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.GetBrokerStatusResponse;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OperationRecord;
import io.grpc.Deadline;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link ReplicationRaises} in one term of the metadata leader. Timer thread; one turn at a
 * time.
 */
final class ReplicationRaiseLoop {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicationRaiseLoop.class);

  /** A turn with work asks all brokers for their disks and the sizes of their partitions. */
  private static final long PAUSE_MS = 2_000;

  private final ControlContext context;
  private final BrokerStatuses statuses;
  private final ClusterFactsCollector collector;

  private CompletableFuture<?> turn = CompletableFuture.completedFuture(null);
  private Deadline due;

  ReplicationRaiseLoop(
      ControlContext context, BrokerStatuses statuses, ClusterFactsCollector collector) {
    this.context = context;
    this.statuses = statuses;
    this.collector = collector;
    this.due = context.deadlineAfter(0);
  }

  void turn() {
    if (!turn.isDone() || !due.isExpired()) {
      return;
    }
    due = context.deadlineAfter(PAUSE_MS);
    if (!ReplicationRaises.isDue(context.image(), collector.links())) {
      return;
    }
    turn =
        statuses
            .ask()
            .thenCombine(
                collector.sizes(),
                (answers, sizes) ->
                    ReplicationRaises.next(
                        context.image(), collector.links(), sizes, disks(answers)))
            .thenCompose(this::proposeAll)
            .exceptionally(thrown -> {
              LOG.warn("could not raise replication factors: {}", Async.errorOf(thrown).message());
              return null;
            });
  }

  /** A raise needs only the room, so a disk of unknown size counts too. */
  private static Map<Integer, DiskRelief.Disk> disks(
      Map<Integer, GetBrokerStatusResponse> answers) {
    return Maps.transformValues(answers, DiskReliefLoop::diskOf);
  }

  private CompletableFuture<Void> proposeAll(List<MetadataCommand> commands) {
    return CompletableFuture.allOf(
        commands.stream().map(this::propose).toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<Void> propose(MetadataCommand command) {
    OperationRecord raise = command.getStartOperation().getOperation();
    return context
        .proposeMetadata(command)
        .thenAccept(result -> {
          if (result.outcome().isRefused()) {
            LOG.info(
                "the raise of topic {} was refused: {}",
                raise.getTopic(),
                result.outcome().error().message());
          } else {
            LOG.info(
                "operations/{} raises topic {} to {} replicas",
                result.index(),
                raise.getTopic(),
                raise.getReplicationFactor());
          }
        });
  }
}
