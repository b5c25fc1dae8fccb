// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing.core;

/** The leader of each Raft group, as known on this broker. Any thread may read. */
public interface LeaderTable {
  /**
   * A leader and its term.
   *
   * @param brokerId 0 if none is known
   */
  record Leader(int brokerId, long term) {}

  Leader NONE = new Leader(0, 0);

  /** Leader of the Raft group; {@link #NONE} if none is known. */
  Leader leaderOf(long raftGroupId);
}
