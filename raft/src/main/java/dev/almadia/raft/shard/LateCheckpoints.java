// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Saves the checkpoints of groups that write too little to reach the next regular one soon. Shard
 * thread only.
 *
 * <p>A group's commit index is stored only with its next write. Without this, a start after a crash
 * would load the last entries of every group into memory at once, and replay the others since its
 * checkpoint.
 */
final class LateCheckpoints {
  /** Two seconds by default. A start loads what was written in this time before the crash. */
  static final int DELAY_TICKS = 40;

  /** Less is not worth a write: 10,000 such groups have 80 MiB to replay. */
  static final long BYTES_MIN = 8 << 10;

  /** The tick at which each group is due, in ascending order. */
  private final Map<GroupSlot, Long> due = new LinkedHashMap<>();

  /** A group that waits already keeps its turn. */
  void add(GroupSlot slot, long nowTick) {
    due.putIfAbsent(slot, nowTick + DELAY_TICKS);
  }

  void remove(GroupSlot slot) {
    due.remove(slot);
  }

  /** Adds the checkpoints that are due to the open round. */
  void save(long nowTick) {
    for (Iterator<Map.Entry<GroupSlot, Long>> all = due.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<GroupSlot, Long> next = all.next();
      if (next.getValue() > nowTick) {
        return;
      }
      all.remove();
      next.getKey().saveState();
    }
  }
}
