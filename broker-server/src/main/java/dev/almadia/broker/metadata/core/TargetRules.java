// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.v1.Tiering;
import java.util.HashSet;
import java.util.List;

/**
 * Validates the placement of replicas. These rules also run when a command is applied, so they are
 * frozen; stricter ones belong in {@code AdminPlanner}.
 */
public final class TargetRules {
  private TargetRules() {}

  /** Checks whether a partition may have its replicas on these brokers. */
  public static Decision<Ok> check(
      MetadataImage image, PartitionOfTopic placed, List<Integer> ids, int replicationFactor) {
    if (ids.isEmpty()) {
      return Decision.refuse(
          ClusterErrors.quorumAtRisk(
              "The last replica of "
                  + placed.resource()
                  + " cannot be removed"
                  // The deletion of a tiered topic takes its backup along.
                  + (placed.topic().config().getTiering() == Tiering.TIERING_UNSPECIFIED
                      ? "; delete the topic"
                      : ""),
              placed.resource(),
              1));
    }
    if (ids.size() != replicationFactor || new HashSet<>(ids).size() != ids.size()) {
      return Decision.refuse(
          Errors.invalid(
              "broker_ids",
              ids.toString(),
              "must be "
                  + replicationFactor
                  + " different brokers, the replication factor of topic "
                  + placed.topic().name()));
    }
    List<Integer> present = placed.partition().replicas();
    for (int id : ids) {
      BrokerImage broker = image.brokers().get(id);
      if (broker == null) {
        return Decision.refuse(ClusterErrors.brokerNotFound(id, image.brokers().keySet()));
      }
      if (!broker.isActive() && !present.contains(id)) {
        return Decision.refuse(ClusterErrors.brokerDraining(id, broker.stateName()));
      }
    }
    return placed.partition().members().hasNoLifeLeft(ids)
        ? Decision.refuse(
            Errors.invalid("broker_ids", ids.toString(), "a broker has used up its replica lives"))
        : Decision.ok();
  }
}
