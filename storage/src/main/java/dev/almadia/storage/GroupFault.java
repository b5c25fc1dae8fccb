// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;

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

  /**
   * Converts a failure that concerns one Raft group.
   *
   * @throws StoreException the failure itself, if it concerns the device instead
   */
  static GroupFault of(StoreException failure) {
    if (failure.reason() != Reason.CORRUPT && failure.reason() != Reason.NEWER_VERSION) {
      throw failure;
    }
    return new GroupFault(
        String.valueOf(failure.getMessage()), failure.reason() == Reason.NEWER_VERSION);
  }
}
