// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.DiskNeed;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.LoseReplicas;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.ReportDamageRequest;
import dev.almadia.internal.v1.ReportDamageResponse;
import dev.almadia.raft.core.config.ReplicaId;
import io.grpc.Context;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Decides which damaged replicas are given up. A damaged replica may hold the last copy of some
 * records. It is kept while the other replicas have no leader or no majority without it; an
 * operator must decide then.
 */
final class DamagedReplicas {
  private final BrokerContext context;
  private final Router router;
  private final ReplicaReports reports;
  private final MetadataChanges changes;

  DamagedReplicas(ControlParts parts) {
    this.context = parts.context();
    this.router = parts.router();
    this.reports = new ReplicaReports(parts);
    this.changes = new MetadataChanges(parts);
  }

  /** Handles a broker's report. Call it on the thread of the call's handler. */
  CompletableFuture<ReportDamageResponse> giveUp(ReportDamageRequest request) {
    List<Long> idle =
        request.getReplicasList().stream()
            .filter(replica -> !replica.getIsVoting())
            .map(LostReplica::getGroupId)
            .toList();
    // The timer leaves the caller's gRPC context: these questions are the leader's own.
    return Async.startOn(
            Async.timer(context),
            () -> reports.ask(idle.isEmpty() ? Set.of() : context.image().brokers().keySet(), idle))
        .thenComposeAsync(
            found ->
                changes.start(
                    new MetadataChange<>(
                        BrokerServiceGrpc.getReportDamageMethod(),
                        request,
                        image -> decide(image, request, found),
                        false,
                        false,
                        DamagedReplicas::answer,
                        (image, answer) -> true)),
            Context.current().fixedContextExecutor(Runnable::run));
  }

  private static ReportDamageResponse answer(
      MetadataImage image, MetadataCommand command, long index) {
    LostReplica first = command.getLoseReplicas().getReplicas(0);
    int life = image.metadataGroup().lifeOf(ReplicaId.broker(first.getReplicaId()));
    return first.getGroupId() == MetadataImage.METADATA_GROUP
            && life > ReplicaId.life(first.getReplicaId())
        ? ReportDamageResponse.newBuilder().setMetadataLife(life).setRevision(index).build()
        : ReportDamageResponse.getDefaultInstance();
  }

  private Decision<MetadataCommand> decide(
      MetadataImage image, ReportDamageRequest request, ReplicaReports.Reports found) {
    LoseReplicas.Builder lost = LoseReplicas.newBuilder();
    for (LostReplica replica : request.getReplicasList()) {
      int broker = ReplicaId.broker(replica.getReplicaId());
      PartitionOfTopic placed = image.partitionOf(replica.getGroupId());
      if (replica.getGroupId() == MetadataImage.METADATA_GROUP) {
        Decision<Ok> enabled = Features.check(Feature.METADATA_REBUILDS, image);
        if (enabled.isRefused()) {
          return Decision.refuse(enabled.error());
        }
        BrokerImage known = image.brokers().get(broker);
        if (known != null
            && known.incarnation().equals(request.getIncarnation())
            && haveMajority(replica, found)) {
          int current = ReplicaId.of(broker, image.metadataGroup().lifeOf(broker));
          lost.addReplicas(replica.toBuilder().setReplicaId(current));
        }
      } else if (placed != null
          && placed.partition().target().contains(replica.getReplicaId())
          && (replica.getIsVoting()
              ? canRemove(placed, replica.getReplicaId())
              : haveMajority(replica, found))) {
        lost.addReplicas(replica);
      }
    }
    if (lost.getReplicasCount() == 0) {
      BrokerError kept =
          ClusterErrors.quorumAtRisk(
              "The damaged replicas are kept: the other replicas have no majority without"
                  + " them",
              "replicas",
              request.getReplicasCount());
      return Decision.refuse(kept);
    }
    return Decision.accept(
        MetadataCommand.newBuilder().setTimeMs(context.wallMillis()).setLoseReplicas(lost).build());
  }

  /**
   * The broker discards this replica at once, so the other replicas must have shown themselves. One
   * that does not vote may also rely on damaged voters, which in turn wait for it.
   */
  private static boolean haveMajority(LostReplica replica, ReplicaReports.Reports found) {
    Map<Integer, Map<Long, ReplicaReport>> others = new TreeMap<>(found.byBroker());
    others.remove(ReplicaId.broker(replica.getReplicaId()));
    long raftGroupId = replica.getGroupId();
    ReplicaReport own = found.of(ReplicaId.broker(replica.getReplicaId()), raftGroupId);
    return DiskNeed.hasMajority(raftGroupId, others)
        || (own != null && !DiskNeed.votes(own) && DiskNeed.hasIntactLeader(raftGroupId, others));
  }

  /** A voting replica stays until its Raft group has removed it. */
  private boolean canRemove(PartitionOfTopic placed, int replicaId) {
    int leader = router.leaderOf(placed.partition().raftGroupId()).brokerId();
    int others = 0;
    for (int other : placed.partition().target()) {
      boolean isThere = context.isReachable(ReplicaId.broker(other));
      others += other != replicaId && isThere ? 1 : 0;
    }
    return placed.partition().isSettled()
        && leader != 0
        && leader != ReplicaId.broker(replicaId)
        && context.isReachable(leader)
        && others * 2 > placed.partition().target().size();
  }
}
