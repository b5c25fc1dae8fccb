// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import java.util.ArrayDeque;

/**
 * Holds the groups whose state machines wait for room in the {@link EntryLoader}. After a start
 * nearly all groups need a load. If each tried again with every tick, the work would grow with the
 * square of their number. Shard thread only.
 */
final class LoadQueue {
  private final ArrayDeque<SlotLoads> waiting = new ArrayDeque<>();

  /** A vital group goes first, because the broker serves nothing without it. */
  void add(SlotLoads loads, boolean isVital) {
    if (isVital) {
      waiting.addFirst(loads);
    } else {
      waiting.addLast(loads);
    }
  }

  /** Gives a turn to so many groups. */
  void release(int groups) {
    for (int left = groups; left > 0 && !waiting.isEmpty(); left--) {
      waiting.removeFirst().leaveLoadQueue();
    }
  }
}
