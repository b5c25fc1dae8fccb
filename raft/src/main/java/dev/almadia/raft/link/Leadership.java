// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.link;

import java.util.List;

/**
 * Announces a Raft group's leader to all brokers, so that brokers without a replica can route
 * calls. The higher term wins.
 *
 * @param leaderBrokerId 0 if the sender lost leadership in this term
 * @param sleepIndex the last index of a leader that sleeps, and so sends no heartbeats; else 0
 * @param inSync the ids of the replicas that are in sync, with the leader's; empty if the sender
 *     lost leadership
 */
public record Leadership(
    long groupId, long term, int leaderBrokerId, long sleepIndex, List<Integer> inSync) {
  public Leadership {
    inSync = List.copyOf(inSync);
  }

  /** News that names only the leader. */
  public Leadership(long groupId, long term, int leaderBrokerId) {
    this(groupId, term, leaderBrokerId, 0, List.of());
  }
}
