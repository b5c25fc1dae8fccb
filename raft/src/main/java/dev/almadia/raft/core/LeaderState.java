// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.config.GroupConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The state that a replica has only as leader, from its election until it steps down. */
final class LeaderState {
  /** Index of the first entry of this term. The leader is confirmed once it is committed. */
  final long firstIndex;

  /** Linearizable reads that wait for a quorum's confirmation. */
  final ReadBarriers reads = new ReadBarriers();

  /** Progress of every other member, learners included, ascending by replica id. */
  List<ReplicaProgress> peers = List.of();

  /** Replica id of the voter that leadership is handed to, 0 for none. */
  int transferTarget;

  /** Tick at which the transfer began; it is abandoned one election timeout later. */
  long transferStartTick;

  LeaderState(CoreConfig config, GroupConfig members, long firstIndex, long nowTick) {
    this.firstIndex = firstIndex;
    follow(config, members, firstIndex - 1);
    for (ReplicaProgress peer : peers) {
      // Counts as heard at the election: else a new leader would step down before anybody could
      // answer.
      peer.heard(nowTick);
    }
  }

  /** Adapts the peers to a configuration. Remaining members keep their progress. */
  void follow(CoreConfig config, GroupConfig members, long lastIndex) {
    TreeSet<Integer> others = new TreeSet<>(members.voters());
    others.addAll(members.outgoing());
    others.addAll(members.learners());
    others.remove(config.selfId());
    List<ReplicaProgress> followed = new ArrayList<>();
    for (int replica : others) {
      ReplicaProgress known = peer(replica);
      if (known == null) {
        InflightWindow window =
            new InflightWindow(config.inflightMessagesMax(), config.inflightBytesMax());
        known = new ReplicaProgress(replica, window, lastIndex + 1);
      }
      followed.add(known);
    }
    peers = followed;
  }

  /**
   * Ticks until heartbeats are due; 0 for now. Calm groups of a shard send at the same ticks, which
   * saves half of the frames.
   */
  int ticksToBeat(RaftState state) {
    int ticks = Math.max(0, state.config.heartbeatTicks() - state.ticksSinceHeartbeat);
    return isCalm(state)
        ? ticksToCalmBeat(state.nowTick, ticks, state.config.calmHeartbeatTicks())
        : ticks;
  }

  /**
   * Like {@link #ticksToBeat}, for a calm Raft group that may send heartbeats in this many ticks.
   */
  static int ticksToCalmBeat(long nowTick, int ticks, int calmHeartbeatTicks) {
    int beyond = (int) ((nowTick + ticks) % calmHeartbeatTicks);
    return beyond == 0 ? ticks : ticks + calmHeartbeatTicks - beyond;
  }

  /** Whether all peers have all entries, know that they are committed, and nothing is pending. */
  boolean isCalm(RaftState state) {
    long lastIndex = state.log.lastIndex();
    if (state.log.commitIndex() != lastIndex
        || transferTarget != 0
        || reads.isWaiting()
        || !state.lostPeers.isEmpty()) {
      return false;
    }
    for (int i = 0; i < peers.size(); i++) {
      if (!peers.get(i).isCalm(lastIndex)) {
        return false;
      }
    }
    return true;
  }

  /** The peer, null if it is no member. */
  @Nullable ReplicaProgress peer(int replicaId) {
    for (int i = 0; i < peers.size(); i++) {
      if (peers.get(i).replicaId() == replicaId) {
        return peers.get(i);
      }
    }
    return null;
  }

  /**
   * Whether heartbeats would tell nobody anything: the group is at its target, and all peers are
   * calm and have just answered. Peers on lost brokers and stalled disks do not count, if a quorum
   * remains.
   */
  boolean isIdle(RaftState state) {
    long lastIndex = state.log.lastIndex();
    int withinTicks = 2 * state.config.calmHeartbeatTicks();
    return state.log.commitIndex() == lastIndex
        && transferTarget == 0
        && !reads.isWaiting()
        && state.quorum.isVoter(state.selfId())
        && (state.target == null || state.isTargetReached)
        && state.quorum.isQuorum(state.disks::works)
        && peers.stream()
            .allMatch(peer ->
                !state.disks.works(peer.replicaId())
                    || (peer.isCalm(lastIndex) && peer.isActive(state.nowTick, withinTicks)));
  }
}
