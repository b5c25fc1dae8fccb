// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.internal.v1.LoseReplicas;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.ReportDamageRequest;
import dev.almadia.raft.core.config.ReplicaId;

/**
 * Decides which damaged replicas are given up. A damaged replica may hold the last copy of some
 * records. It is kept while the other replicas have no leader or no majority without it; an
 * operator must decide then.
 */
final class DamagedReplicas {
  private final BrokerContext context;
  private final Router router;

  DamagedReplicas(ControlParts parts) {
    this.context = parts.context();
    this.router = parts.router();
  }

  /** To be called on the metadata leader. */
  Decision<MetadataCommand> giveUp(MetadataImage image, ReportDamageRequest request) {
    LoseReplicas.Builder lost = LoseReplicas.newBuilder();
    for (LostReplica replica : request.getReplicasList()) {
      PartitionOfTopic placed = image.partitionOf(replica.getGroupId());
      if (placed != null && canDoWithout(placed, replica.getReplicaId())) {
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

  private boolean canDoWithout(PartitionOfTopic placed, int replicaId) {
    int leader = router.leaderOf(placed.partition().raftGroupId()).brokerId();
    int others = 0;
    for (int other : placed.partition().target()) {
      boolean isThere = context.isReachable(ReplicaId.broker(other));
      others += other != replicaId && isThere ? 1 : 0;
    }
    return placed.partition().isSettled()
        && placed.partition().target().contains(replicaId)
        && leader != 0
        && leader != ReplicaId.broker(replicaId)
        && context.isReachable(leader)
        && others * 2 > placed.partition().target().size();
  }
}
