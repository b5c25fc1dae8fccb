// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.Message.AppendRequest;
import dev.almadia.raft.core.Message.AppendResponse;
import dev.almadia.raft.core.Message.Heartbeat;
import dev.almadia.raft.core.Message.HeartbeatResponse;
import dev.almadia.raft.core.Message.ResetLog;
import dev.almadia.raft.core.Message.ResetResponse;
import dev.almadia.raft.core.Message.TimeoutNow;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.LogStart;
import java.util.List;

/**
 * Handles the inputs of a follower. The follower appends the leader's entries. It acknowledges only
 * entries that it has verified against this leader and made durable. Later entries in its log may
 * look the same but come from another leader.
 */
final class FollowerStep {
  /** Quick repetitions of a campaign after the leader's connection closed. */
  private static final int QUICK_CAMPAIGNS = 6;

  private static final int PAUSE_TICKS_MAX = 2;

  private final RaftState state;
  private final Roles roles;
  private final CandidateStep candidateStep;

  FollowerStep(RaftState state, Roles roles, CandidateStep candidateStep) {
    this.state = state;
    this.roles = roles;
    this.candidateStep = candidateStep;
  }

  /** Counts a tick without a message from the leader. Not called on a leader. */
  void tick() {
    state.silentTicks++;
    if (state.silentTicks >= state.campaignAfterTicks && state.role != Role.LEARNER) {
      campaign();
    }
  }

  private void campaign() {
    if (state.disks.maybeDeferCampaign()) {
      roles.becomeFollower(0);
    } else {
      candidateStep.startPreVote();
    }
  }

  void onAppendRequest(AppendRequest sent) {
    hearLeader(sent.from());
    if (!isWellFormed(sent)) {
      return;
    }
    AppendRequest request = state.isFull ? upToNewRecords(sent) : sent;
    long commitBefore = state.log.commitIndex();
    long verified = request.prev().index() + request.entries().size();
    if (verified > commitBefore) {
      if (!fits(request)) {
        reject(request);
        return;
      }
      takeEntries(request);
    }
    // A request that ends at or before the commit index is late. Committed entries are the same
    // everywhere, so the follower acknowledges up to its commit index. It acknowledges no later
    // entry, because that may come from another leader.
    long matchIndex = Math.max(verified, commitBefore);
    state.verifiedIndex = Math.max(state.verifiedIndex, matchIndex);
    adoptCommit(request.commitIndex());
    state.out.sendAfterPersist.add(
        new AppendResponse(
            state.selfId(),
            request.from(),
            state.term(),
            true,
            matchIndex,
            0,
            EntryId.ZERO,
            state.isFull));
  }

  /** Shortens the request to the entries before the first new records, for a full disk. */
  private AppendRequest upToNewRecords(AppendRequest request) {
    List<Entry> entries = request.entries();
    int taken = 0;
    while (taken < entries.size() && !isNewRecord(entries.get(taken))) {
      taken++;
    }
    return taken == entries.size() ? request : request.withEntries(entries.subList(0, taken));
  }

  private boolean isNewRecord(Entry entry) {
    return entry.kind().hasRecords()
        && entry.index() > state.log.commitIndex()
        && state.log.termAt(entry.index()) != entry.term();
  }

  void onHeartbeat(Heartbeat heartbeat) {
    hearLeader(heartbeat.from());
    adoptCommit(heartbeat.commitIndex());
    long verified = Math.min(state.verifiedIndex, state.log.provenIndex());
    HeartbeatResponse last = state.lastHeartbeatResponse;
    if (last == null
        || last.to() != heartbeat.from()
        || last.term() != state.term()
        || last.verifiedIndex() != verified
        || last.readRound() != heartbeat.readRound()) {
      last =
          new HeartbeatResponse(
              state.selfId(), heartbeat.from(), state.term(), verified, heartbeat.readRound());
      state.lastHeartbeatResponse = last;
    }
    state.out.sendNow.add(last);
  }

  /**
   * Handles a leader whose log starts after this follower's known position. If this log has the
   * leader's entry at that start, the follower keeps its log and its newer configuration. A start
   * at or below the own commit index is stale. Otherwise the log is wiped: its uncommitted entries
   * differ, and the leader has trimmed the committed ones.
   */
  void onResetLog(ResetLog message) {
    hearLeader(message.from());
    LogStart start = message.start();
    long commitBefore = state.log.commitIndex();
    if (start.index() > commitBefore && state.log.termAt(start.index()) != start.id().term()) {
      state.reset(
          state.term(),
          new Effects.Reset(start, message.config(), message.configIndex(), message.checkpoint()));
      roles.followConfig();
    }
    long matchIndex = Math.max(start.index(), commitBefore);
    state.verifiedIndex = Math.max(state.verifiedIndex, matchIndex);
    adoptCommit(start.index());
    state.out.sendAfterPersist.add(
        new ResetResponse(state.selfId(), message.from(), state.term(), matchIndex));
  }

  /** Campaigns for a leadership transfer. The log is complete, and voters ignore stickiness. */
  void onTimeoutNow(TimeoutNow message) {
    boolean mayCampaign = state.role == Role.FOLLOWER || state.role == Role.PRE_CANDIDATE;
    if (mayCampaign && state.disks.own() != DiskState.STALLED) {
      roles.becomeCandidate(true);
    }
  }

  /**
   * A closed leader connection most likely means that the leader died. Stickiness ends at once on
   * every follower that sees this, so a pre-vote can win long before the timeout. A random pause
   * keeps the followers from all asking at once.
   */
  void onPeerUnreachable(int brokerId) {
    if (state.leaderId == 0 || brokerId != ReplicaId.broker(state.leaderId)) {
      return;
    }
    state.leaderId = 0;
    if (state.role != Role.FOLLOWER) {
      return;
    }
    state.quickCampaigns = QUICK_CAMPAIGNS;
    int pauseTicks = state.random.applyAsInt(PAUSE_TICKS_MAX + 1);
    state.campaignAfterTicks = Math.min(state.campaignAfterTicks, state.silentTicks + pauseTicks);
    if (state.silentTicks >= state.campaignAfterTicks) {
      campaign();
    }
  }

  private void hearLeader(int from) {
    Invariant.check(
        state.leaderId == 0 || state.leaderId == from,
        "leaders {} and {} in term {}",
        state.leaderId,
        from,
        state.term());
    if (state.leaderId == 0) {
      roles.becomeFollower(from);
      state.quickCampaigns = 0;
      state.drawCampaignTimeout();
    }
    state.silentTicks = 0;
  }

  /** Whether a correct leader could have sent the request. Other requests are dropped. */
  private static boolean isWellFormed(AppendRequest request) {
    long index = request.prev().index();
    long term = request.prev().term();
    long offset = request.prevNextOffset();
    List<Entry> entries = request.entries();
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      if (entry.index() != index + 1
          || entry.term() < term
          || entry.nextOffset() < offset
          || (entry.kind() == EntryKind.CONFIG && !GroupConfigCodec.isValid(entry.payload()))
          || (entry.kind() == EntryKind.LOG_START && !LogStart.isValid(entry.payload()))) {
        return false;
      }
      index = entry.index();
      term = entry.term();
      offset = entry.nextOffset();
    }
    return term <= request.term() && request.prev().index() >= 0;
  }

  /**
   * Whether this log has the request's previous entry. Below the commit index no comparison is
   * needed, because the leader has every committed entry. The record offset must match too.
   * Otherwise the logs have diverged, and no later entry can be trusted.
   */
  private boolean fits(AppendRequest request) {
    EntryId prev = request.prev();
    if (prev.index() < state.log.commitIndex()) {
      return true;
    }
    if (state.log.termAt(prev.index()) != prev.term()) {
      return false;
    }
    Invariant.check(
        state.log.nextOffsetAt(prev.index()) == request.prevNextOffset(),
        "offset after {} is {} here, {} at the leader",
        prev.index(),
        state.log.nextOffsetAt(prev.index()),
        request.prevNextOffset());
    return true;
  }

  /**
   * Skips entries that the log already has, and truncates only at a conflicting entry. A late or
   * duplicate request must never shorten the log: entries beyond it may be acknowledged and
   * committed.
   */
  private void takeEntries(AppendRequest request) {
    long commitIndex = state.log.commitIndex();
    List<Entry> entries = request.entries();
    boolean configChanged = false;
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      boolean isCommitted = entry.index() <= commitIndex;
      if (entry.index() <= state.log.lastIndex()) {
        long own = state.log.termAt(entry.index());
        if (own == entry.term()) {
          checkSameOffset(entry);
          continue;
        }
        if (entry.index() < state.log.start().index()) {
          continue;
        }
        Invariant.check(
            !isCommitted, "committed {} of term {} here, {}", entry.index(), own, entry.term());
        Invariant.check(
            entry.index() > state.verifiedIndex,
            "verified {} differs at {}",
            state.verifiedIndex,
            entry.index());
        configChanged |= state.truncate(request.term(), entry.index());
      }
      configChanged |= state.append(request.term(), entry);
    }
    if (configChanged) {
      roles.followConfig();
    }
  }

  /**
   * Checks the offset of a known entry. With the same term and index, another offset means that the
   * logs have diverged.
   */
  private void checkSameOffset(Entry entry) {
    Invariant.check(
        !state.log.isInMemory(entry.index())
            || state.log.nextOffsetAt(entry.index()) == entry.nextOffset(),
        "offset after {} differs, {} at the leader",
        entry.index(),
        entry.nextOffset());
  }

  private void reject(AppendRequest request) {
    long below = Math.min(request.prev().index(), state.log.lastIndex());
    EntryId hint = state.log.lastAtOrBelow(below, request.prev().term());
    if (hint.index() < state.log.commitIndex()) {
      long commitIndex = state.log.commitIndex();
      hint = new EntryId(state.log.termAt(commitIndex), commitIndex);
    }
    state.out.sendNow.add(
        new AppendResponse(
            state.selfId(),
            request.from(),
            state.term(),
            false,
            0,
            request.prev().index(),
            hint,
            state.isFull));
  }

  /** The leader's commit index says nothing about entries that were not compared with its own. */
  private void adoptCommit(long leaderCommitIndex) {
    long commitIndex = Math.min(leaderCommitIndex, state.verifiedIndex);
    if (commitIndex > state.log.commitIndex()) {
      long before = state.log.commitIndex();
      state.log.commitTo(commitIndex);
      if (state.configIndex() > before) {
        roles.followConfig();
      }
    }
  }
}
