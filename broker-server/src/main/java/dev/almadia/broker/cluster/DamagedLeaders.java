// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.Fitness;
import dev.almadia.broker.cluster.membership.Successors;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Loop;
import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Offers the leaderships of damaged replicas to fitter voters that have all committed entries. The
 * damage must have lasted for a turn, because a repair is usually faster. Timer thread only.
 */
final class DamagedLeaders {
  private static final long TURN_MS = 1000;
  private static final int OFFERS_PER_TURN_MAX = 64;

  private final BrokerContext context;
  private final Successors successors;

  /** The damaged leaders of the last turn; the one that has waited longest comes first. */
  private final Set<Long> waiting = new LinkedHashSet<>();

  DamagedLeaders(ControlParts parts) {
    this.context = parts.context();
    this.successors = new Successors(context, parts.forwarder());
  }

  /** Takes turns until the broker stops. */
  void start() {
    Loop.every("the hand-over by damaged leaders", context.timers(), TURN_MS, this::turn).start();
  }

  private void turn() {
    RaftGroups raft = context.raft();
    Map<Long, GroupView> led = new TreeMap<>();
    Stream.concat(raft.withDamage().stream(), raft.withProblem().stream())
        .map(raft::view)
        .filter(Objects::nonNull)
        .filter(view -> view.role() == Role.LEADER)
        .forEach(view -> led.put(view.groupId(), view));

    waiting.retainAll(led.keySet());
    for (long raftGroupId : waiting.stream().limit(OFFERS_PER_TURN_MAX).toList()) {
      waiting.remove(raftGroupId);
      GroupView view = Objects.requireNonNull(led.get(raftGroupId));
      raft.peers(
          raftGroupId,
          peers -> successors.offer(raftGroupId, candidates(view, peers), Fitness.Motive.DAMAGE));
    }
    waiting.addAll(led.keySet());
  }

  /** A drained or full broker would hand back to a leader that still serves. */
  private List<Integer> candidates(GroupView view, List<PeerStatus> peers) {
    boolean serves = view.leads() && context.raft().problem(view.groupId()) == null;
    return peers.stream()
        .filter(peer -> peer.active() && view.config().voters().contains(peer.replicaId()))
        .filter(peer -> peer.matchIndex() >= view.commitIndex())
        .filter(peer -> !serves || (!peer.full() && context.image().isActive(peer.brokerId())))
        .map(PeerStatus::brokerId)
        .filter(brokerId -> context.diskStateOf(brokerId).mayLead())
        .toList();
  }
}
