// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.raft.shard.GroupView;

/** Observes metadata changes on the shard thread of the metadata group. Must not block or throw. */
public interface MetadataListener {
  /**
   * A command changed the image, or a checkpoint replaced it and skipped some revisions.
   *
   * @param before what it was, or the empty image at the first call
   * @param after what it is now; readable from {@link MetadataStateMachine#image()} already
   */
  void imageChanged(MetadataImage before, MetadataImage after);

  /** Role, leader or commit of Raft group 0 changed. */
  default void viewChanged(GroupView view) {}
}
