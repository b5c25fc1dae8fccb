// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.raft.shard.GroupView;

/**
 * Says what a search of the store by offset or time is worth. The store may lag the log. After the
 * durable index it then has nothing, or entries that a truncation is about to replace. Before the
 * first index it may still have uncommitted entries that a reset is about to remove.
 *
 * <p>The view must be from before the search. A search that finds nothing gives index 0.
 */
final class StoreSearch {
  private StoreSearch() {}

  /** Whether the entry that was found is one of the log. */
  static boolean isOfLog(GroupView view, long found) {
    return found >= view.firstIndex() && found <= view.durableIndex();
  }

  /** An index of the log at or before the entry that was sought. */
  static long scanStart(GroupView view, long found) {
    long next = Math.max(view.firstIndex(), view.durableIndex() + 1);
    return found == 0 ? next : Math.max(view.firstIndex(), Math.min(found, next));
  }
}
