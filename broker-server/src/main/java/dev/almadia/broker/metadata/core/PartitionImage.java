// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.raft.core.config.ReplicaId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A partition in the metadata. Members are replica ids ({@link ReplicaId}), so a removed or lost
 * replica is never confused with its successor on the same broker.
 *
 * @param partition number, from 0
 * @param raftGroupId its Raft group, from {@link MetadataImage#FIRST_PARTITION_RAFT_GROUP}; a
 *     restore in place gives it another
 * @param target replica ids that the Raft group should have; the first is the preferred leader
 * @param leaving replica ids that may still exist; destroyed once the Raft group has removed them
 * @param lives by broker: all lower lives have ended; brokers in their first life are missing
 * @param createdWith the original broker ids; their first lives are the first configuration, which
 *     no log entry contains
 * @param targetRevision metadata index at which the target was set; a leader's report must match
 *     it. Reordering the replicas does not change it
 * @param isSettled whether the leader has reported exactly the target members
 */
public record PartitionImage(
    int partition,
    long raftGroupId,
    List<Integer> target,
    List<Integer> leaving,
    NavigableMap<Integer, Integer> lives,
    List<Integer> createdWith,
    long targetRevision,
    boolean isSettled) {
  public PartitionImage {
    target = List.copyOf(target);
    leaving = List.copyOf(leaving);
    createdWith = List.copyOf(createdWith);
    lives =
        lives.isEmpty()
            ? Collections.emptyNavigableMap()
            : Collections.unmodifiableNavigableMap(new TreeMap<>(lives));
  }

  /** A new partition with the first lives of these brokers. */
  static PartitionImage created(
      int partition, long raftGroupId, List<Integer> brokerIds, long index) {
    return new PartitionImage(
        partition,
        raftGroupId,
        brokerIds,
        List.of(),
        Collections.emptyNavigableMap(),
        brokerIds,
        index,
        true);
  }

  /** Broker ids of the target, in its order. */
  public List<Integer> replicas() {
    return brokersOf(target);
  }

  /** Replica ids that exist or should: target, then leaving. */
  public List<Integer> present() {
    List<Integer> all = new ArrayList<>(target);
    all.addAll(leaving);
    return all;
  }

  /**
   * The replica that this broker should run; 0 for none. That is its target replica, or else its
   * newest leaving replica that is not lost, whose vote may still be needed.
   */
  public int replicaOn(int brokerId) {
    for (int replica : target) {
      if (ReplicaId.broker(replica) == brokerId) {
        return replica;
      }
    }
    int newest = 0;
    for (int replica : leaving) {
      if (ReplicaId.broker(replica) == brokerId
          && ReplicaId.life(replica) >= lives.getOrDefault(brokerId, 0)) {
        newest = Math.max(newest, replica);
      }
    }
    return newest;
  }

  /** Whether a replica is or should be on this broker. */
  public boolean touches(int brokerId) {
    return contains(target, brokerId) || contains(leaving, brokerId);
  }

  /** Whether a replica should be on this broker. */
  public boolean wants(int brokerId) {
    return contains(target, brokerId);
  }

  /** Broker that is meant to lead. */
  public int preferredLeader() {
    return ReplicaId.broker(target.get(0));
  }

  Members members() {
    return new Members(target, leaving, lives);
  }

  /** With other members; the target counts as set at this index if it changed. */
  PartitionImage with(Members members, long index) {
    boolean isSame = new TreeSet<>(members.target()).equals(new TreeSet<>(target));
    return new PartitionImage(
        partition,
        raftGroupId,
        members.target(),
        members.leaving(),
        members.lives(),
        createdWith,
        isSame ? targetRevision : index,
        isSame && isSettled);
  }

  /** A settled copy, without leaving replicas. */
  PartitionImage settled() {
    Members members = members().settle();
    return new PartitionImage(
        partition,
        raftGroupId,
        target,
        members.leaving(),
        members.lives(),
        createdWith,
        targetRevision,
        true);
  }

  /** Broker ids of replica ids, in their order. */
  public static List<Integer> brokersOf(List<Integer> replicaIds) {
    List<Integer> brokerIds = new ArrayList<>(replicaIds.size());
    replicaIds.forEach(replica -> brokerIds.add(ReplicaId.broker(replica)));
    return Collections.unmodifiableList(brokerIds);
  }

  private static boolean contains(List<Integer> replicaIds, int brokerId) {
    for (int replica : replicaIds) {
      if (ReplicaId.broker(replica) == brokerId) {
        return true;
      }
    }
    return false;
  }
}
