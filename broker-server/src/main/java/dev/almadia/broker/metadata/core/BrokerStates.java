// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.codec.text.Quantities;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.ErrorReason;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Validates changes between active, draining and decommissioning. A drain prepares a stop, so it
 * may leave at most a minority of any Raft group drained or unreachable. A decommission needs other
 * brokers that can take the replicas. These rules also run when a command is applied, so they are
 * frozen; stricter ones belong in {@code AdminPlanner}. Pure.
 */
public final class BrokerStates {
  private BrokerStates() {}

  /**
   * Checks whether the broker may get this state. Its current state is always allowed.
   *
   * @param unreachable brokers that are down; empty if unknown
   */
  public static Decision<Ok> check(
      MetadataImage image, int brokerId, BrokerState wanted, Set<Integer> unreachable) {
    BrokerImage broker = image.brokers().get(brokerId);
    if (broker == null) {
      return Decision.refuse(ClusterErrors.brokerNotFound(brokerId, image.brokers().keySet()));
    }
    if (broker.state() == wanted) {
      return Decision.ok();
    }
    return switch (wanted) {
      case BROKER_STATE_ACTIVE -> Decision.ok();
      case BROKER_STATE_DRAINING ->
          broker.isDecommissioning()
              ? Decision.refuse(ClusterErrors.brokerDraining(brokerId, broker.stateName()))
              : checkDrain(image, brokerId, unreachable);
      case BROKER_STATE_DECOMMISSIONING -> checkDecommission(image, brokerId, unreachable);
      case BROKER_STATE_UNSPECIFIED, UNRECOGNIZED ->
          Decision.refuse(
              Errors.invalid(
                  "state", wanted.name(), "must be active, draining or decommissioning"));
    };
  }

  private static Decision<Ok> checkDrain(
      MetadataImage image, int brokerId, Set<Integer> unreachable) {
    if (othersThatServe(image, brokerId, unreachable).isEmpty()) {
      return Decision.refuse(
          ClusterErrors.quorumAtRisk(
              "Broker "
                  + brokerId
                  + " cannot be drained: no other active broker could lead; add one, or undrain one",
              "cluster",
              image.partitionsByRaftGroup().size()));
    }
    Set<Integer> stopped = new TreeSet<>(unreachable);
    image.brokers().values().stream()
        .filter(other -> other.state() == BrokerState.BROKER_STATE_DRAINING)
        .forEach(other -> stopped.add(other.brokerId()));
    stopped.remove(brokerId);
    int affected = 0;
    String first = "";
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      if (losesMajority(placed.partition().replicas(), brokerId, stopped)) {
        first = affected == 0 ? placed.resource() : first;
        affected++;
      }
    }
    if (losesMajority(image.metadataGroup().voterBrokers(), brokerId, stopped)) {
      first = affected == 0 ? "the metadata" : first;
      affected++;
    }
    return affected == 0
        ? Decision.ok()
        : Decision.refuse(
            ClusterErrors.quorumAtRisk(
                "Broker "
                    + brokerId
                    + " cannot be drained while "
                    + stopped
                    + " are drained or unreachable: "
                    + first
                    + (affected > 1 ? " and " + (affected - 1) + " more" : "")
                    + " would be left without a majority",
                "brokers/" + brokerId,
                affected));
  }

  /**
   * Whether stopping this broker as well loses the majority. The first stopped member is always
   * allowed: a Raft group of two loses its majority with either one.
   */
  private static boolean losesMajority(
      List<Integer> members, int brokerId, Collection<Integer> stopped) {
    if (!members.contains(brokerId)) {
      return false;
    }
    int down = 0;
    for (int member : members) {
      down += stopped.contains(member) ? 1 : 0;
    }
    return down > 0 && (members.size() - down - 1) * 2 <= members.size();
  }

  private static Decision<Ok> checkDecommission(
      MetadataImage image, int brokerId, Set<Integer> unreachable) {
    Set<Integer> takers = othersThatServe(image, brokerId, unreachable);
    if (takers.isEmpty()) {
      return Decision.refuse(
          notEnough(
              image,
              brokerId,
              "nothing else is active and reachable; add a broker with --join",
              List.of(1, 0, "", image.partitionsByRaftGroup().size())));
    }
    return checkCapacity(image, brokerId, takers)
        .then(ok -> checkMetadataQuorum(image, brokerId, unreachable));
  }

  /**
   * Refuses if a replica has no destination, and names the topic with the highest replication
   * factor.
   */
  private static Decision<Ok> checkCapacity(
      MetadataImage image, int brokerId, Set<Integer> takers) {
    int affected = 0;
    int roomOfWorst = 0;
    TopicImage worst = null;
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      if (!placed.partition().wants(brokerId)) {
        continue;
      }
      Set<Integer> room = new TreeSet<>(takers);
      for (int holder : placed.partition().replicas()) {
        BrokerImage other = image.brokers().get(holder);
        if (holder != brokerId && other != null && !other.isDecommissioning()) {
          room.add(holder);
        }
      }
      int factor = placed.topic().replicationFactor();
      if (room.size() < factor) {
        affected++;
        if (worst == null || factor > worst.replicationFactor()) {
          worst = placed.topic();
          roomOfWorst = room.size();
        }
      }
    }
    if (worst == null) {
      return Decision.ok();
    }
    int missing = worst.replicationFactor() - roomOfWorst;
    return Decision.refuse(
        notEnough(
            image,
            brokerId,
            "topic '"
                + worst.name()
                + "' has replication factor "
                + worst.replicationFactor()
                + " and only "
                + roomOfWorst
                + " other brokers can hold its replicas ("
                + Quantities.count(affected, "partition")
                + " waiting for this); add "
                + missing
                + (missing == 1 ? " broker" : " brokers")
                + " with --join, or run 'almadia topics alter "
                + worst.name()
                + " --replication-factor "
                + roomOfWorst
                + "'",
            List.of(worst.replicationFactor(), roomOfWorst, worst.name(), affected)));
  }

  private static BrokerError notEnough(
      MetadataImage image, int brokerId, String why, List<Object> numbers) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_NOT_ENOUGH_BROKERS,
        "Broker "
            + brokerId
            + " of "
            + image.brokers().size()
            + " cannot be decommissioned: "
            + why,
        "broker_id",
        brokerId,
        "requested",
        numbers.get(0),
        "brokers",
        numbers.get(1),
        "topic",
        numbers.get(2),
        "affected",
        numbers.get(3));
  }

  /** Refuses if the remaining brokers would have no metadata quorum. */
  private static Decision<Ok> checkMetadataQuorum(
      MetadataImage image, int brokerId, Set<Integer> unreachable) {
    List<Integer> voters = image.metadataGroup().voterBrokers();
    if (!voters.contains(brokerId)) {
      return Decision.ok();
    }
    int reachable = 0;
    int stay = 0;
    for (BrokerImage other : image.brokers().values()) {
      if (other.brokerId() != brokerId && !other.isDecommissioning()) {
        stay++;
        reachable += unreachable.contains(other.brokerId()) ? 0 : 1;
      }
    }
    int wanted = MetadataVoters.countFor(stay);
    return reachable * 2 > wanted
        ? Decision.ok()
        : Decision.refuse(
            ClusterErrors.quorumAtRisk(
                "Broker "
                    + brokerId
                    + " cannot be decommissioned: it votes on metadata, and of the "
                    + stay
                    + " others only "
                    + reachable
                    + " can be reached, no majority; bring back "
                    + unreachable,
                "metadata",
                1));
  }

  /** Other active brokers that can be counted on. */
  private static Set<Integer> othersThatServe(
      MetadataImage image, int brokerId, Set<Integer> unreachable) {
    Set<Integer> others = new TreeSet<>();
    for (BrokerImage other : image.brokers().values()) {
      if (other.brokerId() != brokerId
          && other.isActive()
          && !unreachable.contains(other.brokerId())) {
        others.add(other.brokerId());
      }
    }
    return others;
  }
}
