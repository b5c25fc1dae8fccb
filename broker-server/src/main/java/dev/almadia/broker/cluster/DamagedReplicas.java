// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.OtherCopies;
import dev.almadia.broker.cluster.membership.CopyProofs;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.LoseReplicas;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.ReportDamageRequest;
import dev.almadia.internal.v1.ReportDamageResponse;
import dev.almadia.raft.core.config.ReplicaId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Decides on the metadata leader which damaged replicas are given up. Their broker reports them
 * only with a {@link CopyProofs proof}, and the other replicas must still be there. Any thread.
 */
final class DamagedReplicas {
  private final BrokerContext context;
  private final ReplicaReports reports;
  private final MetadataChanges changes;

  DamagedReplicas(ControlParts parts) {
    this.context = parts.context();
    this.reports = new ReplicaReports(parts);
    this.changes = new MetadataChanges(parts);
  }

  /** Handles a broker's report. Call it on the thread of the call's handler. */
  CompletableFuture<ReportDamageResponse> giveUp(ReportDamageRequest request) {
    Set<Integer> brokers = context.image().brokers().keySet();
    List<Long> raftGroups =
        request.getReplicasList().stream().map(LostReplica::getGroupId).distinct().toList();
    // The timer leaves the caller's gRPC context: these questions are the leader's own.
    return Async.inCall(
        Async.startOn(
            Async.timer(context),
            () -> reports.ask(raftGroups.isEmpty() ? Set.of() : brokers, raftGroups)),
        found ->
            changes.start(
                new MetadataChange<>(
                    BrokerServiceGrpc.getReportDamageMethod(),
                    request,
                    image -> decide(image, request, found),
                    false,
                    false,
                    DamagedReplicas::answer,
                    (image, answer) -> true)));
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
      OtherCopies others = new OtherCopies(replica.getGroupId(), broker, found.byBroker());
      boolean isSpare = !others.witnesses().isEmpty();
      if (replica.getGroupId() == MetadataImage.METADATA_GROUP) {
        BrokerImage known = image.brokers().get(broker);
        if (known != null && known.incarnation().equals(request.getIncarnation()) && isSpare) {
          int current = ReplicaId.of(broker, image.metadataGroup().lifeOf(broker));
          lost.addReplicas(replica.toBuilder().setReplicaId(current));
        }
      } else if (placed != null
          && placed.partition().target().contains(replica.getReplicaId())
          && isSpare
          // A voter stays until its Raft group has removed it. A repair may have started one
          // meanwhile.
          && (replica.getIsVoting() ? placed.partition().isSettled() : !others.isOwnVoting())) {
        lost.addReplicas(replica);
      }
    }
    if (lost.getReplicasCount() == 0) {
      BrokerError kept =
          ClusterErrors.quorumAtRisk(
              "The damaged replicas are kept until the others have a majority, and have read all their data",
              "replicas",
              request.getReplicasCount());
      return Decision.refuse(kept);
    }
    return Decision.accept(
        MetadataCommand.newBuilder().setTimeMs(context.wallMillis()).setLoseReplicas(lost).build());
  }
}
