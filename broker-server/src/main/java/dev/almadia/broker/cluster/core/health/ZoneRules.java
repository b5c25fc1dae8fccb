// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.placement.Zones;
import dev.almadia.codec.text.Quantities;
import dev.almadia.v1.Finding;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Names the partitions that depend on one zone more than they need to. Pure. */
public final class ZoneRules {
  private ZoneRules() {}

  /** Advisories for majorities in one zone, where the brokers allow a placement without one. */
  public static List<Finding> ofPartitions(MetadataImage image) {
    Map<String, Integer> brokers =
        Zones.of(
            image,
            image.brokers().values().stream()
                .filter(broker -> !broker.isDecommissioning())
                .map(BrokerImage::brokerId)
                .toList());
    // Brokers without a zone have a warning of their own.
    if (brokers.containsKey("")) {
      return List.of();
    }

    FindingList found = new FindingList();
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      List<Integer> replicas = placed.partition().replicas();
      String zone = Zones.withMajority(image, replicas);
      int places =
          brokers.values().stream().mapToInt(count -> Math.min(count, replicas.size() / 2)).sum();
      if (zone != null && places >= replicas.size()) {
        found.add(
            "MAJORITY_IN_ONE_ZONE",
            placed.resource(),
            nameOf(placed)
                + " has most of its replicas in zone '"
                + zone
                + "', and stops if that zone fails",
            "almadia cluster balance run --dry-run");
      }
    }
    return found.toList();
  }

  /** The warning for a plan that gives up zones; empty if it keeps them. */
  public static Optional<String> ofPlan(MetadataImage image, List<OperationImage.Move> moves) {
    List<OperationImage.Move> worse =
        moves.stream().filter(move -> Zones.isWorse(image, move.before(), move.after())).toList();
    return worse.stream()
        .findFirst()
        .map(first ->
            "The plan weakens the spread over zones of "
                + Quantities.count(worse.size(), "partition")
                + ": "
                + nameOf(Objects.requireNonNull(image.partitionOf(first.raftGroupId())))
                + " goes from "
                + Zones.of(image, first.before())
                + " to "
                + Zones.of(image, first.after())
                + ".");
  }

  private static String nameOf(PartitionOfTopic placed) {
    return "partition " + placed.partition().partition() + " of '" + placed.topic().name() + "'";
  }
}
