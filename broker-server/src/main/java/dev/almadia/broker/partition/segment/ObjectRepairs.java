// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.PartitionSegments;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Turns;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.RepairObjectRequest;
import dev.almadia.internal.v1.RepairObjectResponse;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import io.grpc.Deadline;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads lost objects again, from this replica's file or another's. It also notices an object that
 * an operator has put back. Thread of the segments only.
 */
final class ObjectRepairs {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectRepairs.class);
  private static final long CALL_MS = 5_000;

  /** The pause between two rounds of a partition doubles up to this many pauses for retries. */
  private static final int PAUSES_MAX = 32;

  private record Round(CompletableFuture<Ok> ended, int pauses, int lostCount) {}

  private final SegmentWork work;
  private final BrokerContext broker;
  private final SegmentMends mends;
  private final Turns turns;
  private final Map<Long, Round> rounds = new TreeMap<>();
  private final Map<Long, Deadline> nextRounds = new TreeMap<>();

  ObjectRepairs(SegmentWork work, SegmentMends mends) {
    this.mends = mends;
    this.work = work;
    this.broker = work.broker;
    this.turns = work.newTurns(2);
  }

  /** Serves RepairObject. */
  RepairObjectResponse take(RepairObjectRequest request) {
    PartitionSegments segments = work.partitions.get(request.getGroupId()).segments();
    Segment segment = request.getSegment();
    if (segments.shelf().holds(segment)) {
      segments
          .lostObjects()
          .add(segment, "another replica has found its object missing or damaged");
    }
    return RepairObjectResponse.newBuilder()
        .setHeld(segments.shelf().holds(segment) && segments.lostObjects().contains(segment))
        .build();
  }

  /** Starts a round that tries each lost object once, if one is due. Says whether any is lost. */
  boolean turn(Partition partition) {
    long raftGroupId = partition.raftGroupId();
    int lostCount = partition.segments().lostObjects().count();
    Round last = rounds.get(raftGroupId);
    if (last != null && !last.ended().isDone()) {
      return true;
    }
    if (lostCount == 0) {
      rounds.remove(raftGroupId);
      nextRounds.remove(raftGroupId);
      return false;
    }
    Deadline next = nextRounds.get(raftGroupId);
    boolean isNews = last == null || lostCount > last.lostCount();
    if (isNews || next == null || next.isExpired()) {
      int pauses = last == null || isNews ? 1 : Math.min(PAUSES_MAX, 2 * last.pauses());
      rounds.put(
          raftGroupId, new Round(Async.watched(round(partition, pauses)), pauses, lostCount));
    }
    return true;
  }

  /** Forgets the partitions that have left this broker. */
  void forgetClosed() {
    rounds.keySet().removeIf(raftGroupId -> !work.partitions.isOpen(raftGroupId));
    nextRounds.keySet().retainAll(rounds.keySet());
  }

  private CompletableFuture<Ok> round(Partition partition, int pauses) {
    Iterator<Segment> left = partition.segments().lostObjects().segments().iterator();
    return work.repeat(() ->
            left.hasNext()
                ? turns.run(() -> repair(partition, left.next())).thenApply(ok -> true)
                : CompletableFuture.completedFuture(false))
        .handle((ok, thrown) -> {
          // A failure is logged only for debugging, since the bucket reports a failing store.
          // The pause is then short, so that repairs resume soon after the store is back.
          if (thrown != null) {
            LOG.debug("a lost object is not repaired", work.causeOf(thrown));
          }
          nextRounds.put(
              partition.raftGroupId(),
              broker.deadlineAfter((thrown == null ? pauses : 1) * work.limits.retryMs()));
          return Ok.OK;
        });
  }

  private CompletableFuture<Ok> repair(Partition partition, Segment segment) {
    PartitionSegments segments = partition.segments();
    if (!segments.lostObjects().contains(segment)) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    if (segments.shelf().holds(segment)) {
      return work.objects
          .upload(partition, segment)
          .thenApply(ok -> {
            segments.lostObjects().remove(segment);
            return ok;
          });
    }
    return work.objects
        .check(partition, segment)
        .thenCompose(isIntact ->
            isIntact || !segment.getSource().isEmpty()
                ? CompletableFuture.completedFuture(Ok.OK)
                : askOthers(partition, segment));
  }

  /** Asks the members in turn, until one has the file. If none has, it tries the damaged copies. */
  private CompletableFuture<Ok> askOthers(Partition partition, Segment segment) {
    GroupView view = partition.view();
    Iterator<Integer> left =
        (view == null ? Set.<Integer>of() : SegmentChanges.membersOf(view))
            .stream()
                .map(ReplicaId::broker)
                .filter(brokerId -> brokerId != broker.brokerId() && broker.isReachable(brokerId))
                .toList()
                .iterator();
    var request =
        RepairObjectRequest.newBuilder()
            .setGroupId(partition.raftGroupId())
            .setSegment(segment)
            .build();
    return work.repeat(() ->
        left.hasNext()
            ? Async.orElse(
                work.call(left.next(), BrokerServiceGrpc.getRepairObjectMethod(), request, CALL_MS)
                    .thenApply(response -> !response.getHeld()),
                true)
            : mend(partition, segment));
  }

  /** Tries to assemble the segment. It never fails, so the round goes on with the other objects. */
  private CompletableFuture<Boolean> mend(Partition partition, Segment segment) {
    return work.start(() -> mends.mend(partition, segment))
        .handle((ok, thrown) -> {
          if (thrown != null) {
            LOG.debug(
                "the object of segment {} is not put together",
                segment.getName(),
                work.causeOf(thrown));
          }
          return false;
        });
  }
}
