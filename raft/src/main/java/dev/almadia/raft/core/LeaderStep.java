// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.Message.AppendResponse;
import dev.almadia.raft.core.Message.HeartbeatResponse;
import dev.almadia.raft.core.Message.TimeoutNow;
import dev.almadia.raft.core.ProposeResult.Outcome;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.LogStart;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;

/** Handles the inputs of a leader. */
final class LeaderStep {
  /** Heartbeat intervals that a leader with a stalled disk waits for its transfer. */
  private static final int STALLED_TRANSFER_BEATS = 3;

  private final RaftState state;
  private final Roles roles;
  private final Replication replication;
  private final CommitRule commitRule;
  private final MemberStep members;
  private final IntPredicate isHeard;
  private final IntPredicate hasRoom;
  private final IntToLongFunction readRoundOf;

  LeaderStep(RaftState state, Roles roles) {
    this.state = state;
    this.roles = roles;
    replication = new Replication(state);
    commitRule = new CommitRule(state);
    members = new MemberStep(state, roles);
    isHeard = this::isHeard;
    hasRoom = this::hasRoom;
    readRoundOf = this::readRoundOf;
  }

  /** Sends the term's first entry, which also serves as the first heartbeat. */
  void onElected() {
    replication.sendToAll();
  }

  /**
   * Runs the periodic work only when a heartbeat is due, so most ticks of an idle group do nothing.
   */
  void tick() {
    LeaderState leader = state.leader();
    state.ticksSinceHeartbeat++;
    if (maybeAbandon(leader)) {
      return;
    }
    if (leader.transferTarget != 0
        && state.nowTick - leader.transferStartTick >= state.config.electionTimeoutTicks()) {
      leader.transferTarget = 0;
    }
    if (leader.ticksToBeat(state) > 0) {
      return;
    }
    state.ticksSinceHeartbeat = 0;
    // Check-quorum: a leader without a quorum steps down, because it can commit nothing. Its
    // heartbeats would keep the followers that hear it from voting for another leader.
    if (!state.quorum.isQuorum(isHeard)) {
      roles.becomeFollower(0);
      return;
    }
    beat(leader);
    for (int i = 0; i < leader.peers.size(); i++) {
      ReplicaProgress peer = leader.peers.get(i);
      int afterTicks = state.config.electionTimeoutTicks();
      if (peer.isStuck(state.nowTick, afterTicks)
          || peer.isResetOverdue(state.nowTick, afterTicks)
          || peer.isSpaceProbeDue(state.nowTick, afterTicks)) {
        peer.probeAgain();
      }
      replication.sendTo(peer);
    }
    maybeChangeMembers();
    maybeResign(leader);
  }

  /** Begins a transfer if this leader's disk is slow or stalled, and another voter can lead. */
  void shed() {
    int successor = state.leader().transferTarget == 0 ? state.disks.successor() : 0;
    if (successor != 0) {
      onTransferTo(successor);
    }
  }

  /**
   * Steps down if the disk is stalled and the transfer does not complete: the target may need
   * entries from that disk. The best voter is told to campaign, which saves an election timeout if
   * its log can win.
   */
  private boolean maybeAbandon(LeaderState leader) {
    long waitedTicks = state.nowTick - leader.transferStartTick;
    if (leader.transferTarget == 0
        || waitedTicks < (long) STALLED_TRANSFER_BEATS * state.config.heartbeatTicks()
        || !state.disks.isBypassed()) {
      return false;
    }
    int successor = state.disks.successor();
    if (successor != 0) {
      state.out.sendNow.add(new TimeoutNow(state.selfId(), successor, state.term()));
      roles.becomeFollower(0);
    }
    return successor != 0;
  }

  /** The follower's log now matches up to the leader's log start. */
  void onResetResponse(Message.ResetResponse response) {
    ReplicaProgress peer = state.leader().peer(response.from());
    if (peer != null) {
      peer.heard(state.nowTick);
      onAcknowledged(peer, response.startIndex());
    }
  }

  /**
   * Appends an entry that trims the log on all replicas. Only committed entries can be trimmed, so
   * the leader must first commit in its own term.
   */
  void onAdvanceLogStart(RaftInput.AdvanceLogStart advance) {
    long index = advance.index();
    if (!state.isConfirmedLeader()
        || state.leader().transferTarget != 0
        || index > state.log.commitIndex()
        || index <= Math.max(state.log.start().index(), state.starts.newestIndex())) {
      return;
    }
    EntryId id = new EntryId(state.log.termAt(index), index);
    LogStart start = new LogStart(id, advance.nextOffset(), advance.maxTimestampMs());
    roles.append(
        new EntryDraft(
            EntryKind.LOG_START,
            state.log.lastNextOffset(),
            state.log.lastMaxTimestampMs(),
            start.encode()));
    replication.sendToAll();
  }

  /** Handles a new membership target. */
  void onTarget() {
    maybeChangeMembers();
  }

  void onAppendResponse(AppendResponse response) {
    ReplicaProgress peer = state.leader().peer(response.from());
    if (peer == null) {
      return;
    }
    peer.heard(state.nowTick);
    peer.setFull(response.isFull());
    if (response.success()) {
      onAcknowledged(peer, response.matchIndex());
    } else {
      onRejected(peer, response.rejectedIndex(), response.hint());
    }
  }

  void onHeartbeatResponse(HeartbeatResponse response) {
    LeaderState leader = state.leader();
    ReplicaProgress peer = leader.peer(response.from());
    if (peer == null) {
      return;
    }
    peer.heard(state.nowTick);
    peer.readRoundAcked(Math.min(response.readRound(), leader.reads.round()));
    releaseReads(leader);
    if (response.verifiedIndex() > peer.matchIndex()) {
      // Acknowledgements were lost. This index replaces them, because it is also verified with this
      // leader and durable.
      onAcknowledged(peer, response.verifiedIndex());
      return;
    }
    // Nothing is in flight, yet the follower has not verified what was sent. The requests were
    // lost, or the follower restarted or lost its tail. Only a probe can tell which.
    if (peer.state() == ReplicaProgress.State.REPLICATE
        && peer.window().isEmpty()
        && response.verifiedIndex() < peer.nextIndex() - 1) {
      peer.probeAgain();
    }
    replication.sendTo(peer);
  }

  /** Returns to probing, because the closed connection has lost the requests in flight. */
  void onPeerUnreachable(int brokerId) {
    for (ReplicaProgress peer : state.leader().peers) {
      if (ReplicaId.broker(peer.replicaId()) == brokerId) {
        peer.probeAgain();
        peer.probed(state.nowTick);
      }
    }
  }

  /** Sends a heartbeat to a broker that is back, before its replica starts an election. */
  void onPeerReachable(int brokerId) {
    LeaderState leader = state.leader();
    for (ReplicaProgress peer : leader.peers) {
      if (ReplicaId.broker(peer.replicaId()) == brokerId) {
        peer.probeAgain();
        sendHeartbeat(leader, peer);
        replication.sendTo(peer);
      }
    }
  }

  void onEntriesLoaded(RaftInput.EntriesLoaded loaded) {
    if (loaded.term() == state.term()) {
      replication.onLoaded(loaded);
    }
  }

  void onLoadFailed(RaftInput.LoadFailed failed) {
    if (failed.term() == state.term()) {
      replication.onLoadFailed(failed.peer());
      // A target that cannot catch up would hold all writes for an election timeout.
      if (state.leader().transferTarget == failed.peer() && !state.disks.isBypassed()) {
        state.leader().transferTarget = 0;
      }
    }
  }

  /** The leader's durable index has advanced. */
  void onPersisted() {
    maybeCommit();
    goOn();
  }

  /**
   * Transfers leadership: refuses proposals, lets the target catch up, then tells it to campaign.
   * The leader resumes if that takes more than an election timeout. An unresponsive target is
   * ignored, because waiting for it would block writes. So is a target that is about to lose its
   * vote, or has a bad disk.
   */
  void onTransferTo(int target) {
    LeaderState leader = state.leader();
    ReplicaProgress peer = leader.peer(target);
    if (peer == null
        || !state.members.voters().contains(target)
        || leader.transferTarget == target
        || !(state.disks.mayGet(target) || members.isOutside())
        || !peer.isActive(state.nowTick, state.config.electionTimeoutTicks())) {
      return;
    }
    leader.transferTarget = target;
    leader.transferStartTick = state.nowTick;
    replication.sendTo(peer);
    maybeHandOver(leader);
  }

  ProposeResult propose(List<EntryDraft> drafts) {
    Invariant.check(!drafts.isEmpty(), "nothing proposed");
    LeaderState leader = state.leader();
    if (leader.transferTarget != 0) {
      return new ProposeResult(Outcome.TRANSFERRING, 0);
    }
    if (!hasRoomFor(drafts)) {
      return new ProposeResult(Outcome.OVERLOADED, 0);
    }
    if (!hasDisksFor(drafts)) {
      return new ProposeResult(Outcome.FULL, 0);
    }
    checkDrafts(drafts);
    long firstIndex = state.log.lastIndex() + 1;
    for (int i = 0; i < drafts.size(); i++) {
      roles.append(drafts.get(i));
    }
    replication.sendToAll();
    return new ProposeResult(Outcome.ACCEPTED, firstIndex);
  }

  void requestRead(long requestId) {
    LeaderState leader = state.leader();
    if (leader.reads.isFull()) {
      state.out.readsFailed.add(requestId);
    } else if (state.isConfirmedLeader()) {
      openRead(leader, requestId);
    } else {
      leader.reads.awaitConfirmation(requestId);
    }
  }

  private void openRead(LeaderState leader, long requestId) {
    if (leader.reads.add(requestId, state.log.commitIndex())) {
      beat(leader);
    }
    releaseReads(leader);
  }

  private void releaseReads(LeaderState leader) {
    leader.reads.confirmed(state.quorum.reachedByQuorum(readRoundOf), state.out.readsReady);
  }

  private void onAcknowledged(ReplicaProgress peer, long matchIndex) {
    if (matchIndex > state.log.lastIndex()) {
      return;
    }
    peer.acknowledged(matchIndex, state.nowTick);
    maybeCommit();
    replication.sendTo(peer);
    goOn();
  }

  private void onRejected(ReplicaProgress peer, long rejectedIndex, EntryId hint) {
    long startIndex = state.log.start().index();
    if (!peer.isCurrentRejection(rejectedIndex)) {
      return;
    }
    if (rejectedIndex <= startIndex) {
      replication.reset(peer);
      return;
    }
    long below = Math.min(hint.index(), rejectedIndex - 1);
    long agreed = state.log.lastAtOrBelow(below, hint.term()).index();
    long floor =
        switch (peer.state()) {
          case PROBE, RESET -> startIndex;
          case REPLICATE -> peer.matchIndex();
        };
    peer.probeAfter(Math.max(agreed, floor));
    replication.sendTo(peer);
  }

  /**
   * Hands over once the target has all entries and all are committed. Otherwise the next leader
   * would commit entries that only it has on disk, and their producers would get an unknown
   * outcome.
   */
  private void maybeHandOver(LeaderState leader) {
    ReplicaProgress target = leader.peer(leader.transferTarget);
    long lastIndex = state.log.lastIndex();
    if (target != null
        && target.matchIndex() == lastIndex
        && state.log.commitIndex() == lastIndex) {
      state.out.sendNow.add(new TimeoutNow(state.selfId(), target.replicaId(), state.term()));
      if (members.isOutside()) {
        roles.becomeFollower(0);
      }
    }
  }

  private void maybeCommit() {
    boolean wasConfirmed = state.isConfirmedLeader();
    if (!commitRule.maybeAdvance()) {
      return;
    }
    LeaderState leader = state.leader();
    if (!wasConfirmed && state.isConfirmedLeader()) {
      while (leader.reads.hasUnconfirmed()) {
        openRead(leader, leader.reads.pollUnconfirmed());
      }
    }
  }

  /** Acts on a higher durable index of any replica. Must come last, because it may step down. */
  private void goOn() {
    maybeChangeMembers();
    maybeResign(state.leader());
    LeaderState leader = state.leading;
    if (leader != null) {
      maybeHandOver(leader);
    }
  }

  /**
   * A new configuration applies at once, so this sends it and rechecks all pending quorums. With
   * fewer voters a read round may already be confirmed, and no further response may come.
   */
  private void maybeChangeMembers() {
    if (members.maybeChange()) {
      replication.sendToAll();
      releaseReads(state.leader());
    }
  }

  /**
   * Transfers leadership once a committed configuration has taken this leader's vote; see {@link
   * MemberStep}.
   */
  private void maybeResign(LeaderState leader) {
    if (leader.transferTarget == 0 && members.isOutside()) {
      int successor = members.successor();
      if (successor != 0) {
        onTransferTo(successor);
      }
    }
  }

  /**
   * Sends heartbeats without resetting the timer. Otherwise a read in every interval would starve
   * the periodic work (quorum check, retries).
   */
  private void beat(LeaderState leader) {
    for (int i = 0; i < leader.peers.size(); i++) {
      sendHeartbeat(leader, leader.peers.get(i));
    }
  }

  /** Sends a heartbeat whose commit index is at most the follower's match index. */
  private void sendHeartbeat(LeaderState leader, ReplicaProgress peer) {
    long commitIndex = Math.min(peer.matchIndex(), state.log.commitIndex());
    state.out.sendNow.add(
        peer.heartbeat(state.selfId(), state.term(), commitIndex, leader.reads.round()));
  }

  private boolean hasRoomFor(List<EntryDraft> drafts) {
    long uncommitted = state.log.uncommittedBytes();
    long bytes = 0;
    for (int i = 0; i < drafts.size(); i++) {
      bytes += Entry.costBytes(drafts.get(i).payload().length);
    }
    boolean isAlone = uncommitted == 0 && drafts.size() == 1;
    return isAlone || uncommitted + bytes <= state.config.uncommittedBytesMax();
  }

  /**
   * Refuses records unless a quorum has disk space; they would wait until an operator frees some.
   */
  private boolean hasDisksFor(List<EntryDraft> drafts) {
    boolean isRoomy = !state.isFull && state.quorum.isQuorum(hasRoom);
    for (int i = 0; i < drafts.size() && !isRoomy; i++) {
      if (drafts.get(i).needsRoom()) {
        return false;
      }
    }
    return true;
  }

  private boolean hasRoom(int replicaId) {
    ReplicaProgress peer = state.leader().peer(replicaId);
    return peer == null || !peer.isFull();
  }

  private void checkDrafts(List<EntryDraft> drafts) {
    long offset = state.log.lastNextOffset();
    for (int i = 0; i < drafts.size(); i++) {
      EntryDraft draft = drafts.get(i);
      Invariant.check(
          draft.nextOffset() >= offset, "offset falls from {} to {}", offset, draft.nextOffset());
      // A configuration must take effect when it is appended, so only MemberStep may append one.
      Invariant.check(draft.kind() != EntryKind.CONFIG, "a configuration as plain proposal");
      Invariant.check(draft.kind() != EntryKind.LOG_START, "a log start as plain proposal");
      // Readers skip a control entry, so they would never get an offset that it takes.
      Invariant.check(
          // A control entry that needs room stands for records elsewhere, as in a restore.
          draft.kind() != EntryKind.CONTROL || draft.needsRoom() || draft.nextOffset() == offset,
          "a control entry takes the offsets from {} to {}",
          offset,
          draft.nextOffset());
      Invariant.check(
          draft.kind() != EntryKind.STAGED || draft.nextOffset() == offset,
          "a staged entry takes the offsets from {} to {}",
          offset,
          draft.nextOffset());
      offset = draft.nextOffset();
    }
  }

  private boolean isHeard(int replicaId) {
    if (replicaId == state.selfId()) {
      return true;
    }
    ReplicaProgress peer = state.leader().peer(replicaId);
    return peer != null && peer.isActive(state.nowTick, state.config.electionTimeoutTicks());
  }

  private long readRoundOf(int replicaId) {
    if (replicaId == state.selfId()) {
      return state.leader().reads.round();
    }
    ReplicaProgress peer = state.leader().peer(replicaId);
    return peer == null ? 0 : peer.ackedReadRound();
  }
}
