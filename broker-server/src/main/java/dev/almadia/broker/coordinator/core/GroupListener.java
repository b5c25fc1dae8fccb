// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.raft.shard.GroupView;

/** Receives the changes of a coordinator's groups. Runs on the shard thread and must not block. */
public interface GroupListener {
  /**
   * A command raised the group's revision, or deleted the group. Not called for commits, and not
   * for what comes with a checkpoint.
   */
  void groupChanged(String group);

  /** Role, leader or commit of the coordinator changed. */
  void viewChanged(GroupView view);
}
