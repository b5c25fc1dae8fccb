// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.partition.core.segment.KeptFiles;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.LocalSegments;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.PartitionSegments;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Turns;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.ConfirmObjectRequest;
import dev.almadia.internal.v1.ConfirmObjectResponse;
import dev.almadia.internal.v1.ObjectVerdict;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the files of uploaded segments, each only when its object was just seen whole. That holds
 * for local retention, and for a replica that has left this broker. Thread of the segments only.
 *
 * <p>The leader reads the object once for all replicas. Each then looks for it in its own store,
 * which may be another one. A replica that gets no answer from a leader reads the object itself.
 */
final class Evictions {
  private static final Logger LOG = LoggerFactory.getLogger(Evictions.class);

  /** How long ConfirmObject waits for a read. */
  private static final long CONFIRM_WAIT_MS = 2_000;

  private static final long CALL_MS = CONFIRM_WAIT_MS + 3_000;
  private static final int PARTITIONS_AT_ONCE = 8;

  private final SegmentWork work;
  private final BrokerContext broker;
  private final LocalSegments local;
  private final Turns turns;

  /** The Raft groups whose files are in work, or which pause after that has failed. */
  private final Set<Long> busy = new HashSet<>();

  Evictions(SegmentWork work) {
    this.work = work;
    this.broker = work.broker;
    this.local = work.partitions.segments();
    this.turns = work.newTurns(PARTITIONS_AT_ONCE);
  }

  /** Serves ConfirmObject. */
  CompletableFuture<ConfirmObjectResponse> confirm(ConfirmObjectRequest request) {
    Partition partition = work.partitions.get(request.getGroupId());
    boolean isGarbage = partition.segments().isGarbage(request.getSegment());
    Segment segment =
        partition.segments().list().segments().stream()
            .filter(one -> one.getName().equals(request.getSegment()))
            .findFirst()
            .orElse(null);
    var response = ConfirmObjectResponse.newBuilder();
    if (segment == null || !segment.getUploaded()) {
      return CompletableFuture.completedFuture(
          response
              .setVerdict(
                  segment != null || isGarbage
                      ? ObjectVerdict.OBJECT_VERDICT_UNUSED
                      : ObjectVerdict.OBJECT_VERDICT_UNSPECIFIED)
              .build());
    }
    CompletableFuture<Boolean> isIntact = work.objects.confirm(partition, segment);
    // The read may outlast this call.
    Async.detach(isIntact);
    return CompletableFuture.anyOf(
            isIntact, work.pause(TimeUnit.MILLISECONDS.toNanos(CONFIRM_WAIT_MS)))
        .thenApply(any ->
            response
                .setSegment(segment)
                .setVerdict(
                    isIntact.isDone()
                        ? verdictOf(isIntact.join())
                        : ObjectVerdict.OBJECT_VERDICT_UNSPECIFIED)
                .build());
  }

  private static ObjectVerdict verdictOf(boolean isIntact) {
    return isIntact ? ObjectVerdict.OBJECT_VERDICT_INTACT : ObjectVerdict.OBJECT_VERDICT_LOST;
  }

  /** Starts to delete the files that a replica no longer keeps. Says whether it has any. */
  boolean evictOld(Partition partition) {
    PartitionSegments segments = partition.segments();
    SegmentList list = segments.list();
    if (busy.contains(partition.raftGroupId())) {
      return true;
    }
    KeptFiles kept = list.uploadedCount() == 0 ? null : work.keptFiles(partition);
    if (kept == null || !work.bucket.checkMarker()) {
      return false;
    }
    List<Segment> held = segments.shelf().uploaded(list);
    if (segments.lostObjects().count() > 0) {
      held = held.stream().filter(segment -> !segments.lostObjects().contains(segment)).toList();
    }
    List<Segment> old = kept.evicted(list, held);
    start(partition.raftGroupId(), old, segment -> evict(partition, segment, kept));
    return !old.isEmpty();
  }

  /** Starts to delete the files of a tiered partition whose replica has left this broker. */
  void evictLeft(long raftGroupId) {
    if (!busy.contains(raftGroupId)) {
      start(raftGroupId, local.shelf(raftGroupId).names(), name -> evictLeft(raftGroupId, name));
    }
  }

  private <T> void start(long raftGroupId, List<T> files, Function<T, CompletableFuture<?>> evict) {
    if (files.isEmpty()) {
      return;
    }
    busy.add(raftGroupId);
    Iterator<T> left = files.iterator();
    Async.whenDone(
        work.repeat(
            () -> turns.run(() -> evict.apply(left.next()).thenApply(ok -> left.hasNext()))),
        (ok, thrown) -> {
          if (thrown == null) {
            busy.remove(raftGroupId);
          } else {
            LOG.debug("Raft group {} keeps its files", raftGroupId, work.causeOf(thrown));
            work.after(
                TimeUnit.MILLISECONDS.toNanos(work.limits.retryMs()),
                () -> busy.remove(raftGroupId));
          }
        });
  }

  private CompletableFuture<?> evict(Partition partition, Segment segment, KeptFiles kept) {
    return isSeen(partition, segment)
        .thenAccept(isSeen -> {
          // The list is checked again, because an unsafe recovery may have undone the upload
          // mark.
          if (isSeen && partition.segments().list().current(segment).getUploaded()) {
            partition.segments().shelf().setLastEviction(kept.evictionOf(segment));
            delete(partition.raftGroupId(), segment.getName());
          }
        });
  }

  private CompletableFuture<Boolean> isSeen(Partition partition, Segment segment) {
    long raftGroupId = partition.raftGroupId();
    return Async.orElse(
            askLeader(raftGroupId, segment.getName()), ConfirmObjectResponse.getDefaultInstance())
        .thenCompose(response -> isIntact(partition, segment, response.getVerdict()))
        .thenCompose(isIntact ->
            isIntact ? isStillThere(partition, segment) : CompletableFuture.completedFuture(false));
  }

  /**
   * Whether a segment's object is intact. A lagging follower still lists objects that were swept,
   * so an absent object counts as lost only if the leader lists it. The file stays in both cases.
   */
  private CompletableFuture<Boolean> isIntact(
      Partition partition, Segment segment, ObjectVerdict ofLeader) {
    if (ofLeader == ObjectVerdict.OBJECT_VERDICT_INTACT) {
      return CompletableFuture.completedFuture(true);
    }
    GroupView view = partition.view();
    boolean leads = view != null && view.leadsIn(partition.segments().appliedTerm());
    if (leads || ofLeader == ObjectVerdict.OBJECT_VERDICT_LOST) {
      return work.objects.confirm(partition, segment);
    }
    return work.objects
        .has(partition.raftGroupId(), segment)
        .thenCompose(isThere ->
            isThere
                ? work.objects.confirm(partition, segment)
                : CompletableFuture.completedFuture(false));
  }

  /**
   * Checks that this broker's store has the object now, because the confirming read may be seconds
   * old, or of another store. If it is absent, a full check records the loss.
   */
  private CompletableFuture<Boolean> isStillThere(Partition partition, Segment segment) {
    return work.objects
        .has(partition.raftGroupId(), segment)
        .thenCompose(isThere ->
            isThere
                ? CompletableFuture.completedFuture(true)
                : work.objects.check(partition, segment));
  }

  /** Asks until the leader's read has ended. It fails unless another broker leads. */
  private CompletableFuture<ConfirmObjectResponse> askLeader(long raftGroupId, String name) {
    int leader = work.leaderOf(raftGroupId);
    if (leader == 0 || leader == broker.brokerId()) {
      return Async.refused(LeaderReads.noLeader(broker, raftGroupId));
    }
    var request =
        ConfirmObjectRequest.newBuilder().setGroupId(raftGroupId).setSegment(name).build();
    ConfirmObjectResponse[] last = {ConfirmObjectResponse.getDefaultInstance()};
    return work.repeat(() ->
            work.call(leader, BrokerServiceGrpc.getConfirmObjectMethod(), request, CALL_MS)
                .thenApply(response -> {
                  last[0] = response;
                  return response.hasSegment()
                      && response.getVerdict() == ObjectVerdict.OBJECT_VERDICT_UNSPECIFIED;
                }))
        .thenApply(ok -> last[0]);
  }

  /**
   * Deletes a file of a replica that has left, once the leader confirms that its object is intact
   * or unused. The file may be the last one, because a new replica copies only what local retention
   * keeps.
   */
  private CompletableFuture<?> evictLeft(long raftGroupId, String name) {
    return askLeader(raftGroupId, name)
        .thenCompose(response ->
            switch (response.getVerdict()) {
              case OBJECT_VERDICT_INTACT, OBJECT_VERDICT_UNUSED ->
                  CompletableFuture.completedFuture(true);
              // The next turn asks again. A damaged file stays, for its other batches.
              case OBJECT_VERDICT_LOST ->
                  work.objects
                      .upload(raftGroupId, response.getSegment())
                      .thenApply(ok -> false)
                      .exceptionallyCompose(thrown ->
                          Statuses.unwrap(thrown) instanceof StoreException e
                                  && e.reason() == StoreException.Reason.NOT_FOUND
                              ? CompletableFuture.completedFuture(true)
                              : CompletableFuture.failedFuture(thrown));
              case OBJECT_VERDICT_UNSPECIFIED, UNRECOGNIZED ->
                  CompletableFuture.completedFuture(false);
            })
        .thenAccept(mayGo -> {
          if (mayGo && work.hasLeft(raftGroupId)) {
            delete(raftGroupId, name);
          }
        });
  }

  private void delete(long raftGroupId, String name) {
    try {
      // The shelf forgets the file first, so that a read that misses it does not report damage.
      local.shelf(raftGroupId).remove(name);
      local.files().delete(raftGroupId, name);
    } catch (StoreException e) {
      LOG.warn(
          "an uploaded segment of Raft group {} stays on the disk until the next start: {}",
          raftGroupId,
          e.getMessage());
    }
  }
}
