// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.ReplicaId;
import java.util.List;

/**
 * A leader's report on its Raft group.
 *
 * @param leaderBrokerId the leading broker
 * @param config the members in effect
 * @param lastIndex the last index of the leader's log
 * @param followers the progress of the other replicas
 * @param logBytes size of the log; 0 if unknown
 */
public record RaftGroupReport(
    int leaderBrokerId,
    GroupConfig config,
    long lastIndex,
    List<Follower> followers,
    long logBytes) {
  public RaftGroupReport {
    followers = List.copyOf(followers);
  }

  /**
   * A follower or learner.
   *
   * @param replicaId the replica
   * @param matchIndex index up to which it is known to hold the log
   * @param isActive it was heard within an election timeout
   */
  public record Follower(int replicaId, long matchIndex, boolean isActive) {}

  /** Index up to which a replica holds the log; the last one for the leader's own. */
  long matchOf(int replicaId) {
    for (Follower follower : followers) {
      if (follower.replicaId() == replicaId) {
        return follower.matchIndex();
      }
    }
    return config.voters().contains(replicaId) ? lastIndex : 0;
  }

  /** Whether a broker now has all that the best follower had at an earlier report. */
  public boolean hasKeptUp(int brokerId, RaftGroupReport earlier) {
    long goalIndex = earlier.followers.stream().mapToLong(Follower::matchIndex).max().orElse(0);
    return followers.stream()
        .anyMatch(
            one -> ReplicaId.broker(one.replicaId()) == brokerId && one.matchIndex() >= goalIndex);
  }
}
