// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Checks membership changes: a Raft group makes one change at a time, keeps every replica that it
 * may still need, and a removed broker does not rejoin by itself.
 */
final class MemberChecks {
  private final Violations violations;
  private final Set<Long> deleted = new TreeSet<>();

  /** Revision at which a disk's broker was removed, by incarnation. */
  private final Map<String, Long> removed = new TreeMap<>();

  MemberChecks(Violations violations) {
    this.violations = violations;
  }

  void check(BrokerWatch broker, GroupLedger ledger, GroupView before, GroupView view) {
    if (view.isConfigCommitted()) {
      ledger.configCommitted(view.configIndex(), view.config());
    }
    checkInLog(broker, view);
    // The checks use views, because nobody can read an entry that a leader has just appended.
    boolean hasAppended =
        view.role() == Role.LEADER
            && before.role() == Role.LEADER
            && view.term() == before.term()
            && view.configIndex() > before.configIndex();
    if (hasAppended && !view.isConfigCommitted()) {
      checkOwnTerm(broker, view);
      checkOneAtATime(broker, before, view);
    }
  }

  /** A replica must drop a configuration whose entry was truncated. */
  private void checkInLog(BrokerWatch broker, GroupView view) {
    if (view.isConfigCommitted()) {
      return;
    }
    Entry entry = broker.entry(view, view.configIndex());
    if (view.configIndex() > view.lastIndex()
        || (entry != null && entry.kind() != EntryKind.CONFIG)) {
      violations.add(
          "G1", "the configuration in force is in the log", "broker " + broker.id() + ", " + view);
    }
  }

  /**
   * A leader must commit in its own term before it changes members. Two leaders in turn could
   * otherwise make changes whose quorums do not meet.
   */
  private void checkOwnTerm(BrokerWatch broker, GroupView view) {
    Entry committed = broker.entry(view, view.commitIndex());
    if (committed != null && committed.term() < view.term()) {
      violations.add(
          "G1",
          "members change only when an entry of the leader's term is committed",
          "broker " + broker.id() + ", " + view + " appended " + view.config());
    }
  }

  /**
   * Checks that a new leader has the votes of a majority, in both halves of a joint configuration.
   */
  void elected(BrokerWatch broker, GroupLedger ledger, GroupView before, GroupView view) {
    if (!isElected(ledger, view, before.config()) && !isElected(ledger, view, view.config())) {
      violations.add(
          "G2",
          "a majority elects, of the old and of the new members",
          "broker " + broker.id() + ", " + view);
    }
  }

  private static boolean isElected(GroupLedger ledger, GroupView view, GroupConfig config) {
    return hasVotes(ledger, view, config.voters())
        && (!config.isJoint() || hasVotes(ledger, view, config.outgoing()));
  }

  private static boolean hasVotes(GroupLedger ledger, GroupView view, List<Integer> voters) {
    int votes = 0;
    for (int voter : voters) {
      // A vote for oneself is never seen on the network.
      Integer candidate =
          voter == view.selfId()
              ? Integer.valueOf(voter)
              : ledger.votes.get(new GroupLedger.Ballot(view.term(), voter));
      votes += candidate != null && candidate == view.selfId() ? 1 : 0;
    }
    return votes > voters.size() / 2;
  }

  /** A change waits for the last one's commit, unless it rolls back a joint configuration. */
  private void checkOneAtATime(BrokerWatch broker, GroupView before, GroupView view) {
    boolean isWayBack =
        before.config().isJoint() && view.config().voters().equals(before.config().outgoing());
    if (before.configIndex() > view.commitIndex() && !isWayBack) {
      violations.add(
          "G1",
          "one change of members at a time",
          "broker " + broker.id() + ", " + view + ": still uncommitted is " + before.config());
    }
  }

  /**
   * Replicas outside the target are destroyed next, so the Raft group must have reached this very
   * target. An earlier, equal target is not enough: the group may still change to a target that was
   * set between the two.
   */
  void settled(GroupLedger ledger, long targetRevision) {
    GroupConfig config = ledger.committedConfig;
    if (config.targetVersion() < targetRevision) {
      violations.add(
          "G1",
          "a group is settled when it was brought to its target",
          "group "
              + ledger.groupId
              + " is settled at revision "
              + targetRevision
              + "; committed is "
              + config);
    }
  }

  void deleted(long groupId) {
    deleted.add(groupId);
  }

  /**
   * Checks that a replica id is created on one disk only. A second disk would vote again, and vouch
   * for entries that it never had.
   */
  void created(GroupLedger ledger, int replicaId, String incarnation) {
    String first = ledger.disks.putIfAbsent(replicaId, incarnation);
    if (first != null && !first.equals(incarnation)) {
      violations.add(
          "G1",
          "a life runs on one disk",
          "replica "
              + ReplicaId.show(replicaId)
              + " of group "
              + ledger.groupId
              + " has begun on a second disk");
    }
  }

  void destroyed(GroupLedger ledger, int replicaId) {
    GroupConfig config = ledger.committedConfig;
    boolean counts = config.voters().contains(replicaId) || config.outgoing().contains(replicaId);
    if (counts && !deleted.contains(ledger.groupId)) {
      violations.add(
          "G1",
          "a replica goes only when its group does without it",
          "replica "
              + ReplicaId.show(replicaId)
              + " of group "
              + ledger.groupId
              + " was destroyed; committed is "
              + config);
    }
  }

  void removed(long revision, int brokerId, String incarnation) {
    removed.merge(brokerId + " " + incarnation, revision, Math::max);
  }

  void registered(long revision, int brokerId, String incarnation) {
    Long since = removed.get(brokerId + " " + incarnation);
    if (since != null && revision > since) {
      violations.add(
          "G11",
          "a broker that was removed stays out",
          "broker "
              + brokerId
              + " was removed at revision "
              + since
              + " and is back with the same disk at revision "
              + revision);
    }
  }
}
