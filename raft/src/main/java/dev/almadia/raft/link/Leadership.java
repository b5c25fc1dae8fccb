// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.link;

/**
 * Announces a Raft group's leader to all brokers, so that brokers without a replica can route
 * calls. The higher term wins.
 *
 * @param leaderBrokerId 0 if the sender lost leadership in this term
 * @param sleepIndex the last index of a leader that sleeps, and so sends no heartbeats; else 0
 */
public record Leadership(long groupId, long term, int leaderBrokerId, long sleepIndex) {
  /** The news of a leader that is awake. */
  public Leadership(long groupId, long term, int leaderBrokerId) {
    this(groupId, term, leaderBrokerId, 0);
  }
}
