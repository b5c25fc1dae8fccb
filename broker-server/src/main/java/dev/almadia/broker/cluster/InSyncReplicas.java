// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.ReplicaReports.Reports;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import java.util.TreeSet;

/**
 * Counts the in-sync replicas of a Raft group. A new replica runs but holds no data yet. If it
 * counted, an operator might replace the next disk and lose the only copy.
 */
final class InSyncReplicas {
  /** A replica may lack this many entries, because brokers do not report at the same moment. */
  private static final long LACKED_ENTRIES_MAX = 1_000;

  private InSyncReplicas() {}

  /**
   * Counts the voters that run and have almost no lag.
   *
   * @param leader what the Raft group's leader says of itself
   */
  static int count(ReplicaReport leader, Reports reports) {
    GroupConfig config = GroupConfigCodec.decode(leader.getConfig().toByteArray());
    TreeSet<Integer> voters = new TreeSet<>(config.voters());
    voters.addAll(config.outgoing());
    return (int) voters.stream().filter(replica -> isInSync(replica, leader, reports)).count();
  }

  /** Counts the same from the leader's own view of its followers, without asking them. */
  static int count(GroupView leader, List<PeerStatus> followers) {
    int count = 1;
    for (PeerStatus follower : followers) {
      boolean votes = !leader.config().learners().contains(follower.replicaId());
      if (votes
          && follower.active()
          && follower.matchIndex() + LACKED_ENTRIES_MAX >= leader.commitIndex()) {
        count++;
      }
    }
    return count;
  }

  private static boolean isInSync(int replica, ReplicaReport leader, Reports reports) {
    ReplicaReport report = reports.of(ReplicaId.broker(replica), leader.getGroupId());
    return report != null
        && report.getLife() == ReplicaId.life(replica)
        && report.getProblem().isEmpty()
        && report.getLastIndex() + LACKED_ENTRIES_MAX >= leader.getCommitIndex();
  }
}
