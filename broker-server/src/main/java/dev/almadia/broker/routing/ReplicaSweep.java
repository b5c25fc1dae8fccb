// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Chooses the replicas for each turn of a periodic duty: all that are awake, and the sleeping ones
 * in rotation. So a turn's cost does not grow with the number of idle partitions. One thread.
 */
public final class ReplicaSweep {
  /** A broker with no more replicas than this visits all of them in each turn. */
  static final int ROTATED_PER_TURN = 1_000;

  private final RaftGroups raft;
  private long[] rotation = new long[0];
  private int next;

  public ReplicaSweep(RaftGroups raft) {
    this.raft = raft;
  }

  /**
   * The views for this turn, by id.
   *
   * @param unfinished Raft groups that the duty must visit even if they sleep
   */
  public List<GroupView> next(Collection<Long> unfinished) {
    if (next == rotation.length) {
      rotation = raft.views().stream().mapToLong(GroupView::groupId).toArray();
      next = 0;
    }
    Set<Long> ids = new TreeSet<>(raft.awake());
    ids.addAll(unfinished);
    for (int end = Math.min(rotation.length, next + ROTATED_PER_TURN); next < end; next++) {
      ids.add(rotation[next]);
    }
    return ids.stream().map(raft::view).filter(Objects::nonNull).toList();
  }

  /** The ids of those among {@link #next} that this broker leads and may serve. */
  public List<Long> nextLed(Collection<Long> unfinished) {
    return LeaderReads.ledAmong(next(unfinished));
  }
}
