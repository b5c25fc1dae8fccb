// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.placement;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Judges how the replicas of a partition are spread over zones. Pure. */
public final class Zones {
  private Zones() {}

  /** How many of these brokers each zone has. */
  public static NavigableMap<String, Integer> of(
      MetadataImage image, Collection<Integer> brokerIds) {
    NavigableMap<String, Integer> counts = new TreeMap<>();
    brokerIds.stream()
        .distinct()
        .map(id -> image.brokers().get(id))
        .filter(Objects::nonNull)
        .forEach(broker -> counts.merge(broker.zone(), 1, Integer::sum));
    return counts;
  }

  /** The zone with more than half of these replicas; null if there is none. */
  public static @Nullable String withMajority(MetadataImage image, List<Integer> replicas) {
    return of(image, replicas).entrySet().stream()
        .filter(zone -> zone.getValue() * 2 > replicas.size())
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(null);
  }

  /**
   * Whether a move gives up a zone that it has enough replicas for, or gathers a majority in one.
   */
  public static boolean isWorse(MetadataImage image, List<Integer> before, List<Integer> after) {
    return of(image, after).size() < Math.min(of(image, before).size(), after.size())
        || (after.size() == before.size()
            && withMajority(image, before) == null
            && withMajority(image, after) != null);
  }

  /**
   * The brokers that a partition should wait for, because this placement is worse than its present
   * one and they would improve it. They may be down or drained, but they stay in the cluster.
   *
   * @param leavers brokers that give all their replicas away
   */
  public static List<Integer> awaited(
      MetadataImage image, PartitionImage partition, List<Integer> after, Set<Integer> leavers) {
    if (!isWorse(image, partition.replicas(), after)
        && !isWorse(image, PartitionImage.brokersOf(partition.present()), after)) {
      return List.of();
    }

    Map<String, Integer> counts = of(image, after);
    int fullest = Collections.max(counts.values());
    return image.brokers().values().stream()
        .filter(broker ->
            counts.getOrDefault(broker.zone(), 0) + 1 < fullest && !broker.isDecommissioning())
        .map(BrokerImage::brokerId)
        .filter(id -> !after.contains(id) && !leavers.contains(id))
        .toList();
  }
}
