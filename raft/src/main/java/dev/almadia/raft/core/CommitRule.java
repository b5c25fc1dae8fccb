// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import java.util.function.IntToLongFunction;

/**
 * Raises a leader's commit index; no other code does. An entry is committed when it is of the
 * leader's own term and durable on a quorum (on both quorums while joint). This also commits all
 * earlier entries.
 *
 * <p>The leader counts like any voter, by its durable index. A single voter waits for its own sync.
 * A leader of three may commit an entry that only its two followers have on disk. The term check is
 * Raft 5.4.2: an entry of an earlier term may be on a quorum and still be replaced by a candidate
 * with a later last term (figure 8).
 */
final class CommitRule {
  private final RaftState state;
  private final IntToLongFunction durableOn;

  CommitRule(RaftState state) {
    this.state = state;
    this.durableOn = this::durableOn;
  }

  /** Raises the commit index as far as it may; returns whether it moved. */
  boolean maybeAdvance() {
    long candidate = state.quorum.reachedByQuorum(durableOn);
    if (candidate <= state.log.commitIndex() || state.log.termAt(candidate) != state.term()) {
      return false;
    }
    state.log.commitTo(candidate);
    return true;
  }

  private long durableOn(int replicaId) {
    if (replicaId == state.selfId()) {
      return state.log.durableIndex();
    }
    ReplicaProgress peer = state.leader().peer(replicaId);
    return peer == null ? 0 : peer.matchIndex();
  }
}
