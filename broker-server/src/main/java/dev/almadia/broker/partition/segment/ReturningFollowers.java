// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.PrepareSegmentRequest;
import dev.almadia.internal.v1.PrepareSegmentResponse;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Asks the running followers that are not in sync whether they have copied the segments, and tells
 * Raft. A follower gets a checkpoint's list long before its files, so its log proves too little.
 * There is one instance for each term of a partition's leader. Thread of the segments only.
 */
final class ReturningFollowers {
  /** The pauses double up to this, because a broker may copy thousands of partitions for hours. */
  private static final int PAUSE_TURNS_MAX = 8;

  private final SegmentWork work;
  private final Partition partition;
  private final long term;
  private final SegmentChanges changes;

  private Set<Integer> awaited = Set.of();
  private boolean isAsking;
  private int pauseTurns;
  private int leftTurns;

  ReturningFollowers(SegmentWork work, Partition partition, long term, SegmentChanges changes) {
    this.work = work;
    this.partition = partition;
    this.term = term;
    this.changes = changes;
  }

  /** Whether the next turn is needed even if the Raft group sleeps. */
  boolean areAwaited() {
    return !awaited.isEmpty();
  }

  /** Called about every second. */
  void watch(GroupView view) {
    Set<Integer> outside = partition.segments().list().isEmpty() ? Set.of() : outsiders(view);
    if (!outside.equals(awaited)) {
      // An answer counts only while its follower stays outside and reachable.
      awaited = outside;
      partition.segments().setCopied(term, Set.of());
      pauseTurns = 1;
      leftTurns = 0;
    }
    if (awaited.isEmpty() || isAsking || --leftTurns > 0) {
      return;
    }
    leftTurns = pauseTurns;
    pauseTurns = Math.min(PAUSE_TURNS_MAX, 2 * pauseTurns);
    isAsking = true;
    long version = partition.segments().list().version();
    Async.whenDone(
        work.start(() -> changes.ask(outside, PrepareSegmentRequest.newBuilder())),
        (responses, thrown) -> {
          isAsking = false;
          if (responses != null && outside.equals(awaited)) {
            partition.segments().setCopied(term, withFilesOf(version, responses));
          }
        });
  }

  private Set<Integer> outsiders(GroupView view) {
    Set<Integer> outside = SegmentChanges.membersOf(view);
    outside.removeIf(replicaId ->
        view.inSync().contains(replicaId) || !work.broker.isReachable(ReplicaId.broker(replicaId)));
    return outside;
  }

  private static Set<Integer> withFilesOf(long version, List<PrepareSegmentResponse> responses) {
    Set<Integer> replicaIds = new TreeSet<>();
    for (PrepareSegmentResponse response : responses) {
      if (response.getVersion() >= version && !response.getCopying()) {
        replicaIds.add(response.getReplicaId());
      }
    }
    return replicaIds;
  }
}
