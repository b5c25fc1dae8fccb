// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import java.util.ArrayDeque;

/**
 * Wakes sleeping groups a few at a time, after a start and when a broker goes or returns. All at
 * once, their heartbeats and votes would fill the mailboxes, and the lost messages would cause ever
 * more elections. Shard thread only.
 */
final class WakeQueue {
  /** With so many groups awake, the others wait for some of them to fall asleep. */
  static final int AWAKE_MAX = 3_000;

  private static final int GROUPS_PER_TICK = 256;

  /** Busy groups never fall asleep, so the queue must move in any case. */
  private static final int GROUPS_PER_TICK_MIN = 16;

  private final ArrayDeque<GroupSlot> slots = new ArrayDeque<>();

  void add(GroupSlot slot) {
    slots.addLast(slot);
  }

  /** Wakes the groups of one tick. */
  void release(boolean isCrowded) {
    for (int left = isCrowded ? GROUPS_PER_TICK_MIN : GROUPS_PER_TICK;
        left > 0 && !slots.isEmpty();
        left--) {
      slots.removeFirst().leaveWakeQueue();
    }
  }
}
