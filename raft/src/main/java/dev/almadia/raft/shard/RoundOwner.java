// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.LogMark;
import dev.almadia.raft.core.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A persist round's interface to a Raft group. Shard thread only. */
interface RoundOwner {
  long groupId();

  /** Returns the commit index that is stored with the round: {@code RaftCore.notedCommitIndex}. */
  long commitIndex();

  /**
   * The Raft group's writes in a round have the requested durability.
   *
   * @param mark the mark of its newest append in the round; null if it had none
   * @param released messages that waited for the round, in order
   */
  void persisted(@Nullable LogMark mark, List<Message> released);
}
