// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.config.GroupConfig;

/**
 * A group to run on a shard.
 *
 * @param groupId the group
 * @param selfId this replica's id if the group is new; a restored group has its own
 * @param config members if the group is new, {@link GroupConfig#UNKNOWN} for a replica that joins
 *     one that runs elsewhere; a restored group has its own
 * @param synced whether an acknowledgement waits for fsync (QUORUM_SYNCED)
 * @param campaignAtOnce this replica should lead if the group is new
 * @param machine the state machine that gets the committed entries
 * @param startTerm if the group is new, its leaders get higher terms than this
 */
public record GroupSpec(
    long groupId,
    int selfId,
    GroupConfig config,
    boolean synced,
    boolean campaignAtOnce,
    StateMachine machine,
    long startTerm) {
  /** A group whose terms begin at 1. */
  public GroupSpec(
      long groupId,
      int selfId,
      GroupConfig config,
      boolean synced,
      boolean campaignAtOnce,
      StateMachine machine) {
    this(groupId, selfId, config, synced, campaignAtOnce, machine, 0);
  }
}
