// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * Delays the answers of failed loads, because their receivers ask again at once. An answer waits
 * for the next tick, and for longer while its entry is damaged. Shard thread only.
 */
final class FailedLoads {
  /** A range may include intact entries, so its end alone would not do. */
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  private record Waiting(long groupId, long index, long sinceNanos, Runnable answer) {}

  private final DamagedEntries damage;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

  FailedLoads(DamagedEntries damage) {
    this.damage = damage;
  }

  void add(long groupId, long index, long nowNanos, Runnable answer) {
    waiting.addLast(new Waiting(groupId, index, nowNanos, answer));
  }

  void tick(long nowNanos) {
    for (int left = waiting.size(); left > 0; left--) {
      Waiting one = waiting.removeFirst();
      if (nowNanos - one.sinceNanos() < WAIT_NANOS_MAX
          && damage.covers(one.groupId(), one.index())) {
        waiting.addLast(one);
      } else {
        one.answer().run();
      }
    }
  }
}
