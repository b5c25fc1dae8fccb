// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.config.GroupConfig;
import org.jspecify.annotations.Nullable;

/**
 * A request that the leader append an entry. No method may block. All are called on the shard
 * thread, except that the mailbox refuses (OVERLOADED, STOPPING) on the proposing thread.
 */
public interface Proposal {
  /**
   * The position that the entry will have in the log.
   *
   * @param term term of the leader
   * @param nextOffset record offset that its first record gets
   * @param lastMaxTimestampMs highest timestamp in the log so far
   * @param nowMs the leader's wall clock
   * @param config the members that must commit the entry
   * @param startOffset where the log starts once the trims before the entry are carried out
   */
  record Place(
      long term,
      long nextOffset,
      long lastMaxTimestampMs,
      long nowMs,
      GroupConfig config,
      long startOffset) {
    /** The same place by another clock. */
    public Place at(long timeMs) {
      return new Place(term, nextOffset, lastMaxTimestampMs, timeMs, config, startOffset);
    }
  }

  /** Approximate size in memory and on the wire, in bytes. */
  int costBytes();

  /**
   * Builds the entry for its position; called at most once. Before a later turn drafts for this
   * group, either the entry is appended, or {@link #onFailed} is called for this proposal and all
   * that were drafted after it in the same turn.
   *
   * @param machine the group's state machine. It has applied at least the first entry of this
   *     leader's term; this leader appended all later entries
   * @return null if there is nothing to append: {@link #onSettled} follows
   */
  @Nullable EntryDraft draft(Place place, StateMachine machine);

  /**
   * Called if the proposal appended nothing, once all entries before it are committed and applied.
   * The state that its draft saw is then final. Either this or onFailed is called, once.
   */
  default void onSettled() {
    throw new IllegalStateException("it has a draft for every place");
  }

  /** Committed, as durable as the group demands, and applied here. Called once, or onFailed is. */
  void onCommitted(long index, long term);

  /** The proposal is not committed, or its outcome is unknown. */
  void onFailed(ProposalFailure failure);
}
