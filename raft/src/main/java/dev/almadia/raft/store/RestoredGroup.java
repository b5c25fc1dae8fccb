// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

import dev.almadia.raft.core.log.RestoredLog;
import org.jspecify.annotations.Nullable;

/**
 * A group found on disk.
 *
 * @param groupId the group
 * @param log its state; null if damaged
 * @param damage what is wrong with it, naming index and file as far as known; null if sound. A
 *     damaged group is not started and not served; the other groups are
 * @param selfId replica id that it was created with; 0 if that cannot be read
 * @param newer describes data that only a newer version can read; null if none. Such a group is not
 *     started and stays unchanged
 */
public record RestoredGroup(
    long groupId,
    @Nullable RestoredLog log,
    @Nullable String damage,
    int selfId,
    @Nullable String newer) {
  /** An intact Raft group. */
  public RestoredGroup(long groupId, RestoredLog log) {
    this(groupId, log, null, log.selfId(), null);
  }

  /** A damaged Raft group. */
  public RestoredGroup(long groupId, String damage, int selfId) {
    this(groupId, null, damage, selfId, null);
  }

  /** A Raft group whose data a newer version wrote. */
  public static RestoredGroup newer(long groupId, String found, int selfId) {
    return new RestoredGroup(groupId, null, null, selfId, found);
  }
}
