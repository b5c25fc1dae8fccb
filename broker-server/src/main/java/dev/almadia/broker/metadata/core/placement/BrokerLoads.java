// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.placement;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Counts each broker's replicas, preferred leaderships and bytes during planning. Brokers are
 * indexed by their position in {@link #ids}.
 */
final class BrokerLoads {
  final int[] ids;
  final int[] zones;
  final int zoneCount;
  final Counts all;
  final long[] bytes;
  final int[][] follows;
  private final Map<Long, Counts> topics = new HashMap<>();
  private final Map<Long, Long> sizes;

  /** Replicas and preferred leaderships by broker, of one topic or of all. */
  static final class Counts {
    final int[] holds;
    final int[] leads;

    Counts(int brokers) {
      holds = new int[brokers];
      leads = new int[brokers];
    }
  }

  /** A partition adds this load to each broker that has one of its replicas. */
  record Load(Counts topic, long bytes) {}

  /** Loads of all brokers of the image by their targets; {@code sizes} has bytes by Raft group. */
  BrokerLoads(MetadataImage image, Map<Long, Long> sizes) {
    this.sizes = sizes;
    ids = image.brokers().keySet().stream().mapToInt(Integer::intValue).toArray();
    zones = new int[ids.length];
    List<String> names = new ArrayList<>();
    for (BrokerImage broker : image.brokers().values()) {
      names.add(broker.zone());
    }
    List<String> distinct = List.copyOf(new TreeSet<>(names));
    for (int broker = 0; broker < ids.length; broker++) {
      zones[broker] = distinct.indexOf(names.get(broker));
    }
    zoneCount = distinct.size();
    all = new Counts(ids.length);
    bytes = new long[ids.length];
    follows = new int[ids.length][ids.length];
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      count(loadOf(placed), placed.partition().replicas(), 1);
    }
  }

  Load loadOf(PartitionOfTopic placed) {
    return new Load(
        topics.computeIfAbsent(placed.topic().topicId(), id -> new Counts(ids.length)),
        sizes.getOrDefault(placed.partition().raftGroupId(), 0L));
  }

  /** Place of a broker, below 0 if it is not known. */
  int indexOf(int brokerId) {
    return Arrays.binarySearch(ids, brokerId);
  }

  boolean[] marked(Collection<Integer> brokerIds) {
    boolean[] marks = new boolean[ids.length];
    for (int broker = 0; broker < ids.length; broker++) {
      marks[broker] = brokerIds.contains(ids[broker]);
    }
    return marks;
  }

  /**
   * Counts a placed partition; brokers that are not known are passed over.
   *
   * @param sign 1 to add it, -1 to take it away
   */
  void count(Load load, List<Integer> replicas, int sign) {
    int leader = replicas.isEmpty() ? -1 : indexOf(replicas.get(0));
    for (int i = 0; i < replicas.size(); i++) {
      int broker = indexOf(replicas.get(i));
      if (broker < 0) {
        continue;
      }
      all.holds[broker] += sign;
      load.topic().holds[broker] += sign;
      bytes[broker] += sign * load.bytes();
      if (i == 0) {
        all.leads[broker] += sign;
        load.topic().leads[broker] += sign;
      } else if (leader >= 0) {
        follows[leader][broker] += sign;
      }
    }
  }

  /** How many of these brokers are in each zone. */
  int[] perZone(List<Integer> brokerIds) {
    int[] counts = new int[zoneCount];
    for (int id : brokerIds) {
      int broker = indexOf(id);
      if (broker >= 0) {
        counts[zones[broker]]++;
      }
    }
    return counts;
  }

  /** How badly these brokers are spread over zones: lower is better, equal is as good. */
  int zoneCost(List<Integer> brokerIds) {
    int cost = 0;
    for (int count : perZone(brokerIds)) {
      cost += count * count;
    }
    return cost;
  }
}
