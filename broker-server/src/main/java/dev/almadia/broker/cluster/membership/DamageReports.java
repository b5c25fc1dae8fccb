// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.ReportDamageRequest;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports damaged local replicas to the metadata leader, which has them rebuilt if other replicas
 * hold all data. A damaged leader hands over first. Each turn repeats the report until the damage
 * is gone. Timer thread only.
 */
public final class DamageReports {
  private static final Logger LOG = LoggerFactory.getLogger(DamageReports.class);
  private static final long CALL_MS = 3000;
  private static final int REPLICAS_MAX = 500;

  private final BrokerContext context;
  private final LongFunction<LeaderTable.Leader> leaders;
  private final Forwarder forwarder;
  private @Nullable CompletableFuture<?> call;

  /** Where the next report begins, so that replicas which must be kept do not hold up others. */
  private int firstReported;

  public DamageReports(
      BrokerContext context, LongFunction<LeaderTable.Leader> leaders, Forwarder forwarder) {
    this.context = context;
    this.leaders = leaders;
    this.forwarder = forwarder;
  }

  /** Marks replicas with entries in damaged files as damaged, even if no read has failed yet. */
  public void learn(Map<Long, Integer> harmed) {
    harmed.forEach(
        (raftGroupId, replica) -> {
          GroupView view = context.raft().view(raftGroupId);
          if (view != null && view.selfId() == replica) {
            context
                .raft()
                .report(
                    raftGroupId,
                    new StoreException(
                        Reason.CORRUPT, "group " + raftGroupId + " has entries in a damaged file"));
          }
        });
  }

  /**
   * Handles the damaged replicas once.
   *
   * @param damaged Raft groups whose replica here has a problem: they are led elsewhere
   * @param isVoting those of them that run: their Raft groups have to leave them first
   */
  public void turn(List<Long> damaged, LongPredicate isVoting) {
    CompletableFuture<?> underWay = call;
    if (damaged.isEmpty() || context.isStopping() || (underWay != null && !underWay.isDone())) {
      return;
    }
    ReportDamageRequest.Builder request = ReportDamageRequest.newBuilder();
    List<Long> inTurn = new ArrayList<>(damaged);
    Collections.rotate(inTurn, -firstReported);
    firstReported = (firstReported + REPLICAS_MAX) % damaged.size();
    for (long raftGroupId : inTurn) {
      PartitionOfTopic placed = context.image().partitionOf(raftGroupId);
      if (placed == null || request.getReplicasCount() >= REPLICAS_MAX) {
        continue;
      }
      int replica = wanted(placed);
      if (replica != 0) {
        handOver(placed);
        request.addReplicas(
            LostReplica.newBuilder()
                .setGroupId(raftGroupId)
                .setReplicaId(replica)
                .setIsVoting(isVoting.test(raftGroupId)));
      }
    }
    int leader = leaders.apply(MetadataImage.METADATA_GROUP).brokerId();
    if (leader != 0 && request.getReplicasCount() > 0) {
      tell(leader, request.build());
    }
  }

  private int wanted(PartitionOfTopic placed) {
    for (int replica : placed.partition().target()) {
      if (ReplicaId.broker(replica) == context.brokerId()) {
        return replica;
      }
    }
    return 0;
  }

  private void handOver(PartitionOfTopic placed) {
    long raftGroupId = placed.partition().raftGroupId();
    if (leaders.apply(raftGroupId).brokerId() != context.brokerId()) {
      return;
    }
    for (int broker : placed.partition().replicas()) {
      if (broker != context.brokerId() && context.isReachable(broker)) {
        context.raft().transferLeadership(raftGroupId, broker);
        return;
      }
    }
  }

  /** The result shows in the metadata. Also calls its own internal port if this broker leads. */
  private void tell(int leader, ReportDamageRequest request) {
    call =
        Async.watched(
            forwarder
                .unary(
                    Forwarder.Destination.of(leader),
                    BrokerServiceGrpc.getReportDamageMethod(),
                    request,
                    Forwarder.Effect.WRITE,
                    context.deadlineAfter(CALL_MS))
                .whenComplete(
                    (answer, thrown) -> {
                      if (thrown == null) {
                        LOG.warn(
                            "rebuilding damaged replicas, as far as others have a majority: Raft groups {}",
                            request.getReplicasList().stream()
                                .map(LostReplica::getGroupId)
                                .toList());
                      } else {
                        LOG.debug("damaged replicas are not given up yet", thrown);
                      }
                    }));
  }
}
