// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.disk;

import java.util.List;

/**
 * Observes every change of a disk, synchronously and in order. Applying the changes to a copy
 * reproduces the disk's content.
 */
public interface DiskWatcher {
  /**
   * A round is there, and readers see it.
   *
   * @param changes by group
   * @param synced whether it, and all before it, are on stable storage now
   */
  void onRound(List<GroupChange> changes, boolean synced);

  /** A repair in the newest round has written an entry again. */
  default void onRewritten(Rewrite rewrite) {}

  /** All rounds so far are on stable storage, without a new one. */
  default void onSynced() {}

  /**
   * The newest round is gone, which was never synced. Called once for each lost round, the newest
   * first.
   *
   * @param changes what it had changed, to be undone
   */
  default void onLost(List<GroupChange> changes) {}

  /** Everything is gone; the disk is new. */
  default void onWiped() {}

  /** The disk is as it was at some earlier moment, and all of that is on stable storage. */
  default void onPutBack() {}
}
