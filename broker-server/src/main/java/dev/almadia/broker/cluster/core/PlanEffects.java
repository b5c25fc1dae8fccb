// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.placement.LeaderSpread;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.v1.BrokerChange;
import dev.almadia.v1.BrokerShare;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;

/** Computes what each broker holds before and after a plan. Stateless. */
public final class PlanEffects {
  private PlanEffects() {}

  /**
   * The changes by broker id; empty if the plan changes nothing.
   *
   * @param image the metadata that the plan was made from
   * @param sizes bytes by Raft group
   */
  public static List<BrokerChange> of(MetadataImage image, AdminPlan plan, Map<Long, Long> sizes) {
    Set<Integer> active = new TreeSet<>(ReplicaPlacement.activeBrokers(image));
    Map<Long, Integer> leadersBefore = LeaderSpread.successors(image, active);
    active.remove(plan.command().getSetBrokerState().getBrokerId());
    Map<Long, Integer> leadersAfter = LeaderSpread.successors(image, active);
    Map<Long, List<Integer>> moved = new HashMap<>();
    plan.moves().forEach(move -> moved.put(move.raftGroupId(), move.after()));
    Map<Integer, BrokerChange.Builder> brokers = new TreeMap<>();
    IntFunction<BrokerChange.Builder> broker =
        id -> brokers.computeIfAbsent(id, _ -> BrokerChange.newBuilder().setBrokerId(id));
    image
        .brokers()
        .keySet()
        .forEach(id -> brokers.put(id, BrokerChange.newBuilder().setBrokerId(id)));
    image
        .partitionsByRaftGroup()
        .forEach((raftGroup, placed) -> {
          List<Integer> before = placed.partition().replicas();
          List<Integer> after = moved.getOrDefault(raftGroup, before);
          int leader = leadersBefore.getOrDefault(raftGroup, before.get(0));
          int next =
              moved.containsKey(raftGroup)
                  ? after.get(0)
                  : leadersAfter.getOrDefault(raftGroup, after.get(0));
          long bytes = sizes.getOrDefault(raftGroup, 0L);
          before.forEach(id -> add(broker.apply(id).getBeforeBuilder(), id == leader, bytes));
          after.forEach(id -> add(broker.apply(id).getAfterBuilder(), id == next, bytes));
        });
    List<BrokerChange> all = brokers.values().stream().map(BrokerChange.Builder::build).toList();
    boolean isSame =
        moved.isEmpty() && all.stream().allMatch(one -> one.getBefore().equals(one.getAfter()));
    return isSame ? List.of() : all;
  }

  private static void add(BrokerShare.Builder share, boolean leads, long bytes) {
    share
        .setReplicas(share.getReplicas() + 1)
        .setLeaders(share.getLeaders() + (leads ? 1 : 0))
        .setBytes(share.getBytes() + bytes);
  }
}
