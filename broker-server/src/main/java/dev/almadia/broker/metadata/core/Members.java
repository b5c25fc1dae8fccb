// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.raft.core.config.ReplicaId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The target and leaving replicas of a Raft group. A replica id is a broker id and a life, which
 * counts that broker's replicas in the Raft group. A life is never reused. A broker that lost or
 * destroyed its replica returns as a new member, so it never vouches for entries that it no longer
 * has.
 *
 * @param target replica ids that the Raft group should have, in order of leader preference
 * @param leaving replica ids that may still exist; destroyed once the Raft group has removed them
 * @param lives by broker: all lower lives have ended, whether or not they are in leaving
 * @param returned replica ids that came back with their disk; they are alive despite {@code lives}
 */
record Members(
    List<Integer> target,
    List<Integer> leaving,
    NavigableMap<Integer, Integer> lives,
    List<Integer> returned) {
  /** Members of a new Raft group: each broker's first life. */
  static Members first(List<Integer> brokerIds) {
    return new Members(
        List.copyOf(brokerIds), List.of(), Collections.emptyNavigableMap(), List.of());
  }

  /** Whether one of these brokers, if it needs a new life, has none left. */
  boolean hasNoLifeLeft(List<Integer> brokerIds) {
    return brokerIds.stream().anyMatch(id -> nextLife(id) > ReplicaId.LIFE_MAX);
  }

  /**
   * Sets the target to these brokers. A broker keeps its current replica. It takes back a leaving
   * one, which has lost nothing. Other brokers get a new life.
   */
  Members retarget(List<Integer> brokerIds) {
    List<Integer> wanted = new ArrayList<>(brokerIds.size());
    for (int brokerId : brokerIds) {
      Integer kept = replicaOn(brokerId);
      wanted.add(kept != null ? kept : ReplicaId.of(brokerId, nextLife(brokerId)));
    }
    Set<Integer> gone = new LinkedHashSet<>(leaving);
    gone.addAll(target);
    wanted.forEach(gone::remove);
    return new Members(wanted, List.copyOf(gone), lives, returned);
  }

  /** Replaces the broker's replica with a new life, after its disk was lost. */
  Members lose(int brokerId) {
    if (target.stream().noneMatch(id -> ReplicaId.broker(id) == brokerId)
        && leaving.stream().noneMatch(id -> ReplicaId.broker(id) == brokerId)) {
      return this;
    }
    int life = nextLife(brokerId);
    List<Integer> wanted = new ArrayList<>(target.size());
    List<Integer> gone = new ArrayList<>(leaving);
    for (int replica : target) {
      if (ReplicaId.broker(replica) == brokerId) {
        gone.add(replica);
        wanted.add(ReplicaId.of(brokerId, life));
      } else {
        wanted.add(replica);
      }
    }
    NavigableMap<Integer, Integer> over = new TreeMap<>(lives);
    over.put(brokerId, life);
    return new Members(wanted, gone, over, returnedBesides(brokerId));
  }

  /**
   * Makes a replica its broker's current one again, after {@link #lose}. The replica has come back
   * with its disk, and has forgotten nothing. The life that it replaces never ran, but is not used
   * again.
   */
  Members takeBack(int replica) {
    int brokerId = ReplicaId.broker(replica);
    List<Integer> wanted =
        target.stream().map(id -> ReplicaId.broker(id) == brokerId ? replica : id).toList();
    NavigableMap<Integer, Integer> over = new TreeMap<>(lives);
    over.put(brokerId, nextLife(brokerId));
    List<Integer> back = new ArrayList<>(returnedBesides(brokerId));
    back.add(replica);
    return new Members(
        wanted, leaving.stream().filter(id -> !wanted.contains(id)).toList(), over, back);
  }

  private List<Integer> returnedBesides(int brokerId) {
    return returned.stream().filter(id -> ReplicaId.broker(id) != brokerId).toList();
  }

  /** Removes the broker and ends its lives. It can return only as a new member. */
  Members forget(int brokerId) {
    NavigableMap<Integer, Integer> over = new TreeMap<>(lives);
    over.put(brokerId, nextLife(brokerId));
    List<Integer> wanted = new ArrayList<>(target);
    List<Integer> gone = new ArrayList<>(leaving);
    for (int replica : target) {
      if (ReplicaId.broker(replica) == brokerId) {
        wanted.remove(Integer.valueOf(replica));
        gone.add(replica);
      }
    }
    return new Members(wanted, gone, over, returnedBesides(brokerId));
  }

  /** Makes sure that this replica's life is not given again. */
  Members skip(int replica) {
    int brokerId = ReplicaId.broker(replica);
    if (ReplicaId.life(replica) < nextLife(brokerId)) {
      return this;
    }
    NavigableMap<Integer, Integer> over = new TreeMap<>(lives);
    over.put(brokerId, ReplicaId.life(replica) + 1);
    return new Members(target, leaving, over, returned);
  }

  /** Ends all lives, and gives each of these brokers a new one. */
  Members restart(List<Integer> brokerIds) {
    Members ended = this;
    for (int replica : target) {
      ended = ended.forget(ReplicaId.broker(replica));
    }
    return ended.settle().retarget(brokerIds);
  }

  /** Drops the leaving replicas, after the Raft group has removed them. */
  Members settle() {
    NavigableMap<Integer, Integer> over = new TreeMap<>(lives);
    for (int replica : leaving) {
      over.merge(ReplicaId.broker(replica), ReplicaId.life(replica) + 1, Math::max);
    }
    return new Members(
        target, List.of(), over, returned.stream().filter(target::contains).toList());
  }

  /** The replica on this broker that is alive, null if there is none. */
  @Nullable Integer replicaOn(int brokerId) {
    for (int replica : target) {
      if (ReplicaId.broker(replica) == brokerId) {
        return replica;
      }
    }
    Integer newest = null;
    for (int replica : leaving) {
      if (ReplicaId.broker(replica) == brokerId
          && (ReplicaId.life(replica) >= lives.getOrDefault(brokerId, 0)
              || returned.contains(replica))
          && (newest == null || replica > newest)) {
        newest = replica;
      }
    }
    return newest;
  }

  private int nextLife(int brokerId) {
    int next = lives.getOrDefault(brokerId, 0);
    for (int replica : target) {
      if (ReplicaId.broker(replica) == brokerId) {
        next = Math.max(next, ReplicaId.life(replica) + 1);
      }
    }
    for (int replica : leaving) {
      if (ReplicaId.broker(replica) == brokerId) {
        next = Math.max(next, ReplicaId.life(replica) + 1);
      }
    }
    return next;
  }
}
