// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.placement;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.internal.v1.Assignment;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Places replicas on brokers. A partition is spread evenly over all zones. Each broker holds and
 * leads about the same number of partitions of each topic, and then of all topics. The followers of
 * one leader are on many brokers, so its load spreads when it fails. Equal images give equal
 * placements.
 *
 * <p>The algorithm is greedy. The next leader is the broker with the fewest preferred leaderships,
 * then the fewest replicas. Each follower comes from the zone with the fewest replicas of the
 * partition. Ties go to the broker with the fewest replicas, then to the one that follows this
 * leader least. Counts of the partition's own topic come before those of all topics, and a large
 * partition prefers the broker with the fewest bytes.
 */
public final class ReplicaPlacement {
  /** From this size on, a partition's bytes matter more than the number of replicas. */
  private static final long LARGE_BYTES = 256 << 10;

  private final BrokerLoads loads;
  private final boolean[] usable;
  private final boolean[] preferred;

  /** The partition that is being placed. */
  private BrokerLoads.Load load;

  /**
   * Begins a plan; what it places counts for what it places next.
   *
   * @param usable brokers that may be given replicas
   * @param sizes bytes by Raft group, as far as known
   */
  public ReplicaPlacement(MetadataImage image, Collection<Integer> usable, Map<Long, Long> sizes) {
    this(new BrokerLoads(image, sizes), usable, usable);
  }

  private ReplicaPlacement(
      BrokerLoads loads, Collection<Integer> usable, Collection<Integer> preferred) {
    this.loads = loads;
    load = new BrokerLoads.Load(new BrokerLoads.Counts(loads.ids.length), 0);
    this.usable = loads.marked(usable);
    this.preferred = loads.marked(preferred);
  }

  /**
   * Replicas for new partitions, one assignment each; the first broker of it should lead. Brokers
   * that cannot be reached get replicas only if there are too few others, and then the last ones.
   *
   * @param replicationFactor at most the number of active brokers in the image, at least 1
   * @param reachable brokers that can be reached
   */
  public static List<Assignment> place(
      MetadataImage image, int partitions, int replicationFactor, Collection<Integer> reachable) {
    Set<Integer> active = activeBrokers(image);
    if (replicationFactor < 1 || replicationFactor > active.size()) {
      throw new IllegalArgumentException(
          replicationFactor + " replicas on " + active.size() + " brokers");
    }
    ReplicaPlacement placement =
        new ReplicaPlacement(new BrokerLoads(image, Map.of()), active, reachable);
    List<List<Integer>> placed = new ArrayList<>(partitions);
    for (int i = 0; i < partitions; i++) {
      placed.add(placement.next(replicationFactor));
    }
    placed.forEach(placement::evenOut);
    return placed.stream()
        .map(ids -> Assignment.newBuilder().addAllBrokerIds(ids).build())
        .toList();
  }

  /**
   * Moves followers to emptier brokers of their zone. The greedy choice can leave a gap of two
   * replicas, because a leader is chosen by its leaderships.
   */
  private void evenOut(List<Integer> replicas) {
    for (int place = 1; place < replicas.size(); place++) {
      int from = loads.indexOf(replicas.get(place));
      for (int to = 0; to < loads.ids.length; to++) {
        if (usable[to]
            && preferred[to]
            && loads.zones[to] == loads.zones[from]
            && isMoreEven(from, to)
            && !replicas.contains(loads.ids[to])) {
          loads.count(load, replicas, -1);
          replicas.set(place, loads.ids[to]);
          loads.count(load, replicas, 1);
          from = to;
        }
      }
    }
  }

  private boolean isMoreEven(int from, int to) {
    int inTopic = load.topic().holds[from] - load.topic().holds[to];
    return inTopic > 1 || (inTopic == 1 && loads.all.holds[from] - loads.all.holds[to] > 1);
  }

  /** Brokers that may be given replicas. */
  public static Set<Integer> activeBrokers(MetadataImage image) {
    Set<Integer> active = new TreeSet<>();
    for (BrokerImage broker : image.brokers().values()) {
      if (broker.isActive()) {
        active.add(broker.brokerId());
      }
    }
    return active;
  }

  private List<Integer> next(int replicationFactor) {
    List<Integer> chosen = new ArrayList<>(replicationFactor);
    chosen.add(loads.ids[leastLeading()]);
    while (chosen.size() < replicationFactor) {
      chosen.add(loads.ids[bestFollower(chosen, List.of())]);
    }
    loads.count(load, chosen, 1);
    return chosen;
  }

  /**
   * Another place for a partition, with as few new replicas as can be; counted from now on.
   *
   * @param replicationFactor how many replicas it is to have
   * @param mustLeave brokers that it must not stay on, nor come to
   * @return null if there are too few brokers for it; then nothing is counted
   */
  public @Nullable List<Integer> refit(
      PartitionOfTopic placed, int replicationFactor, Collection<Integer> mustLeave) {
    load = loads.loadOf(placed);
    List<Integer> present = placed.partition().replicas();
    List<Integer> fitted = new ArrayList<>(present);
    fitted.removeAll(mustLeave);
    loads.count(load, present, -1);
    while (fitted.size() > replicationFactor) {
      fitted.remove(Integer.valueOf(loads.ids[worst(fitted)]));
    }
    while (fitted.size() < replicationFactor) {
      int broker = bestFollower(fitted, mustLeave);
      if (broker < 0) {
        loads.count(load, present, 1);
        return null;
      }
      fitted.add(loads.ids[broker]);
    }
    if (!fitted.isEmpty() && !fitted.get(0).equals(present.get(0))) {
      lead(fitted, present);
    }
    loads.count(load, fitted, 1);
    return fitted;
  }

  /** Puts the broker with the fewest leaderships first, preferring one that already has the log. */
  private void lead(List<Integer> fitted, List<Integer> present) {
    Integer best = null;
    for (Integer id : fitted) {
      if (best == null || isBetterLeader(id, best, present)) {
        best = id;
      }
    }
    fitted.remove(/* element */ best);
    fitted.add(0, best);
  }

  private boolean isBetterLeader(int id, int best, List<Integer> present) {
    boolean holds = present.contains(id);
    if (holds != present.contains(best)) {
      return holds;
    }
    int one = loads.indexOf(id);
    int other = loads.indexOf(best);
    return one >= 0 && (other < 0 || compareLeads(one, other) < 0);
  }

  private int leastLeading() {
    int best = -1;
    for (int broker = 0; broker < loads.ids.length; broker++) {
      if (usable[broker] && (best < 0 || leadsLess(broker, best))) {
        best = broker;
      }
    }
    return best;
  }

  private boolean leadsLess(int broker, int best) {
    if (preferred[broker] != preferred[best]) {
      return preferred[broker];
    }
    int leads = compareLeads(broker, best);
    return leads < 0 || (leads == 0 && compareHolds(broker, best) < 0);
  }

  private int compareLeads(int one, int other) {
    int inTopic = load.topic().leads[one] - load.topic().leads[other];
    return inTopic != 0 ? inTopic : loads.all.leads[one] - loads.all.leads[other];
  }

  private int compareHolds(int one, int other) {
    int inTopic = load.topic().holds[one] - load.topic().holds[other];
    if (inTopic != 0) {
      return inTopic;
    }
    int bytes = load.bytes() < LARGE_BYTES ? 0 : Long.compare(loads.bytes[one], loads.bytes[other]);
    return bytes != 0 ? bytes : loads.all.holds[one] - loads.all.holds[other];
  }

  /** Looks at the brokers after the leader first, so that ties do not all go to the lowest id. */
  private int bestFollower(List<Integer> chosen, Collection<Integer> avoided) {
    int count = loads.ids.length;
    int leader = chosen.isEmpty() ? -1 : loads.indexOf(chosen.get(0));
    int[] perZone = loads.perZone(chosen);
    int best = -1;
    for (int step = 1; step <= count; step++) {
      int broker = Math.floorMod(leader + step, count);
      if (usable[broker]
          && !chosen.contains(loads.ids[broker])
          && !avoided.contains(loads.ids[broker])
          && (best < 0 || isBetterFollower(leader, broker, best, perZone))) {
        best = broker;
      }
    }
    return best;
  }

  private boolean isBetterFollower(int leader, int broker, int best, int[] perZone) {
    if (preferred[broker] != preferred[best]) {
      return preferred[broker];
    }
    int zone = perZone[loads.zones[broker]] - perZone[loads.zones[best]];
    if (zone != 0) {
      return zone < 0;
    }
    int holds = compareHolds(broker, best);
    if (holds != 0) {
      return holds < 0;
    }
    return leader >= 0 && loads.follows[leader][broker] < loads.follows[leader][best];
  }

  /**
   * The replica to remove: in the fullest zone, on the fullest broker; the preferred leader last.
   */
  private int worst(List<Integer> fitted) {
    int[] perZone = loads.perZone(fitted);
    int worst = -1;
    for (int i = fitted.size() - 1; i >= 0; i--) {
      int broker = loads.indexOf(fitted.get(i));
      if (worst < 0 || isWorse(broker, worst, i == 0, perZone)) {
        worst = broker;
      }
    }
    return worst;
  }

  private boolean isWorse(int broker, int worst, boolean isFirst, int[] perZone) {
    int zone = perZone[loads.zones[broker]] - perZone[loads.zones[worst]];
    if (zone != 0) {
      return zone > 0;
    }
    return !isFirst && compareHolds(broker, worst) > 0;
  }
}
