// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.placement;

import com.google.common.collect.Lists;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.raft.core.config.ReplicaId;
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
  private final MetadataImage image;

  /** By id: the topics that the plan has asked for. A new topic's plan asks for none. */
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

    private void add(int broker, boolean isLeader, int sign) {
      holds[broker] += sign;
      leads[broker] += isLeader ? sign : 0;
    }
  }

  /** A partition adds this load to each broker that has one of its replicas. */
  record Load(Counts topic, long bytes) {}

  /** Loads of all brokers of the image by their targets; {@code sizes} has bytes by Raft group. */
  BrokerLoads(MetadataImage image, Map<Long, Long> sizes) {
    this.image = image;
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
      PartitionImage partition = placed.partition();
      countInAll(sizeOf(partition), Lists.transform(partition.target(), ReplicaId::broker), 1);
    }
  }

  Load loadOf(PartitionOfTopic placed) {
    return new Load(
        topics.computeIfAbsent(placed.topic().topicId(), _ -> countsOf(placed.topic())),
        sizeOf(placed.partition()));
  }

  private long sizeOf(PartitionImage partition) {
    return sizes.isEmpty() ? 0 : sizes.getOrDefault(partition.raftGroupId(), 0L);
  }

  private Counts countsOf(TopicImage topic) {
    Counts counts = new Counts(ids.length);
    image.newest(topic).partitions().forEach(one -> countInTopic(counts, one.replicas(), 1));
    return counts;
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
    countInTopic(load.topic(), replicas, sign);
    countInAll(load.bytes(), replicas, sign);
  }

  private void countInTopic(Counts topic, List<Integer> replicas, int sign) {
    for (int i = 0; i < replicas.size(); i++) {
      int broker = indexOf(replicas.get(i));
      if (broker >= 0) {
        topic.add(broker, i == 0, sign);
      }
    }
  }

  private void countInAll(long size, List<Integer> replicas, int sign) {
    int leader = replicas.isEmpty() ? -1 : indexOf(replicas.get(0));
    for (int i = 0; i < replicas.size(); i++) {
      int broker = i == 0 ? leader : indexOf(replicas.get(i));
      if (broker < 0) {
        continue;
      }
      all.add(broker, i == 0, sign);
      bytes[broker] += sign * size;
      if (i > 0 && leader >= 0) {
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
