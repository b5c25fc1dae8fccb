// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.server.RunningBroker;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.QuorumMath;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.kernel.EventLoop;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks several times a second that a leader steps down when it cannot hear a majority. Otherwise
 * its readers stay stale without bound (G4) and its followers elect no successor. A follower must
 * likewise give up a leader that it cannot hear, also while it sleeps. The check considers network
 * cuts and stopped processes, not delay or packet loss.
 */
final class StepDownCheck {
  private static final long LOOK_NANOS = 250_000_000L;

  /** Several election timeouts, also for slow shards and clocks that drift. */
  private static final long LEFT_NANOS_MAX = 10_000_000_000L;

  private final SimCluster cluster;

  /** When each running replica was first seen cut off, by broker and group. */
  private Map<Long, Long> leftSince = new TreeMap<>();

  StepDownCheck(SimCluster cluster) {
    this.cluster = cluster;
  }

  void watch() {
    long now = cluster.loop().nowNanos();
    Map<Long, Long> before = leftSince;
    leftSince = new TreeMap<>();
    for (SimBroker broker : cluster.brokers()) {
      RunningBroker running = broker.running();
      for (GroupView view : running == null ? List.<GroupView>of() : running.node().views()) {
        long key = view.groupId() << 8 | broker.id();
        if (!broker.isRunning() || !isLeft(broker, view)) {
          continue;
        }
        long since = before.getOrDefault(key, now);
        leftSince.put(key, since);
        if (now - since > LEFT_NANOS_MAX) {
          cluster
              .world()
              .violations()
              .add(
                  view.role() == Role.LEADER ? "G4" : "G11",
                  view.role() == Role.LEADER
                      ? "a leader that hears no majority steps down"
                      : "a follower gives up a leader that it cannot hear",
                  "broker " + broker.id() + " has " + view);
        }
      }
    }
    EventLoop.Event _ = cluster.loop().after(LOOK_NANOS, this::watch);
  }

  private boolean isLeft(SimBroker broker, GroupView view) {
    return view.role() == Role.LEADER
        ? !hearsQuorum(broker, view)
        : view.role() == Role.FOLLOWER
            && view.leaderId() != 0
            && !isHeard(view.leaderId(), broker.id());
  }

  private boolean hearsQuorum(SimBroker broker, GroupView view) {
    return new QuorumMath(view.config())
        .isQuorum(replica -> isHeard(ReplicaId.broker(replica), broker.id()));
  }

  private boolean isHeard(int from, int by) {
    return from == by
        || (cluster.broker(from).isRunning() && cluster.world().network().isOpen(from, by));
  }
}
