// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.placement;

import dev.almadia.broker.metadata.core.MetadataImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The replicas of all partitions while a plan changes them. Brokers are indexed as in the loads.
 */
final class DraftPlacement {
  /** One partition. The first of its replicas is the preferred leader. */
  static final class Partition {
    final long raftGroupId;
    final BrokerLoads.Load load;
    final List<Integer> before;
    List<Integer> replicas;

    private Partition(long raftGroupId, BrokerLoads.Load load, List<Integer> replicas) {
      this.raftGroupId = raftGroupId;
      this.load = load;
      this.before = replicas;
      this.replicas = replicas;
    }
  }

  final BrokerLoads loads;

  /** Brokers that take part; what others hold stays. */
  final boolean[] usable;

  final List<Partition> partitions = new ArrayList<>();

  DraftPlacement(MetadataImage image, Collection<Integer> usable, Map<Long, Long> sizes) {
    loads = new BrokerLoads(image, sizes);
    this.usable = loads.marked(usable);
    image
        .partitionsByRaftGroup()
        .forEach((raftGroup, one) ->
            partitions.add(
                new Partition(raftGroup, loads.loadOf(one), one.partition().replicas())));
  }

  static Collection<List<Partition>> byTopic(List<Partition> partitions) {
    Map<BrokerLoads.Counts, List<Partition>> topics = new LinkedHashMap<>();
    partitions.forEach(
        one -> topics.computeIfAbsent(one.load.topic(), topic -> new ArrayList<>()).add(one));
    return topics.values();
  }

  boolean isUsable(int brokerId) {
    int broker = loads.indexOf(brokerId);
    return broker >= 0 && usable[broker];
  }

  /** The usable brokers, sorted. */
  List<Integer> brokers(Comparator<Integer> order) {
    return IntStream.range(0, usable.length)
        .filter(broker -> usable[broker])
        .boxed()
        .sorted(order)
        .toList();
  }

  void put(Partition partition, List<Integer> replicas) {
    loads.count(partition.load, partition.replicas, -1);
    loads.count(partition.load, replicas, 1);
    partition.replicas = replicas;
  }

  void lead(Partition partition, Integer brokerId) {
    List<Integer> changed = new ArrayList<>(partition.replicas);
    changed.remove(/* element */ brokerId);
    changed.add(0, brokerId);
    put(partition, changed);
  }
}
