// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.raft.shard.GroupView;
import java.util.List;

/** Receives the changes of a coordinator's groups. Runs on the shard thread and must not block. */
public interface CoordinatorListener {
  /**
   * A command raised the group's revision, or deleted the group. Not called for commits, and not
   * for what comes with a checkpoint.
   */
  void groupChanged(String group);

  /** Role, leader or commit of the coordinator changed. */
  void viewChanged(GroupView view);

  /** A transaction was committed, and these parts wait for their release. */
  default void decided(List<DecisionPart> parts) {}

  /** Follows {@link #viewChanged}, with the transactions as they are in that view. */
  default void transactionsAt(GroupView view, TransactionTable transactions) {}
}
