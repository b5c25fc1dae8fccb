// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.placement;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.broker.metadata.core.placement.DraftPlacement.Partition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Plans a rebalance. Its aims, in this order, are even zones for each partition, even replicas for
 * each topic, even replicas over all topics, and even bytes. It moves one replica at a time, or
 * swaps two, and never gives up an earlier aim for a later one. Then it spreads the leaders.
 */
public final class RebalancePlan {
  /** Replicas that are compared for one move; bounds the time for a large cluster. */
  private static final int CANDIDATES_MAX = 64;

  /** A swap must close this part of a broker's mean bytes, or it is not worth two copies. */
  private static final int SWAP_PARTS = 10;

  private static final long SWAP_BYTES_MIN = 1 << 20;

  private final DraftPlacement draft;
  private final BrokerLoads loads;
  private final int movesMax;
  private int steps;

  /** Pairs of brokers that found no replica to move in this series; a later series tries again. */
  private final Set<List<Integer>> blocked = new HashSet<>();

  private RebalancePlan(DraftPlacement draft, int movesMax) {
    this.draft = draft;
    this.loads = draft.loads;
    this.movesMax = movesMax;
  }

  /**
   * The moves, by Raft group.
   *
   * @param usable brokers that take part; what others hold stays
   * @param sizes bytes by Raft group, as far as known
   * @param movesMax most replicas that change their broker
   */
  public static List<Move> of(
      MetadataImage image, Collection<Integer> usable, Map<Long, Long> sizes, int movesMax) {
    DraftPlacement draft = new DraftPlacement(image, usable, sizes);
    RebalancePlan plan = new RebalancePlan(draft, movesMax);
    List<Partition> sized =
        draft.partitions.stream()
            .filter(one -> sizes.containsKey(one.raftGroupId))
            .sorted(Comparator.comparingLong(one -> one.load.bytes()))
            .toList();
    draft.partitions.forEach(one -> plan.repeat(() -> plan.improveZones(one)));
    int stepsBefore;
    do {
      stepsBefore = plan.steps;
      for (List<Partition> topic : DraftPlacement.byTopic(draft.partitions)) {
        plan.repeat(() -> plan.moveOne(topic, topic.get(0).load.topic()));
      }
      plan.repeat(() -> plan.moveOne(draft.partitions, draft.loads.all));
      plan.repeat(() -> plan.swapOne(sized));
    } while (plan.steps > stepsBefore);
    LeaderSpread.spread(draft, draft.partitions);
    return draft.partitions.stream()
        .filter(one -> !one.before.equals(one.replicas))
        .limit(movesMax)
        .map(one -> new Move(one.raftGroupId, one.before, one.replicas))
        .toList();
  }

  private void repeat(BooleanSupplier step) {
    blocked.clear();
    while (steps < movesMax && step.getAsBoolean()) {
      steps++;
    }
  }

  /** Makes the one replacement that helps the zones of this partition most, if any does. */
  private boolean improveZones(Partition partition) {
    List<Integer> present = partition.replicas;
    List<Integer> best = present;
    int bestCost = loads.zoneCost(present);
    List<Integer> emptiestFirst = draft.brokers(byLoad(partition.load.topic()));
    for (int from :
        emptiestFirst.stream()
            .filter(broker -> holds(partition, broker))
            .sorted(byLoad(partition.load.topic()).reversed())
            .toList()) {
      for (int to : emptiestFirst) {
        List<Integer> changed = holds(partition, to) ? present : replaced(partition, from, to);
        if (loads.zoneCost(changed) < bestCost) {
          bestCost = loads.zoneCost(changed);
          best = changed;
        }
      }
    }
    draft.put(partition, best);
    return !best.equals(present);
  }

  private Comparator<Integer> byLoad(BrokerLoads.Counts counts) {
    return Comparator.<Integer>comparingInt(broker -> counts.holds[broker])
        .thenComparingInt(broker -> loads.all.holds[broker])
        .thenComparingLong(broker -> loads.bytes[broker]);
  }

  private boolean holds(Partition partition, int broker) {
    return partition.replicas.contains(loads.ids[broker]);
  }

  private List<Integer> replaced(Partition partition, int from, int to) {
    List<Integer> changed = new ArrayList<>(partition.replicas);
    changed.set(changed.indexOf(loads.ids[from]), loads.ids[to]);
    return changed;
  }

  /** Whether the replica can move, with zones that are as even as before. */
  private boolean canMove(Partition partition, int from, int to) {
    return holds(partition, from)
        && !holds(partition, to)
        && (loads.zones[from] == loads.zones[to]
            || loads.zoneCost(replaced(partition, from, to)) <= loads.zoneCost(partition.replicas));
  }

  private static boolean keepsTopicEven(Partition partition, int from, int to) {
    return partition.load.topic().holds[from] > partition.load.topic().holds[to];
  }

  /** Moves one of these replicas from the fullest broker to the emptiest that can take one. */
  private boolean moveOne(List<Partition> partitions, BrokerLoads.Counts counts) {
    List<Integer> order = draft.brokers(byLoad(counts));
    for (int i = order.size() - 1; i > 0; i--) {
      int from = order.get(i);
      for (int to : order) {
        if (counts.holds[from] - counts.holds[to] >= 2 && !blocked.contains(List.of(from, to))) {
          if (moveBetween(partitions, from, to)) {
            return true;
          }
          blocked.add(List.of(from, to));
        }
      }
    }
    return false;
  }

  /**
   * Prefers a replica that moves anyway, then one whose size brings the two brokers closest by the
   * time that their counts are even, then one that is not meant to lead.
   */
  private boolean moveBetween(List<Partition> partitions, int from, int to) {
    long idealBytes =
        Math.max(0, loads.bytes[from] - loads.bytes[to])
            / Math.max(2, loads.all.holds[from] - loads.all.holds[to]);
    Partition best =
        partitions.stream()
            .filter(one -> keepsTopicEven(one, from, to) && canMove(one, from, to))
            .limit(CANDIDATES_MAX)
            .min(
                Comparator.comparing((Partition one) -> one.before.contains(loads.ids[from]))
                    .thenComparingLong(one -> Math.abs(one.load.bytes() - idealBytes))
                    .thenComparing(one -> one.replicas.get(0) == loads.ids[from]))
            .orElse(null);
    if (best != null) {
      draft.put(best, replaced(best, from, to));
    }
    return best != null;
  }

  /** Swaps a large replica of a full broker for a small one of an empty broker. */
  private boolean swapOne(List<Partition> bySize) {
    List<Integer> order = draft.brokers(Comparator.comparingLong(broker -> loads.bytes[broker]));
    long meanBytes =
        order.stream().mapToLong(broker -> loads.bytes[broker]).sum() / Math.max(1, order.size());
    long gainMin = Math.max(SWAP_BYTES_MIN, meanBytes / SWAP_PARTS);
    for (int i = order.size() - 1; i > 0; i--) {
      int from = order.get(i);
      for (int to : order) {
        if (loads.bytes[from] - loads.bytes[to] >= gainMin
            && swapBetween(bySize, from, to, gainMin)) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean swapBetween(List<Partition> bySize, int from, int to, long gainMin) {
    long gap = loads.bytes[from] - loads.bytes[to];
    List<Partition> small = bySize.stream().filter(one -> canMove(one, to, from)).toList();
    List<Partition> large =
        bySize.stream()
            .filter(one -> one.load.bytes() >= gainMin / 2 && canMove(one, from, to))
            .toList();
    long bestGain = gainMin - 1;
    List<Partition> best = List.of();
    for (Partition out : large) {
      for (Partition in : small) {
        long gain = gap - Math.abs(gap - 2 * (out.load.bytes() - in.load.bytes()));
        boolean isEven =
            out.load.topic() == in.load.topic()
                || (keepsTopicEven(out, from, to) && keepsTopicEven(in, to, from));
        if (gain > bestGain && isEven) {
          bestGain = gain;
          best = List.of(out, in);
        }
      }
    }
    if (!best.isEmpty()) {
      draft.put(best.get(0), replaced(best.get(0), from, to));
      draft.put(best.get(1), replaced(best.get(1), to, from));
    }
    return !best.isEmpty();
  }
}
