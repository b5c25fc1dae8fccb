// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The leader of each Raft group, as known on this broker. Any thread may read. */
public interface LeaderTable {
  /**
   * A leader and its term.
   *
   * @param brokerId 0 if none is known
   */
  record Leader(int brokerId, long term) {}

  /** The replicas that a leader has announced as in sync. */
  record InSync(long term, List<Integer> replicaIds) {}

  Leader NONE = new Leader(0, 0);

  /** Leader of the Raft group; {@link #NONE} if none is known. */
  Leader leaderOf(long raftGroupId);

  /** The newest announcement of another broker; null if none has arrived. */
  default @Nullable InSync inSyncOf(long raftGroupId) {
    return null;
  }
}
