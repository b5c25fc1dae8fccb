// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.raft.shard.GroupView;

/** Observes metadata changes on the shard thread of the metadata group. Must not block or throw. */
public interface MetadataListener {
  /**
   * A command changed the image, or a checkpoint replaced it and skipped some revisions.
   *
   * @param diff from the previous image, which is empty at the first call, to the one that {@link
   *     MetadataStateMachine#image()} already returns
   */
  void imageChanged(ImageDiff diff);

  /** Role, leader or commit of Raft group 0 changed. */
  default void viewChanged(GroupView view) {}
}
