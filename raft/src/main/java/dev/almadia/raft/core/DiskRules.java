// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.config.ReplicaId;
import java.util.Comparator;
import java.util.function.IntFunction;

/**
 * Keeps leadership away from bad disks. The rules only choose among the replicas that Raft would
 * allow to lead, so a wrong {@link DiskState} can cost only availability.
 */
final class DiskRules {
  /** Election timeouts without a leader, after which a replica with a bad disk campaigns too. */
  private static final int DEFERRED_TIMEOUTS = 3;

  private final RaftState state;

  /** The state of each broker's disk, by broker id. */
  IntFunction<DiskState> ofBroker = brokerId -> DiskState.OK;

  DiskRules(RaftState state) {
    this.state = state;
  }

  DiskState of(int replicaId) {
    return ofBroker.apply(ReplicaId.broker(replicaId));
  }

  DiskState own() {
    return of(state.selfId());
  }

  /** Whether a replica can acknowledge entries and vote, as far as is known here. */
  boolean works(int replicaId) {
    return !state.isLost(replicaId) && of(replicaId) != DiskState.STALLED;
  }

  /** Whether this replica's disk is stalled, and the other voters can go on without it. */
  boolean isBypassed() {
    return own() == DiskState.STALLED && state.quorum.isQuorum(this::works);
  }

  /** Whether this replica's disk is bad, and another voter's is not. */
  boolean hasBetter() {
    return !own().mayLead()
        && state.members.voters().stream().anyMatch(voter -> works(voter) && of(voter).mayLead());
  }

  /** Whether leadership may be handed to this voter: its disk is good, or better than the own. */
  boolean mayGet(int replicaId) {
    return of(replicaId).mayLead() || of(replicaId).compareTo(own()) < 0;
  }

  /**
   * Puts off a campaign that is due, so that a voter with a better disk wins. Returns whether it
   * did. The delay has a limit, because this replica may have the only log that can win. A bypassed
   * replica needs none, because the others are a quorum.
   */
  boolean maybeDeferCampaign() {
    int timeoutTicks = state.config.electionTimeoutTicks();
    int deferredTicks = DEFERRED_TIMEOUTS * timeoutTicks;
    if (!isBypassed() && !(hasBetter() && state.silentTicks < deferredTicks)) {
      return false;
    }
    state.silentTicks = Math.min(state.silentTicks, deferredTicks - timeoutTicks);
    state.campaignAfterTicks = deferredTicks;
    return true;
  }

  /**
   * The voter that should take over from this leader; 0 if the leader should stay. A stalled leader
   * stays unless the others are a quorum, because its own vote would never become durable. A slow
   * one still serves, so it waits for a voter that can take over at once.
   */
  int successor() {
    boolean isStalled = isBypassed() && state.quorum.isQuorum(this::responds);
    if (!isStalled && own() != DiskState.SLOW) {
      return 0;
    }
    long commitIndex = state.log.commitIndex();
    return state.leader().peers.stream()
        .filter(peer -> state.members.voters().contains(peer.replicaId()))
        .filter(peer -> responds(peer.replicaId()))
        .filter(peer -> isStalled || isReady(peer))
        .max(
            Comparator.comparing((ReplicaProgress peer) -> isReady(peer))
                .thenComparingLong(peer -> Math.min(peer.matchIndex(), commitIndex))
                .thenComparingInt(this::lot))
        .map(ReplicaProgress::replicaId)
        .orElse(0);
  }

  private boolean responds(int replicaId) {
    ReplicaProgress peer = state.leader().peer(replicaId);
    return peer != null
        && works(replicaId)
        && peer.isActive(state.nowTick, state.config.electionTimeoutTicks());
  }

  private boolean isReady(ReplicaProgress peer) {
    return of(peer.replicaId()).mayLead()
        && !peer.isFull()
        && peer.matchIndex() >= state.log.commitIndex();
  }

  /** Differs between groups, so that a broker's leaderships spread over the others. */
  private int lot(ReplicaProgress peer) {
    return Long.hashCode((state.config.groupId() + 1) * peer.replicaId() * 0x9E3779B97F4A7C15L);
  }
}
