// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import com.google.common.hash.Hashing;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.LocalSegments;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.SegmentShelf;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.Turns;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.CheckSegmentsRequest;
import dev.almadia.internal.v1.CheckSegmentsResponse;
import dev.almadia.internal.v1.ConfirmObjectRequest;
import dev.almadia.internal.v1.ConfirmObjectResponse;
import dev.almadia.internal.v1.PrepareSegmentRequest;
import dev.almadia.internal.v1.PrepareSegmentRequestOrBuilder;
import dev.almadia.internal.v1.PrepareSegmentResponse;
import dev.almadia.internal.v1.ReadSegmentRequest;
import dev.almadia.internal.v1.ReadSegmentResponse;
import dev.almadia.internal.v1.RepairObjectRequest;
import dev.almadia.internal.v1.RepairObjectResponse;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.ErrorReason;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the files of this broker's replicas in line with their lists. It makes the segments that a
 * leader prepares, copies those that are missing or damaged, and deletes garbage. Public methods
 * may be called on any thread.
 */
public final class SegmentCopies {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentCopies.class);

  /** How long PrepareSegment waits for the file. */
  static final long PREPARE_WAIT_MS = 2_000;

  /** A follower waits for its log for one part in so many of the time that its leader waits. */
  private static final int RANGE_WAIT_PART = 10;

  private static final long RANGE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int JOBS_AT_ONCE = 2;

  private final SegmentWork work;
  private final BrokerContext broker;
  private final LocalSegments local;
  private final SegmentBuilds builds;
  private final SegmentMends mends;
  private final Evictions evictions;
  private final Refills refills;
  private final ObjectRepairs objectRepairs;
  private final Turns preparations;
  private final Turns repairs;

  /** The segment that each partition is preparing. */
  private final Map<Long, Preparation> preparing = new TreeMap<>();

  /** The partitions that are copying listed segments, with the one in work. */
  private final Map<Long, String> repairing = new TreeMap<>();

  /** When a partition whose copies have failed tries again. */
  private final Map<Long, Long> retryNanos = new TreeMap<>();

  // Written by the thread of the segments, read by a scrape.
  private volatile int missingCount;
  private volatile int lostCount;

  private record Preparation(String name, CompletableFuture<Boolean> isHeld) {}

  SegmentCopies(SegmentWork work, SegmentBuilds builds) {
    this.work = work;
    this.broker = work.broker;
    this.local = work.partitions.segments();
    this.builds = builds;
    this.evictions = new Evictions(work);
    this.refills = new Refills(work, builds, this::isInWork);
    this.mends = new SegmentMends(work, builds);
    this.objectRepairs = new ObjectRepairs(work, mends);
    this.preparations = work.newTurns(JOBS_AT_ONCE);
    this.repairs = work.newTurns(JOBS_AT_ONCE);
    Metric.SEGMENTS_MISSING.read(broker.meters(), this, copies -> copies.missingCount);
    Metric.SEGMENTS_LOST.read(broker.meters(), this, copies -> copies.lostCount);
  }

  /** Serves ReadSegment. */
  public CompletableFuture<ReadSegmentResponse> read(ReadSegmentRequest request) {
    long raftGroupId = request.getGroupId();
    if (request.getSalvageBytes() > 0 && request.getPosition() >= 0) {
      return work.partitions
          .get(raftGroupId)
          .read(broker.readPool(), () -> responseOf(DamagedCopy.readFile(local.files(), request)));
    }
    long left = local.shelf(raftGroupId).intactBytes(request.getSegment()) - request.getPosition();
    if (left <= 0 || request.getPosition() < 0) {
      return CompletableFuture.completedFuture(ReadSegmentResponse.getDefaultInstance());
    }
    int length = (int) Math.min(left, work.limits.pieceBytes());
    return work.partitions
        .get(raftGroupId)
        .read(
            broker.readPool(),
            () -> {
              try {
                byte[] piece =
                    local
                        .files()
                        .read(raftGroupId, request.getSegment(), request.getPosition(), length);
                return responseOf(piece);
              } catch (StoreException e) {
                if (e.reason() == StoreException.Reason.INACCESSIBLE) {
                  throw e;
                }
                work.partitions
                    .get(raftGroupId)
                    .segments()
                    .markDamaged(request.getSegment(), String.valueOf(e.getMessage()));
                return ReadSegmentResponse.getDefaultInstance();
              }
            });
  }

  private static ReadSegmentResponse responseOf(byte[] piece) {
    return ReadSegmentResponse.newBuilder()
        .setPiece(UnsafeByteOperations.unsafeWrap(piece))
        .build();
  }

  /** Serves PrepareSegment. */
  public CompletableFuture<PrepareSegmentResponse> prepare(PrepareSegmentRequest request) {
    return work.start(() -> {
      Partition partition = work.partitions.get(request.getGroupId());
      GroupView view = partition.view();
      if (view == null) {
        return CompletableFuture.completedFuture(PrepareSegmentResponse.getDefaultInstance());
      }
      PrepareSegmentResponse.Builder response = stateOf(work, partition, view, request);
      if (!request.hasSegment() || response.getHeld()) {
        return CompletableFuture.completedFuture(response.build());
      }
      Segment segment = request.getSegment();
      if (segment.getUploaded() && !refills.wants(partition, segment)) {
        return CompletableFuture.completedFuture(response.build());
      }
      Preparation job = preparing.get(partition.raftGroupId());
      if ((job == null || job.isHeld.isDone())
          && !segment.getName().equals(repairing.get(partition.raftGroupId()))) {
        job =
            new Preparation(
                segment.getName(),
                awaitRange(partition, request)
                    .thenCompose(ok -> preparations.run(() -> make(partition, request))));
        preparing.put(partition.raftGroupId(), job);
      }
      return answer(response, partition.segments().shelf(), segment, job);
    });
  }

  private boolean isInWork(Partition partition, Segment segment) {
    Preparation job = preparing.get(partition.raftGroupId());
    return (job != null && !job.isHeld.isDone() && job.name.equals(segment.getName()))
        || segment.getName().equals(repairing.get(partition.raftGroupId()));
  }

  /**
   * What a replica has now. A move waits for the files that local retention keeps. A follower is in
   * sync without them, because it can read their objects.
   */
  static PrepareSegmentResponse.Builder stateOf(
      SegmentWork work,
      Partition partition,
      GroupView view,
      PrepareSegmentRequestOrBuilder request) {
    var response = PrepareSegmentResponse.newBuilder().setReplicaId(view.selfId());
    SegmentShelf shelf = partition.segments().shelf();
    SegmentList list = partition.segments().list();
    if (request.hasSegment()) {
      return response.setHeld(shelf.holds(request.getSegment()));
    }
    List<Segment> missing = shelf.missing(list);
    boolean isLearner = view.config().learners().contains(view.selfId());
    boolean hasUploads =
        list.uploadedCount() == 0
            || (work.bucket.checkMarker() && !(isLearner && Refills.areAwaited(work, partition)));
    return response
        .setVersion(list.version())
        .setComplete(missing.isEmpty() && hasUploads)
        .setCopying(!missing.stream().allMatch(shelf::isLost));
  }

  /** Answers when the partition's preparation has ended, or after a while. */
  private CompletableFuture<PrepareSegmentResponse> answer(
      PrepareSegmentResponse.Builder response,
      SegmentShelf shelf,
      Segment segment,
      @Nullable Preparation job) {
    if (job == null) {
      return CompletableFuture.completedFuture(response.build());
    }
    return CompletableFuture.anyOf(
            job.isHeld, work.pause(TimeUnit.MILLISECONDS.toNanos(PREPARE_WAIT_MS)))
        .thenApply(any ->
            response
                .setHeld(shelf.holds(segment))
                .setPending(!job.isHeld.isDone() || !job.name.equals(segment.getName()))
                .build());
  }

  /**
   * Waits briefly until the log has a rolled segment's records. A leader rolls up to its newest
   * commit, of which a follower hears later.
   */
  private CompletableFuture<Ok> awaitRange(Partition partition, PrepareSegmentRequest request) {
    Deadline until = broker.deadlineAfter(work.limits.replicaWaitMs() / RANGE_WAIT_PART);
    BooleanSupplier waits =
        () -> {
          GroupView view = partition.view();
          return request.getRolled()
              && view != null
              && partition.stableEnd(view) < request.getSegment().getEndOffset()
              && !until.isExpired();
        };
    return waits.getAsBoolean()
        ? work.repeat(() -> work.pause(RANGE_PAUSE_NANOS).thenApply(ok -> waits.getAsBoolean()))
        : CompletableFuture.completedFuture(Ok.OK);
  }

  /** Makes a prepared segment. It rolls it from the own log if it can, and copies it otherwise. */
  private CompletableFuture<Boolean> make(Partition partition, PrepareSegmentRequest request) {
    Segment segment = request.getSegment();
    Supplier<CompletableFuture<Segment>> copy =
        () -> work.start(() -> builds.copy(partition, segment, request.getBrokerId(), false));
    CompletableFuture<Segment> made =
        request.getRolled()
            ? builds
                .rollLike(partition, segment)
                .exceptionallyCompose(thrown -> {
                  LOG.debug("segment {} is copied", segment.getName(), work.causeOf(thrown));
                  return copy.get();
                })
            : copy.get();
    return made.handle((held, thrown) -> {
      if (thrown != null) {
        LOG.debug("segment {} is not prepared", segment.getName(), work.causeOf(thrown));
      }
      return thrown == null;
    });
  }

  /** Serves ConfirmObject. */
  public CompletableFuture<ConfirmObjectResponse> confirmObject(ConfirmObjectRequest request) {
    return work.start(() -> evictions.confirm(request));
  }

  /** Serves RepairObject. */
  public CompletableFuture<RepairObjectResponse> repairObject(RepairObjectRequest request) {
    return work.start(() -> CompletableFuture.completedFuture(objectRepairs.take(request)));
  }

  /** Checks a replica's files, and on request its objects. */
  CompletableFuture<CheckSegmentsResponse> check(CheckSegmentsRequest request) {
    Partition partition = work.partitions.get(request.getGroupId());
    SegmentList list = partition.segments().list();
    List<Segment> segments = request.hasSegment() ? List.of(request.getSegment()) : list.segments();
    var response =
        CheckSegmentsResponse.newBuilder()
            .setVersion(list.version())
            .setStartOffset(list.state().getStartOffset())
            .setDigest(Hashing.sha256().hashBytes(list.state().toByteArray()).toString())
            .setSegments(segments.size())
            .setRecords(segments.stream().mapToLong(Segment::getRecords).sum());
    Iterator<Segment> left = segments.iterator();
    return work.repeat(
            () -> {
              if (!left.hasNext()) {
                return CompletableFuture.completedFuture(false);
              }
              Segment segment = left.next();
              if (partition.segments().shelf().isOnlyUploaded(segment)) {
                return CompletableFuture.completedFuture(true);
              }
              return builds
                  .check(partition, segment)
                  .thenApply(isIntact -> {
                    if (!isIntact
                        && !partition.segments().list().current(segment).getUploaded()
                        && response.getProblem().isEmpty()
                        && partition.segments().list().contains(segment)) {
                      response.setProblem(
                          "the segment with offsets "
                              + segment.getFirstOffset()
                              + " to "
                              + (segment.getEndOffset() - 1)
                              + " is missing or has a wrong checksum");
                    }
                    return true;
                  });
            })
        .thenCompose(ok ->
            request.getListsObjects()
                ? ObjectCheck.run(work, partition, request.getReadsObjects())
                : CompletableFuture.completedFuture(""))
        .thenApply(problem ->
            (response.getProblem().isEmpty() ? response.setProblem(problem) : response).build());
  }

  /**
   * Looks at all files once. Called about every second. Returns the partitions that have work left.
   */
  List<Long> turn(List<Partition> listing) {
    List<Long> incomplete = new ArrayList<>();
    preparing.values().removeIf(job -> job.isHeld.isDone());
    retryNanos.values().removeIf(nanos -> nanos - broker.nanoTime() <= 0);
    int missing = 0;
    int lost = 0;
    for (Partition partition : listing) {
      int own = partition.segments().shelf().missing(partition.segments().list()).size();
      missing += own;
      lost += own == 0 ? 0 : partition.segments().report().getLost();
      boolean isEvicting = evictions.evictOld(partition);
      boolean isRefilling = refills.turn(partition);
      if (objectRepairs.turn(partition) || isEvicting || isRefilling || own > 0) {
        incomplete.add(partition.raftGroupId());
      }
      if (own > 0
          && !retryNanos.containsKey(partition.raftGroupId())
          && repairing.putIfAbsent(partition.raftGroupId(), "") == null) {
        repairAll(partition);
      }
    }
    missingCount = missing;
    lostCount = lost;
    objectRepairs.forgetClosed();
    List.copyOf(local.raftGroups()).forEach(this::sweep);
    return incomplete;
  }

  private void sweep(long raftGroupId) {
    SegmentShelf shelf = local.shelf(raftGroupId);
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(raftGroupId);
    // The files stay unless the replica has left for good, because its next life on this broker can
    // use them.
    boolean hasLeft = work.hasLeft(raftGroupId);
    if (hasLeft
        && known != null
        && TopicTiering.wasEverOn(known.topic().config())
        && !shelf.names().isEmpty()) {
      evictions.evictLeft(raftGroupId);
      return;
    }
    try {
      for (String name :
          hasLeft ? shelf.names() : work.partitions.get(raftGroupId).segments().garbage()) {
        local.files().delete(raftGroupId, name);
        shelf.remove(name);
      }
      if (hasLeft) {
        local.raftGroups().remove(raftGroupId);
      }
    } catch (StoreException e) {
      LOG.warn("a segment of Raft group {} is not deleted: {}", raftGroupId, e.getMessage());
    }
  }

  /** Tries each missing segment once. Partitions take turns by segment. */
  private void repairAll(Partition partition) {
    long raftGroupId = partition.raftGroupId();
    Set<String> tried = new HashSet<>();
    Async.whenDone(
        work.repeat(() -> repairs.run(() -> repairNext(partition, tried))),
        (ok, thrown) -> {
          repairing.remove(raftGroupId);
          if (thrown != null && !broker.isStopping()) {
            LOG.warn(
                "Raft group {} cannot copy a segment: {}",
                raftGroupId,
                work.causeOf(thrown).getMessage());
          }
          if (thrown != null || partition.segments().report().getLost() > 0) {
            retryNanos.put(
                raftGroupId,
                broker.nanoTime() + TimeUnit.MILLISECONDS.toNanos(work.limits.retryMs()));
          }
        });
  }

  private CompletableFuture<Boolean> repairNext(Partition partition, Set<String> tried) {
    GroupView view = partition.view();
    SegmentShelf shelf = partition.segments().shelf();
    Segment segment =
        shelf.nextMissing(
            partition.segments().list(),
            one -> !tried.contains(one.getName()) && !isInWork(partition, one));
    // Nothing is copied while the log is replayed, because the files of older lists are gone.
    if (view == null || view.appliedIndex() < view.commitIndex() || segment == null) {
      return CompletableFuture.completedFuture(false);
    }
    tried.add(segment.getName());
    repairing.put(partition.raftGroupId(), segment.getName());
    // An existing file is read again first, because the device's error may have been temporary.
    CompletableFuture<Boolean> isIntact =
        shelf.has(segment.getName())
            ? builds.check(partition, segment)
            : CompletableFuture.completedFuture(false);
    return isIntact
        .thenCompose(intact -> intact ? work.pause(0) : copyFromAny(partition, segment, view))
        .thenApply(ok -> true);
  }

  /** The other members' brokers. Their order differs by segment, which spreads the load. */
  static List<Integer> sourcesOf(SegmentWork work, GroupView view, Segment segment) {
    List<Integer> sources =
        new ArrayList<>(
            SegmentChanges.membersOf(view).stream().map(ReplicaId::broker).distinct().toList());
    sources.remove(Integer.valueOf(work.broker.brokerId()));
    Collections.rotate(sources, segment.getName().hashCode());
    return sources;
  }

  /** Asks the members in turn for a whole file, and then for what is left of theirs. */
  private CompletableFuture<Ok> copyFromAny(Partition partition, Segment segment, GroupView view) {
    List<Integer> sources = sourcesOf(work, view, segment);
    Set<Integer> lacking = new HashSet<>();
    List<Integer> reachable = sources.stream().filter(broker::isReachable).toList();
    Iterator<Integer> left = reachable.iterator();
    return work.repeat(() -> {
      if (lacking.size() == reachable.size()) {
        return mend(partition, segment, reachable.size() == sources.size());
      }
      if (!left.hasNext()) {
        return CompletableFuture.completedFuture(false);
      }
      int source = left.next();
      return builds
          .copy(partition, segment, source, true)
          .handle((held, thrown) -> {
            if (thrown != null && lacks(partition, segment, source, work.causeOf(thrown))) {
              lacking.add(source);
            }
            return thrown != null;
          });
    });
  }

  /** Tries to assemble a segment that no member has whole, and marks it as lost if that fails. */
  private CompletableFuture<Boolean> mend(
      Partition partition, Segment segment, boolean haveAllAnswered) {
    SegmentShelf shelf = partition.segments().shelf();
    return work.start(() -> mends.mend(partition, segment))
        .handle((ok, thrown) -> {
          Throwable cause = thrown == null ? null : work.causeOf(thrown);
          if (cause != null) {
            LOG.debug("segment {} is not put together", segment.getName(), cause);
          }
          boolean mayPass = cause instanceof BrokerException e && Retryable.is(e.error());
          if (haveAllAnswered && !mayPass && !shelf.holds(segment)) {
            shelf.markLost(segment);
          }
          return false;
        });
  }

  /**
   * Whether a copy has failed because its source lacks the segment. Faults of this disk are thrown.
   */
  private boolean lacks(Partition partition, Segment segment, int source, Throwable cause) {
    if (cause instanceof BrokerException e
        && e.error().reason() == ErrorReason.ERROR_REASON_DISK_FULL) {
      throw e;
    }
    if (!(cause instanceof StoreException e)) {
      return false;
    }
    if (e.reason() == StoreException.Reason.CORRUPT) {
      // The source does not know of its damage yet, so it is asked to check its file.
      var request =
          CheckSegmentsRequest.newBuilder()
              .setGroupId(partition.raftGroupId())
              .setSegment(segment)
              .build();
      Async.detach(
          work.call(source, BrokerServiceGrpc.getCheckSegmentsMethod(), request, PREPARE_WAIT_MS));
    } else if (e.reason() != StoreException.Reason.NOT_FOUND) {
      throw e;
    }
    return true;
  }
}
