// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.placement;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.placement.DraftPlacement.Partition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Spreads leaders over the existing replicas, which copies nothing. The leaders of each topic come
 * first, and then those of all topics together.
 */
public final class LeaderSpread {
  private final DraftPlacement draft;
  private final BrokerLoads loads;

  private LeaderSpread(DraftPlacement draft) {
    this.draft = draft;
    this.loads = draft.loads;
  }

  /**
   * Chooses a leader for each partition whose preferred leader cannot lead. Equal images give equal
   * choices, so a leaving broker and the controller agree.
   *
   * @param usable brokers that can lead
   * @return broker ids by Raft group; nothing for a partition without a usable replica
   */
  public static Map<Long, Integer> successors(MetadataImage image, Collection<Integer> usable) {
    DraftPlacement draft = new DraftPlacement(image, usable, Map.of());
    List<Partition> orphans = new ArrayList<>();
    for (Partition one : draft.partitions) {
      Integer first = one.replicas.stream().filter(draft::isUsable).findFirst().orElse(null);
      if (first != null && !first.equals(one.replicas.get(0))) {
        draft.lead(one, first);
        orphans.add(one);
      }
    }
    spread(draft, orphans);
    Map<Long, Integer> successors = new HashMap<>();
    orphans.forEach(one -> successors.put(one.raftGroupId, one.replicas.get(0)));
    return successors;
  }

  /** Changes the leaders of these partitions until no change helps. */
  static void spread(DraftPlacement draft, List<Partition> partitions) {
    LeaderSpread spread = new LeaderSpread(draft);
    do {
      for (List<Partition> topic : DraftPlacement.byTopic(partitions)) {
        spread.evenOut(topic, topic.get(0).load.topic());
      }
    } while (spread.evenOut(partitions, draft.loads.all));
  }

  /** Returns whether anything changed. */
  private boolean evenOut(List<Partition> partitions, BrokerLoads.Counts counts) {
    List<Set<Partition>> led = new ArrayList<>();
    Arrays.stream(loads.ids).forEach(id -> led.add(new LinkedHashSet<>()));
    partitions.stream()
        .filter(one -> draft.isUsable(one.replicas.get(0)))
        .forEach(one -> led.get(loads.indexOf(one.replicas.get(0))).add(one));
    boolean changed = false;
    while (draft.brokers(Comparator.comparingInt(broker -> -counts.leads[broker])).stream()
        .anyMatch(from -> pass(from, led, counts))) {
      changed = true;
    }
    return changed;
  }

  /**
   * Finds the shortest chain of brokers, each leading a partition that the next one follows, from
   * this one to one that leads at least two fewer, and passes one leadership along it.
   */
  private boolean pass(int from, List<Set<Partition>> led, BrokerLoads.Counts counts) {
    int fewest =
        counts.leads[draft.brokers(Comparator.comparingInt(broker -> counts.leads[broker])).get(0)];
    Map<Integer, Partition> through = new HashMap<>();
    ArrayDeque<Integer> open = new ArrayDeque<>(List.of(from));
    while (!open.isEmpty() && counts.leads[from] - fewest >= 2) {
      int at = open.remove();
      for (Partition one : led.get(at)) {
        for (int follower : one.replicas) {
          int next = loads.indexOf(follower);
          if (!draft.isUsable(follower)
              || next == from
              || through.containsKey(next)
              || (counts == loads.all && harmsTopic(one, at, next))) {
            continue;
          }
          through.put(next, one);
          open.add(next);
          if (counts.leads[from] - counts.leads[next] >= 2) {
            passTo(next, through, led);
            return true;
          }
        }
      }
    }
    return false;
  }

  private static boolean harmsTopic(Partition partition, int from, int to) {
    return partition.load.topic().leads[from] <= partition.load.topic().leads[to];
  }

  private void passTo(int last, Map<Integer, Partition> through, List<Set<Partition>> led) {
    int to = last;
    for (Partition one = through.get(to); one != null; one = through.get(to)) {
      int from = loads.indexOf(one.replicas.get(0));
      led.get(from).remove(one);
      led.get(to).add(one);
      draft.lead(one, loads.ids[to]);
      to = from;
    }
  }
}
