// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.link;

/**
 * Announces a Raft group's leader to all brokers, so that brokers without a replica can route
 * calls. The higher term wins.
 *
 * @param leaderBrokerId 0 if the sender lost leadership in this term
 */
public record Leadership(long groupId, long term, int leaderBrokerId) {}
