// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.server.RunningBroker;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a converged cluster keeps its leaders, whatever a broken minority does. Raft groups
 * whose membership changes meanwhile are exempt: a blocked operation may resume at any time, and a
 * departing leader transfers leadership.
 */
public final class LeaderStability {
  private final SimCluster cluster;
  private final List<Integer> healthy;
  private final Map<Long, GroupView> before;

  /** From now on, leaders of groups on these brokers should stay. */
  public LeaderStability(SimCluster cluster, List<Integer> healthy) {
    this.cluster = cluster;
    this.healthy = List.copyOf(healthy);
    // A broken broker may be in a higher term already, and bring it with it when it comes back.
    this.before = newest(cluster.deployed());
  }

  /** Returns for each Raft group a view from its highest term. */
  private Map<Long, GroupView> newest(List<Integer> brokers) {
    Map<Long, GroupView> newest = new TreeMap<>();
    for (int id : brokers) {
      RunningBroker running = cluster.broker(id).running();
      if (running != null) {
        for (GroupView view : running.node().views()) {
          newest.merge(
              view.groupId(), view, (known, more) -> more.term() > known.term() ? more : known);
        }
      }
    }
    return newest;
  }

  /**
   * The first group whose term has grown by more than so many since; null if there is none.
   *
   * @param changesMax elections that are forgiven
   */
  public @Nullable String changed(int changesMax) {
    Map<Long, GroupView> now = newest(healthy);
    for (GroupView then : before.values()) {
      GroupView view = now.getOrDefault(then.groupId(), then);
      // A group that has just been made has its first election yet.
      if (then.term() > 1
          && view.term() > then.term() + changesMax
          && view.config().equals(then.config())) {
        return "group " + then.groupId() + " went from term " + then.term() + " to " + view.term();
      }
    }
    return null;
  }
}
