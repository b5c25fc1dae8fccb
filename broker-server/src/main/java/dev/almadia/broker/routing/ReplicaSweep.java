// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.raft.shard.GroupView;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * Chooses the replicas for each turn of {@link LeaderDuties}: all that are awake, and the sleeping
 * ones in rotation. So a turn's cost does not grow with the number of idle partitions. One thread.
 */
final class ReplicaSweep {
  /** A broker with no more replicas than this visits all of them in each turn. */
  static final int ROTATED_PER_TURN = 1_000;

  private final Replicas replicas;
  private long[] rotation = new long[0];
  private int next;

  ReplicaSweep(Replicas replicas) {
    this.replicas = replicas;
  }

  /**
   * The Raft groups for this turn, ascending.
   *
   * @param unfinished those that the turn must visit even if they sleep
   * @param withDuty those that must stay in the rotation even if their replica is gone
   */
  Set<Long> next(Collection<Long> unfinished, Collection<Long> withDuty) {
    if (next == rotation.length) {
      rotation =
          LongStream.concat(
                  replicas.views().stream().mapToLong(GroupView::groupId),
                  withDuty.stream().filter(id -> replicas.view(id) == null).mapToLong(id -> id))
              .toArray();
      next = 0;
    }
    Set<Long> ids = new TreeSet<>(replicas.awake());
    ids.addAll(unfinished);
    for (int end = Math.min(rotation.length, next + ROTATED_PER_TURN); next < end; next++) {
      ids.add(rotation[next]);
    }
    return ids;
  }
}
