// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.core.log.RestoredLog;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One replica of one Raft group as a pure state machine. It takes inputs and returns effects, and
 * uses no clock, thread, disk or network. Owner thread only (the group's shard).
 *
 * <p>{@link TermRules} checks each message's term first. {@link VoteRules} answers candidates.
 * {@link FollowerStep}, {@link CandidateStep} and {@link LeaderStep} handle the inputs of their
 * role. Only {@link Roles} changes the role, and only {@link CommitRule} raises a leader's commit
 * index. These parts share one {@link RaftState} and have no state of their own.
 *
 * <p>The owner must write rounds in the order in which it drained them. It may step {@link
 * RaftInput.LogPersisted} and send {@link Effects#sendAfterPersist()} only when that round and all
 * earlier ones are durable. It must answer every {@link Effects.LoadRequest} exactly once. Messages
 * may be lost, duplicated, delayed and reordered.
 */
public final class RaftCore {
  /** Asked every one to two heartbeat intervals: about two election timeouts in all. */
  private static final int QUICK_CAMPAIGNS_OF_A_NEW_GROUP = 12;

  private final RaftState state;
  private final Roles roles;
  private final TermRules termRules;
  private final VoteRules voteRules;
  private final FollowerStep followerStep;
  private final CandidateStep candidateStep;
  private final LeaderStep leaderStep;
  private final SteadyState steady;
  private final InSyncSet inSync;

  private long drainedCommitIndex;
  private Role drainedRole;
  private long drainedTerm;
  private int drainedLeaderId;
  private boolean drainedConfirmed;
  private long drainedConfigChanges;

  /**
   * Starts a replica from its stored state, as a follower or learner without a leader.
   *
   * @param random draws a number from 0 to below its argument; seeded by the owner
   */
  public RaftCore(CoreConfig config, RestoredLog restored, IntUnaryOperator random) {
    state = new RaftState(config, restored, random);
    roles = new Roles(state);
    termRules = new TermRules(state, roles);
    voteRules = new VoteRules(state, roles, termRules);
    leaderStep = new LeaderStep(state, roles);
    candidateStep = new CandidateStep(state, roles, leaderStep);
    followerStep = new FollowerStep(state, roles, candidateStep);
    steady = new SteadyState(state);
    inSync = new InSyncSet(state);
    drainedCommitIndex = state.log.commitIndex();
    drainedRole = state.role;
    drainedTerm = state.term();
  }

  /** Takes an input. Never throws on what a peer may send; a broken invariant stops the process. */
  public void step(RaftInput input) {
    steady.forget();
    try {
      dispatch(input);
    } catch (InvariantViolation violation) {
      throw violation.in(state.describe());
    }
  }

  /** One tick of time has passed. */
  public void tick() {
    steady.forget();
    try {
      state.nowTick++;
      if (state.role == Role.LEADER) {
        leaderStep.tick();
      } else {
        followerStep.tick();
      }
    } catch (InvariantViolation violation) {
      throw violation.in(state.describe());
    }
  }

  /**
   * Sets the test for whether a replica has all of the owner's state outside the log. A change of
   * voters relies only on replicas that pass it.
   */
  public void setCompleteness(IntPredicate isComplete) {
    state.isComplete = isComplete;
  }

  /** Sets the state of the disks, by broker id. */
  public void setDisks(IntFunction<DiskState> ofBroker) {
    steady.forget();
    state.disks.ofBroker = ofBroker;
  }

  /** Hands leadership over if this leader's disk is slow or stalled, and another voter can lead. */
  public void shed() {
    steady.forget();
    if (state.role == Role.LEADER) {
      leaderStep.shed();
    }
  }

  /** Whether this replica's disk is stalled, and nothing can be committed without it. */
  public boolean isBlockedByDisk() {
    return state.disks.own() == DiskState.STALLED
        && !state.quorum.isQuorum(replica -> replica != state.selfId());
  }

  /** The offset at which the log starts once the trims in it are carried out. */
  public long comingStartOffset() {
    return Math.max(state.log.startOffset(), state.starts.newestOffset());
  }

  /** The fast path for idle groups. */
  public SteadyState steady() {
    return steady;
  }

  /** The replicas that are in sync. The owner keeps the set current. */
  public InSyncSet inSync() {
    return inSync;
  }

  /** Appends entries as leader of {@code expectedTerm}, all or none. */
  public ProposeResult propose(long expectedTerm, List<EntryDraft> drafts) {
    steady.forget();
    if (state.role != Role.LEADER || state.term() != expectedTerm) {
      return new ProposeResult(ProposeResult.Outcome.NOT_LEADER, 0);
    }
    try {
      return leaderStep.propose(drafts);
    } catch (InvariantViolation violation) {
      throw violation.in(state.describe());
    }
  }

  /**
   * Asks for a read barrier; answered in {@link Effects#readsReady()} or {@link
   * Effects#readsFailed()}.
   *
   * @return false if this replica does not lead: nothing will be answered
   */
  public boolean requestRead(long requestId) {
    steady.forget();
    if (state.role != Role.LEADER) {
      return false;
    }
    leaderStep.requestRead(requestId);
    return true;
  }

  /**
   * Makes this replica the leader of the given voters without an election. This is unsafe:
   * committed entries that its log lacks are lost. The caller must know that the old quorum will
   * never return. Among several survivors, choose the one with the greatest last entry (term, then
   * index); it has all entries that the others know to be committed.
   *
   * <p>All other members are barred permanently: their messages are ignored, and they can rejoin
   * only as a new life. The membership target is cleared.
   *
   * <p>If accepted, the replica leads once its vote is durable. The group resumes when these voters
   * commit the configuration. A crash or a higher term before then cancels the operation.
   *
   * @param voters replica ids: itself, and others of the configuration in force. It need not be a
   *     member itself, because an unfinished copy may be all that is left
   */
  public ForceOutcome forceConfig(List<Integer> voters) {
    steady.forget();
    GroupConfig config = state.members;
    if (state.role == Role.LEADER) {
      return ForceOutcome.LEADS;
    }
    if (state.leaderId != 0 && state.silentTicks < state.config.electionTimeoutTicks()) {
      return ForceOutcome.HAS_LEADER;
    }
    if (config.voters().isEmpty() && state.log.lastIndex() == 0) {
      return ForceOutcome.KNOWS_NO_MEMBERS;
    }
    if (!voters.contains(state.selfId())
        || !voters.stream().allMatch(id -> id == state.selfId() || config.has(id))) {
      return ForceOutcome.NOT_MEMBERS;
    }
    roles.force(config.forcedTo(voters));
    return ForceOutcome.ACCEPTED;
  }

  /** Whether {@link #forceConfig} was accepted and this replica does not lead by it yet. */
  public boolean isForcing() {
    return state.forced != null;
  }

  /** Whether {@link #drainTo} would give anything. */
  public boolean hasEffects() {
    Effects out = state.out;
    return state.isHardStateChanged()
        || out.reset != null
        || isLogStartDue()
        || state.log.hasUnsaved()
        || state.log.commitIndex() != drainedCommitIndex
        || !out.sendNow.isEmpty()
        || !out.sendAfterPersist.isEmpty()
        || !out.readsReady.isEmpty()
        || !out.readsFailed.isEmpty()
        || !out.loads.isEmpty()
        || isLeadershipChanged()
        || drainedConfigChanges != state.configChanges;
  }

  /** Moves all pending effects into the (cleared) buffer. */
  public void drainTo(Effects out) {
    steady.forget();
    // This runs before the new commit index is reported, so that newly committed entries stay
    // readable with entryInMemory until the next drain.
    state.log.release(drainedCommitIndex, state.config.tailBytesMax());
    if (state.out.reset != null) {
      out.reset = state.out.reset;
      state.out.reset = null;
      // The log has no entries up to the reset's start, so the owner has nothing to apply.
      drainedCommitIndex = out.reset.start().index();
    }
    if (isLogStartDue()) {
      takeLogStart(out);
    }
    if (state.isHardStateChanged()) {
      out.hardState = state.takeHardState();
    }
    if (state.log.hasUnsaved()) {
      out.truncateFrom = state.log.truncateFrom();
      out.appendMark = state.log.takeUnsaved(out.appended);
    }
    move(state.out.sendNow, out.sendNow);
    move(state.out.sendAfterPersist, out.sendAfterPersist);
    move(state.out.readsReady, out.readsReady);
    move(state.out.readsFailed, out.readsFailed);
    move(state.out.loads, out.loads);
    if (state.log.commitIndex() != drainedCommitIndex) {
      drainedCommitIndex = state.log.commitIndex();
      out.commitIndex = drainedCommitIndex;
    }
    out.leadershipChanged = isLeadershipChanged();
    out.configChanged = drainedConfigChanges != state.configChanges;
    drainedConfigChanges = state.configChanges;
    drainedRole = state.role;
    drainedTerm = state.term();
    drainedLeaderId = state.leaderId;
    drainedConfirmed = isConfirmedLeader();
    LeaderState leader = state.leading;
    if (leader != null) {
      leader.reads.heartbeatsLeft();
    }
  }

  /**
   * Reports that the owner's state machine has applied all entries up to this index. The log is
   * never trimmed beyond it.
   */
  public void applied(long index) {
    state.appliedIndex = Math.max(state.appliedIndex, index);
  }

  /**
   * Sets whether the owner's disk is too full for records. A full follower rejects records and
   * tells its leader; a full leader refuses them. Votes, configurations and entries that free space
   * continue.
   */
  public void setFull(boolean isFull) {
    state.isFull = isFull;
  }

  /** Term of the entry at an index from the log's start to its end, else -1. */
  public long termAt(long index) {
    return state.log.termAt(index);
  }

  public Role role() {
    return state.role;
  }

  public long term() {
    return state.term();
  }

  public int selfId() {
    return state.selfId();
  }

  /** Replica id of the known leader of the present term, 0 if none. */
  public int leaderId() {
    return state.leaderId;
  }

  /**
   * Whether this replica leads and has committed an entry of its own term. Only then may it serve,
   * because its commit index may miss acknowledged writes until then.
   */
  public boolean isConfirmedLeader() {
    return state.isConfirmedLeader();
  }

  /** A leader that hands over refuses proposals. */
  public boolean isTransferring() {
    LeaderState leader = state.leading;
    return leader != null && leader.transferTarget != 0;
  }

  /** Last index known to be committed. */
  public long commitIndex() {
    return state.log.commitIndex();
  }

  /**
   * The commit index to store. It stays below a {@code LOG_START} entry until that trim is carried
   * out, so that the replica finds the entry again after a crash. Otherwise readers would see the
   * log start move back when this replica leads.
   */
  public long notedCommitIndex() {
    return Math.min(state.log.commitIndex(), state.starts.oldestEntryIndex() - 1);
  }

  /**
   * Whether an entry up to this index asks for a trim that is not carried out yet. An earlier
   * leader may already have shown the new start to clients.
   */
  public boolean isLogStartPending(long index) {
    return state.starts.isDue(index);
  }

  /** Record offset after the entry at commitIndex: the high watermark. */
  public long commitNextOffset() {
    return state.log.nextOffsetAt(state.log.commitIndex());
  }

  /** The entry before the first one kept; {@link EntryId#ZERO} for a log that was never trimmed. */
  public EntryId logStart() {
    return state.log.start();
  }

  /** Record offset of the first entry kept. */
  public long logStartOffset() {
    return state.log.startOffset();
  }

  /** Last entry, in memory or on disk. */
  public EntryId last() {
    return state.log.last();
  }

  /** Record offset after the last entry. */
  public long lastNextOffset() {
    return state.log.lastNextOffset();
  }

  public long lastMaxTimestampMs() {
    return state.log.lastMaxTimestampMs();
  }

  /** Last index that is durable here. */
  public long durableIndex() {
    return state.log.durableIndex();
  }

  /**
   * The entry, null if it is not in memory. Entries that are uncommitted or not durable are always
   * in memory. Entries newly covered by {@link Effects#commitIndex()} stay at least until the next
   * drain.
   */
  public @Nullable Entry entryInMemory(long index) {
    return state.log.isInMemory(index) ? state.log.inMemory(index) : null;
  }

  public GroupConfig groupConfig() {
    return state.members;
  }

  /** Index of the entry that {@link #groupConfig} is from, 0 if the group was created with it. */
  public long configIndex() {
    return state.configIndex();
  }

  /** Whether {@link #groupConfig} can no longer be replaced by the one before. */
  public boolean isConfigCommitted() {
    return state.configIndex() <= state.log.commitIndex();
  }

  /** The last membership target that this replica was given; null if none. */
  public @Nullable MemberTarget target() {
    return state.target;
  }

  /** A leader's view of the others; empty for other roles. */
  public List<PeerStatus> peers() {
    LeaderState leader = state.leading;
    if (leader == null) {
      return List.of();
    }
    List<PeerStatus> peers = new ArrayList<>(leader.peers.size());
    for (ReplicaProgress peer : leader.peers) {
      peers.add(
          new PeerStatus(
              ReplicaId.broker(peer.replicaId()),
              peer.replicaId(),
              peer.matchIndex(),
              peer.nextIndex(),
              peer.state().name(),
              peer.window().messages(),
              peer.isActive(state.nowTick, state.config.electionTimeoutTicks()),
              state.log.costAfter(peer.matchIndex()),
              peer.isFull()));
    }
    return Collections.unmodifiableList(peers);
  }

  @Override
  public String toString() {
    return state.describe();
  }

  RaftState state() {
    return state;
  }

  private void dispatch(RaftInput input) {
    switch (input.kind()) {
      case PEER_MESSAGE -> {
        Message message = ((RaftInput.PeerMessage) input).message();
        heardOf(ReplicaId.broker(message.from()));
        onMessage(message);
      }
      case LOG_PERSISTED -> onPersisted(((RaftInput.LogPersisted) input).mark());
      case PEER_UNREACHABLE -> onUnreachable(((RaftInput.PeerUnreachable) input).brokerId());
      case CAMPAIGN -> onCampaign();
      case SET_TARGET -> onTarget(((RaftInput.SetTarget) input).target());
      case PEER_REACHABLE -> {
        heardOf(((RaftInput.PeerReachable) input).brokerId());
        if (state.role == Role.LEADER) {
          dispatchToLeader(input);
        }
      }
      case ENTRIES_LOADED, LOAD_FAILED, TRANSFER_TO, ADVANCE_LOG_START -> {
        if (state.role == Role.LEADER) {
          dispatchToLeader(input);
        }
      }
    }
  }

  private void dispatchToLeader(RaftInput input) {
    switch (input.kind()) {
      case ENTRIES_LOADED -> leaderStep.onEntriesLoaded((RaftInput.EntriesLoaded) input);
      case LOAD_FAILED -> leaderStep.onLoadFailed((RaftInput.LoadFailed) input);
      case PEER_REACHABLE ->
          leaderStep.onPeerReachable(((RaftInput.PeerReachable) input).brokerId());
      case TRANSFER_TO -> leaderStep.onTransferTo(((RaftInput.TransferTo) input).replicaId());
      case ADVANCE_LOG_START -> leaderStep.onAdvanceLogStart((RaftInput.AdvanceLogStart) input);
      case PEER_MESSAGE, LOG_PERSISTED, PEER_UNREACHABLE, CAMPAIGN, SET_TARGET ->
          throw new InvariantViolation("not only for a leader");
    }
  }

  private void heardOf(int brokerId) {
    if (!state.lostPeers.isEmpty()) {
      state.lostPeers.remove(brokerId);
    }
  }

  /** Drops messages from barred replicas, and messages from itself other than its own vote. */
  private void onMessage(Message message) {
    boolean isFromSelf = message.from() == state.selfId();
    if (message.to() != state.selfId()
        || (isFromSelf && message.kind() != Message.Kind.VOTE_RESPONSE)
        || state.members.barred().contains(message.from())
        || !termRules.admit(message)) {
      return;
    }
    switch (message.kind()) {
      case PRE_VOTE_REQUEST -> voteRules.onPreVoteRequest((Message.PreVoteRequest) message);
      case PRE_VOTE_RESPONSE -> candidateStep.onPreVoteResponse((Message.PreVoteResponse) message);
      case VOTE_REQUEST -> voteRules.onVoteRequest((Message.VoteRequest) message);
      case VOTE_RESPONSE -> candidateStep.onVoteResponse((Message.VoteResponse) message);
      case APPEND_REQUEST -> followerStep.onAppendRequest((Message.AppendRequest) message);
      case HEARTBEAT -> followerStep.onHeartbeat((Message.Heartbeat) message);
      case TIMEOUT_NOW -> followerStep.onTimeoutNow((Message.TimeoutNow) message);
      case RESET_LOG -> followerStep.onResetLog((Message.ResetLog) message);
      case APPEND_RESPONSE, HEARTBEAT_RESPONSE, RESET_RESPONSE -> {
        if (state.role == Role.LEADER) {
          onResponse(message);
        }
      }
    }
  }

  private void onResponse(Message message) {
    if (message.kind() == Message.Kind.APPEND_RESPONSE) {
      leaderStep.onAppendResponse((Message.AppendResponse) message);
    } else if (message.kind() == Message.Kind.RESET_RESPONSE) {
      leaderStep.onResetResponse((Message.ResetResponse) message);
    } else {
      leaderStep.onHeartbeatResponse((Message.HeartbeatResponse) message);
    }
  }

  private void onPersisted(LogMark mark) {
    state.log.persisted(mark);
    if (state.role == Role.LEADER) {
      leaderStep.onPersisted();
    }
  }

  private void onUnreachable(int brokerId) {
    if (brokerId == ReplicaId.broker(state.selfId())) {
      return;
    }
    state.lostPeers.add(brokerId);
    if (state.role == Role.LEADER) {
      leaderStep.onPeerUnreachable(brokerId);
    } else {
      followerStep.onPeerUnreachable(brokerId);
    }
  }

  /** Ignores a target that is older than the current one. */
  private void onTarget(MemberTarget target) {
    MemberTarget known = state.target;
    if (known != null && target.version() < known.version()) {
      return;
    }
    state.target = target;
    state.isTargetReached = false;
    if (state.role == Role.LEADER) {
      leaderStep.onTarget();
    }
  }

  private void onCampaign() {
    if (state.role != Role.LEADER && state.mayCampaign() && !state.disks.hasBetter()) {
      // The other replicas of a new group may be created a moment later, and miss the first
      // requests. This replica therefore retries quickly, before they campaign themselves.
      state.quickCampaigns = QUICK_CAMPAIGNS_OF_A_NEW_GROUP;
      candidateStep.startPreVote();
    }
  }

  /**
   * A trim is due when its entry is durable, applied, and was reported as committed before this
   * drain. Newly committed entries must stay readable until then.
   */
  private boolean isLogStartDue() {
    return state.starts.isDue(settledIndex());
  }

  private long settledIndex() {
    return Math.min(drainedCommitIndex, Math.min(state.appliedIndex, state.log.durableIndex()));
  }

  private void takeLogStart(Effects out) {
    LogStart start = state.starts.takeDue(settledIndex());
    if (start != null && start.index() > state.log.start().index()) {
      state.log.trimTo(start);
      out.logStart = start;
    }
  }

  private boolean isLeadershipChanged() {
    return drainedRole != state.role
        || drainedTerm != state.term()
        || drainedLeaderId != state.leaderId
        || drainedConfirmed != isConfirmedLeader();
  }

  private static <T> void move(List<T> from, List<T> to) {
    for (int i = 0; i < from.size(); i++) {
      to.add(from.get(i));
    }
    from.clear();
  }
}
