// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.config.ConfigChanger;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.MemberTarget;
import java.util.function.IntPredicate;

/**
 * Moves a leader's group to its target membership, one committed configuration at a time. {@link
 * ConfigChanger} picks each step and explains why it is safe.
 *
 * <p>A leader that is not a voter in its own configuration keeps leading until that configuration
 * is committed, and counts only the voters. It then transfers leadership and stops sending.
 */
final class MemberStep {
  private final RaftState state;
  private final Roles roles;
  private final IntPredicate isCaughtUp;

  MemberStep(RaftState state, Roles roles) {
    this.state = state;
    this.roles = roles;
    isCaughtUp = this::isCaughtUp;
  }

  /**
   * Appends the next configuration if there is one, and returns whether it did. The leader must
   * first commit an entry of its own term. Otherwise two leaders could have different uncommitted
   * configurations whose quorums do not intersect. That commit also covers a joint configuration
   * that the leader found in its log, so the leader never leaves such a configuration before it is
   * committed.
   */
  boolean maybeChange() {
    MemberTarget target = state.target;
    if (target == null
        || state.isTargetReached
        || !state.isConfirmedLeader()
        || state.leader().transferTarget != 0
        || isOutside()) {
      return false;
    }
    boolean isCommitted = state.configIndex() <= state.log.commitIndex();
    GroupConfig next = ConfigChanger.next(state.members, isCommitted, target, isCaughtUp);
    if (next != null) {
      roles.append(
          new EntryDraft(
              EntryKind.CONFIG,
              state.log.lastNextOffset(),
              state.log.lastMaxTimestampMs(),
              GroupConfigCodec.encode(next)));
      return true;
    }
    state.isTargetReached = state.members.isAt(target);
    return false;
  }

  /** Whether this leader must resign because it is not a voter in the committed configuration. */
  boolean isOutside() {
    return !state.quorum.isVoter(state.selfId()) && state.configIndex() <= state.log.commitIndex();
  }

  /** The voter with the most entries, to succeed a removed leader; 0 if none responds. */
  int successor() {
    int best = 0;
    long bestIndex = -1;
    for (int voter : state.members.voters()) {
      ReplicaProgress peer = state.leader().peer(voter);
      if (peer != null
          && isHeard(peer)
          && state.disks.of(voter) != DiskState.STALLED
          && peer.matchIndex() > bestIndex) {
        best = voter;
        bestIndex = peer.matchIndex();
      }
    }
    return best;
  }

  /**
   * A learner may vote once it lags so little that writes continue when the quorum needs it. Under
   * heavy load it never lags by few bytes, so it may also reach a recent commit index (Raft thesis,
   * 4.2.1).
   */
  private boolean isCaughtUp(int replicaId) {
    if (!state.isComplete.test(replicaId)) {
      return false;
    }
    if (replicaId == state.selfId()) {
      return true;
    }
    ReplicaProgress peer = state.leader().peer(replicaId);
    if (peer == null || peer.state() != ReplicaProgress.State.REPLICATE || !isHeard(peer)) {
      return false;
    }
    long lagBytes = state.log.costAfter(peer.matchIndex());
    return (lagBytes >= 0 && lagBytes < state.config.promoteLagBytes())
        || peer.keepsUp(
            state.log.commitIndex(), state.nowTick, state.config.electionTimeoutTicks());
  }

  private boolean isHeard(ReplicaProgress peer) {
    return peer.isActive(state.nowTick, state.config.electionTimeoutTicks());
  }
}
