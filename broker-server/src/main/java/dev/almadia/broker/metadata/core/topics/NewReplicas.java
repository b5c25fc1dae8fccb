// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.broker.metadata.core.placement.Zones;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * Chooses the brokers of new partitions. If the active brokers are too few or lack a zone, drained
 * ones take followers. A rolling restart drains one broker after the other, so a partition that
 * lacked this replica would lose its majority at the next step.
 */
final class NewReplicas {
  private NewReplicas() {}

  /** The highest replication factor that a new partition can have. */
  static int factorMax(MetadataImage image) {
    return ReplicaPlacement.activeBrokers(image).size() + drained(image).size();
  }

  /** The drained brokers that may take followers. */
  private static List<Integer> drained(MetadataImage image) {
    return Features.isUsed(Feature.REPLICATION_GOALS, image)
        ? image.brokers().values().stream()
            .filter(broker -> !broker.isActive() && !broker.isDecommissioning())
            .map(BrokerImage::brokerId)
            .toList()
        : List.of();
  }

  static Decision<List<Assignment>> assign(
      MetadataImage image, int partitions, int factor, IntPredicate isReachable) {
    Set<Integer> active = ReplicaPlacement.activeBrokers(image);
    if (active.isEmpty() || factor > factorMax(image)) {
      return Decision.refuse(
          notEnoughBrokers(Math.max(1, factor), active.isEmpty() ? 0 : factorMax(image)));
    }
    List<Integer> drained = neededDrained(image, active, factor, isReachable);
    int onActive = factor - drained.size();
    NavigableSet<Integer> down = new TreeSet<>(active);
    down.addAll(drained);
    NavigableSet<Integer> reachable = new TreeSet<>(down);
    reachable.removeIf(id -> !isReachable.test(id));
    down.removeAll(reachable);
    List<Integer> leaders = reachable.stream().filter(active::contains).toList();
    if (reachable.size() <= factor / 2 || leaders.isEmpty()) {
      return Decision.refuse(tooFewReachable(factor, reachable, down));
    }
    return Decision.accept(
        ReplicaPlacement.place(image, partitions, onActive, leaders).stream()
            .map(placed -> placed.toBuilder().addAllBrokerIds(drained).build())
            .toList());
  }

  /**
   * The drained brokers that get followers: for zones that have no active broker, and to fill up.
   */
  private static List<Integer> neededDrained(
      MetadataImage image, Set<Integer> active, int factor, IntPredicate isReachable) {
    Set<String> zones = new TreeSet<>(Zones.of(image, active).keySet());
    List<Integer> needed = new ArrayList<>();
    for (int id : drained(image)) {
      if (zones.size() < factor
          && isReachable.test(id)
          && zones.addAll(Zones.of(image, List.of(id)).keySet())) {
        needed.add(id);
      }
    }
    Stream<Integer> others =
        drained(image).stream()
            .filter(id -> !needed.contains(id))
            .sorted(Comparator.comparing(id -> !isReachable.test(id)))
            .limit(Math.max(0, factor - active.size() - needed.size()));
    return Stream.concat(needed.stream(), others).toList();
  }

  static BrokerError notEnoughBrokers(int requested, int brokers) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_NOT_ENOUGH_BROKERS,
        "Replication factor "
            + requested
            + " is above the number of active brokers, "
            + brokers
            + "; add brokers with --join, or lower it",
        "requested",
        requested,
        "brokers",
        brokers);
  }

  private static BrokerError tooFewReachable(
      int replicationFactor, Set<Integer> reachable, Set<Integer> others) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_NOT_ENOUGH_BROKERS,
        "Of "
            + replicationFactor
            + " replicas a majority must be on brokers that can be reached, and only "
            + reachable
            + " can; bring back one of "
            + others
            + ", or add brokers with --join",
        "requested",
        replicationFactor,
        "brokers",
        reachable.size());
  }
}
