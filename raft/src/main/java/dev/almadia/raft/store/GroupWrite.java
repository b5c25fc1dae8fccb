// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One Raft group's changes in a round; a round has at most one per group. They are applied in field
 * order.
 *
 * @param groupId the group
 * @param create if not null: the group starts here as this replica; it must not exist, and if it
 *     did, the new life must be higher than the one that was destroyed
 * @param destroy the group and all its rows go, leaving a tombstone that says which life it was
 * @param hardState if not null: new term and vote
 * @param reset if not null: all stored entries go and the log starts there; the round is to be
 *     synced, and nothing is truncated in it
 * @param truncateFrom if not 0: stored entries from this index on go first
 * @param entries consecutive; the first continues the stored log after the truncation. The store
 *     also tracks the configurations among them (kind CONFIG, payload {@link
 *     dev.almadia.raft.core.config.GroupConfigCodec}) until they are removed
 * @param commitIndex index known to be committed, to shorten the next restart; 0 if not known. The
 *     store keeps min(this, last index)
 * @param logStart if not null: the log is trimmed up to this entry, which must be stored and
 *     covered by the commit index; a position at or before the current start changes nothing
 * @param checkpoint if not null: replaces the stored one. Unless this write resets the log, its
 *     entry must be in the log after the write. A trimmed or reset log needs a checkpoint at or
 *     after its start
 */
public record GroupWrite(
    long groupId,
    @Nullable NewReplica create,
    boolean destroy,
    @Nullable HardState hardState,
    @Nullable LogReset reset,
    long truncateFrom,
    List<Entry> entries,
    long commitIndex,
    @Nullable LogStart logStart,
    @Nullable Checkpoint checkpoint) {
  /** A write that changes neither the log start nor the checkpoint. */
  public GroupWrite(
      long groupId,
      @Nullable NewReplica create,
      boolean destroy,
      @Nullable HardState hardState,
      long truncateFrom,
      List<Entry> entries,
      long commitIndex) {
    this(groupId, create, destroy, hardState, null, truncateFrom, entries, commitIndex, null, null);
  }
}
