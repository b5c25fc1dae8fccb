// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a Raft group cannot be used. The only write allowed is one that ends the replica.
 *
 * @param what description, with the position if known
 * @param isNewer the data is intact, but a newer version wrote it
 */
record GroupFault(String what, boolean isNewer) {
  static GroupFault damage(String what) {
    return new GroupFault(what, false);
  }

  RestoredGroup restored(long groupId, @Nullable GroupState state) {
    int selfId = state == null ? 0 : state.meta().selfId();
    return isNewer
        ? RestoredGroup.newer(groupId, what, selfId)
        : new RestoredGroup(groupId, what, selfId);
  }

  /**
   * Converts a failure that concerns one Raft group.
   *
   * @throws StoreException the failure itself, if it is neither damage nor newer data
   */
  static GroupFault of(StoreException failure) {
    if (!StoreErrors.isDamage(failure) && failure.reason() != Reason.NEWER_VERSION) {
      throw failure;
    }
    return new GroupFault(
        String.valueOf(failure.getMessage()), failure.reason() == Reason.NEWER_VERSION);
  }
}
