// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.config.ConfigHistory;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.core.config.QuorumMath;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.RaftLog;
import dev.almadia.raft.core.log.RestoredLog;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The complete protocol state of one replica. Term and vote have one setter each, so that a vote
 * cannot be forgotten or cast twice.
 */
final class RaftState {
  final CoreConfig config;
  final IntUnaryOperator random;
  final RaftLog log;

  /** Effects collected since the last drain. */
  final Effects out = new Effects();

  /** The newest committed configuration and all later ones. */
  private final ConfigHistory configs;

  /** The active configuration: the newest in the log, committed or not. */
  GroupConfig members;

  /** Trims that are in the log but not carried out yet. */
  final PendingTrims starts = new PendingTrims();

  /** Number of changes of the active configuration; only grows. */
  long configChanges;

  /** The target membership; null if none was set. */
  @Nullable MemberTarget target;

  /** Caches that members equal target, to skip the comparison; cleared when either changes. */
  boolean isTargetReached;

  /** The quorum rules of members; replaced together with it. */
  QuorumMath quorum;

  /** The current term; only grows. */
  private long term;

  /** Replica id voted for in this term, 0 if none; set at most once per term. */
  private int votedFor;

  /** Whether term or vote changed since the last drain. */
  private boolean isHardStateChanged;

  /** The current role; only {@link Roles} changes it. */
  Role role;

  /** Replica id of this term's leader; 0 if unknown. */
  int leaderId;

  /** The replica's clock in ticks; only grows. */
  long nowTick;

  /** Ticks since the leader was heard, a vote was given or a campaign began. */
  int silentTicks;

  /** A leader's ticks since its last heartbeats. */
  int ticksSinceHeartbeat;

  /** Value of silentTicks that starts a campaign; drawn at random for each attempt. */
  int campaignAfterTicks;

  /**
   * Fast retries left for a campaign after a closed leader connection, or of a designated leader.
   */
  int quickCampaigns;

  /** Ids of the brokers that became unreachable and have not been heard since. */
  final TreeSet<Integer> lostPeers = new TreeSet<>();

  /** Forced configuration to lead with once the own vote is durable; null if none. Per term. */
  @Nullable GroupConfig forced;

  /** Last index known to match the log of this term's leader; 0 at the start of each term. */
  long verifiedIndex;

  /** Last index that the owner's state machine has applied; the log is not trimmed beyond it. */
  long appliedIndex;

  /** Whether a replica has what the owner's state keeps outside of the log. */
  IntPredicate isComplete = replica -> true;

  /** The owner's disk has no room for records. */
  boolean isFull;

  /** Decides how the state of the brokers' disks affects leadership. */
  final DiskRules disks = new DiskRules(this);

  /** The last heartbeat response, reused while its content is unchanged; null if none. */
  Message.@Nullable HeartbeatResponse lastHeartbeatResponse;

  /** Answers to the current pre-vote or vote. */
  final VoteTally votes = new VoteTally();

  /** The leader's state; null unless the role is LEADER. */
  @Nullable LeaderState leading;

  RaftState(CoreConfig config, RestoredLog restored, IntUnaryOperator random) {
    this.config = config;
    this.random = random;
    log = new RaftLog(restored);
    Invariant.check(
        restored.configIndex() <= restored.commitIndex(),
        "configuration of {}, commit {}",
        restored.configIndex(),
        restored.commitIndex());
    configs = new ConfigHistory(restored.configIndex(), restored.config());
    for (Entry entry : restored.tail()) {
      switch (entry.kind()) {
        case CONFIG -> configs.append(entry.index(), decode(entry), restored.commitIndex());
        case LOG_START -> starts.add(entry);
        case NOOP, DATA, CONTROL, STAGED, LOST -> {}
      }
    }
    members = configs.newest().config();
    quorum = new QuorumMath(members);
    term = restored.hardState().term();
    votedFor = restored.hardState().votedFor();
    // A log with a later term shows that the hard state was lost. The replica must not start its
    // terms over, because it could vote twice in one term.
    Invariant.check(log.lastTerm() <= term, "log has term {}, hard state {}", log.lastTerm(), term);
    role = restingRole();
  }

  long term() {
    return term;
  }

  int votedFor() {
    return votedFor;
  }

  int selfId() {
    return config.selfId();
  }

  /** The configurations of the log that still matter. */
  ConfigHistory configs() {
    return configs;
  }

  /** Index of the entry that the configuration in force is from, 0 if created with it. */
  long configIndex() {
    return configs.newest().index();
  }

  /** Appends an entry. Returns whether it changed the active configuration. */
  boolean append(long leaderTerm, Entry entry) {
    log.append(leaderTerm, entry);
    if (entry.kind() == EntryKind.LOG_START) {
      starts.add(entry);
    }
    if (entry.kind() != EntryKind.CONFIG) {
      return false;
    }
    configs.append(entry.index(), decode(entry), log.commitIndex());
    takeNewestConfig();
    return true;
  }

  /** Truncates the log. Returns whether an earlier configuration became active again. */
  boolean truncate(long leaderTerm, long fromIndex) {
    log.truncate(leaderTerm, fromIndex);
    starts.truncateFrom(fromIndex);
    boolean changed = configs.truncateFrom(fromIndex);
    if (changed) {
      takeNewestConfig();
    }
    return changed;
  }

  /** Discards the log and its configurations, and restarts at the leader's log start. */
  void reset(long leaderTerm, Effects.Reset reset) {
    log.reset(leaderTerm, reset.start());
    starts.clear();
    configs.reset(reset.configIndex(), reset.config());
    takeNewestConfig();
    out.reset = reset;
  }

  private void takeNewestConfig() {
    members = configs.newest().config();
    configChanges++;
    isTargetReached = false;
    quorum = new QuorumMath(members);
    LeaderState leader = leading;
    if (leader != null) {
      leader.follow(config, members, log.lastIndex());
    }
  }

  /** Entries are checksummed and validated on receipt, so a failure here means a bad local disk. */
  private static GroupConfig decode(Entry entry) {
    try {
      return GroupConfigCodec.decode(entry.payload());
    } catch (IllegalArgumentException e) {
      throw new InvariantViolation("configuration " + entry + ": " + e.getMessage());
    }
  }

  /** Enters a higher term, with nobody voted for and nothing verified. */
  void enterTerm(long newTerm) {
    Invariant.check(newTerm > term, "term {} after {}", newTerm, term);
    term = newTerm;
    votedFor = 0;
    verifiedIndex = 0;
    forced = null;
    isHardStateChanged = true;
  }

  /**
   * Records a vote. It stays for the whole term, even after a step-down, so that the replica cannot
   * vote for two candidates.
   */
  void voteFor(int candidate) {
    Invariant.check(
        votedFor == 0 || votedFor == candidate, "vote for {} after {}", candidate, votedFor);
    if (votedFor != candidate) {
      votedFor = candidate;
      isHardStateChanged = true;
    }
  }

  boolean isHardStateChanged() {
    return isHardStateChanged;
  }

  HardState takeHardState() {
    isHardStateChanged = false;
    return new HardState(term, votedFor);
  }

  /** Whether a replica's broker is unreachable. */
  boolean isLost(int replicaId) {
    return lostPeers.contains(ReplicaId.broker(replicaId));
  }

  /** Role of a replica that neither leads nor campaigns. */
  Role restingRole() {
    return mayCampaign() ? Role.FOLLOWER : Role.LEARNER;
  }

  /**
   * Whether this replica votes in the active configuration, or in one that may still apply. A
   * leader that failed before its removal was committed may have the longest log. Then no other
   * replica can be elected (Raft thesis, 4.2.2). For example, leader 1 appends the change from the
   * joint configuration to {2}, and fails before 2 has it. Replica 2 still needs the vote of 1, and
   * does not get it with its shorter log.
   */
  boolean mayCampaign() {
    return configs.isVoter(selfId(), log.commitIndex());
  }

  /** Leader, and an entry of its own term is committed. */
  boolean isConfirmedLeader() {
    LeaderState leader = leading;
    return leader != null && log.commitIndex() >= leader.firstIndex;
  }

  /** The leader's state; only a leader may ask for it. */
  LeaderState leader() {
    LeaderState leader = leading;
    if (leader == null) {
      throw new InvariantViolation("not a leader");
    }
    return leader;
  }

  void drawCampaignTimeout() {
    int base = config.electionTimeoutTicks();
    campaignAfterTicks = base + random.applyAsInt(base);
  }

  String describe() {
    return "group "
        + config.groupId()
        + " broker "
        + selfId()
        + " "
        + role
        + " term "
        + term
        + " voted "
        + votedFor
        + " leader "
        + leaderId
        + " last "
        + log.lastTerm()
        + "/"
        + log.lastIndex()
        + " commit "
        + log.commitIndex()
        + " durable "
        + log.durableIndex()
        + " accepted "
        + log.acceptedTerm()
        + " verified "
        + verifiedIndex
        + " "
        + members;
  }
}
