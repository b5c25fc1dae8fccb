// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.broker.partition.log.ReadCursor;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.partition.read.LeaderEndOffsets;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.partition.read.Positions;
import dev.almadia.broker.partition.tier.NotLoaded;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.LongPoll;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.internal.v1.FetchKafkaRequest;
import dev.almadia.internal.v1.KafkaRead;
import dev.almadia.internal.v1.KafkaReadResult;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One Kafka fetch of partitions that this broker should lead, or follows in the client's rack.
 * Steps run one at a time, on the caller's executor or the read pool.
 *
 * <p>A pass reads the partitions in order. It moves to the read pool at the first one that needs
 * the store or a conversion. A pass with too few bytes is dropped, so a waiting fetch holds no
 * records. One wait covers all partitions.
 */
final class LocalKafkaFetch {
  /**
   * A wait ends this often, to notice a shutdown and changes of partitions without a local replica.
   */
  private static final long WAIT_STEP_MS = 500;

  private static final long POOL_PAUSE_MS = 10;

  /** A fetch uses these services. The executor runs its reads from the tail cache. */
  record Parts(
      PartitionReads reads,
      ReadCursor cursors,
      CheckedPieces checked,
      Executor executor,
      ReadPool pool,
      RackReads.Plan rack) {}

  private final Leaders leaders;
  private final BrokerContext broker;
  private final PartitionReads reads;
  private final ReadCursor cursors;
  private final CheckedPieces checked;
  private final FetchKafkaRequest request;
  private final FetchMemory memory;
  private final Context context;
  private final Executor executor;
  private final ReadPool pool;
  private final Deadline until;
  private final RackReads.Plan rack;
  private final CompletableFuture<List<KafkaReadResult>> done = new CompletableFuture<>();

  // The current pass.
  private final List<KafkaReadResult> results = new ArrayList<>();
  private final Map<Long, Predicate<GroupView>> wakers = new LinkedHashMap<>();
  private final List<Runnable> traffic = new ArrayList<>();
  private final List<PooledBuffers> buffers = new ArrayList<>();
  private final List<CompletableFuture<?>> loads = new ArrayList<>();
  private long bytes;
  private int reservedBytes;
  private boolean isFull;

  /** Whether the pass is answered regardless of its size: it has an error, or more can be read. */
  private boolean isDue;

  /** Estimated bytes that the wait still needs. Shard threads lower it. */
  private final AtomicLong missingBytes = new AtomicLong();

  LocalKafkaFetch(Parts parts, FetchKafkaRequest request, FetchMemory memory, Context context) {
    this.reads = parts.reads();
    this.memory = memory;
    this.leaders = reads.leaders();
    this.broker = leaders.broker();

    this.cursors = parts.cursors();
    this.checked = parts.checked();
    this.rack = parts.rack();
    this.request = request;
    this.context = context;
    this.executor = parts.executor();
    this.pool = parts.pool();
    this.until = broker.deadlineAfter(request.getMaxWaitMs());
  }

  CompletableFuture<List<KafkaReadResult>> start() {
    continuePass(false);
    return done;
  }

  CompletableFuture<List<KafkaReadResult>> startOnExecutor() {
    resume(false);
    return done;
  }

  private void continuePass(boolean mayBlock) {
    while (results.size() < request.getReadsCount()) {
      KafkaReadResult result = readOrFail(request.getReads(results.size()), mayBlock);
      if (result == null) {
        return;
      }
      results.add(result);
    }
    if (isDue || bytes >= request.getMinBytes() || isOver()) {
      traffic.forEach(Runnable::run);
      memory.own(buffers);
      done.complete(results);
      return;
    }
    Map<Long, Predicate<GroupView>> conditions = new LinkedHashMap<>(wakers);
    missingBytes.set(request.getMinBytes() - bytes);
    results.clear();
    wakers.clear();
    traffic.clear();
    buffers.forEach(PooledBuffers::release);
    buffers.clear();
    bytes = 0;
    reservedBytes = memory.reserve(0);
    CompletableFuture<Object> woken = new CompletableFuture<>();
    loads.forEach(load -> Async.whenDone(load, (loaded, thrown) -> woken.complete(true)));
    loads.clear();
    LongPoll.awaitAny(
        broker,
        conditions,
        until.minimum(broker.deadlineAfter(WAIT_STEP_MS)),
        context,
        () -> woken.complete(true));
    Async.detach(woken.thenRun(() -> resume(false)));
  }

  /** Timers count whole milliseconds. */
  private boolean isOver() {
    return until.timeRemaining(TimeUnit.MILLISECONDS) <= 0
        || context.isCancelled()
        || broker.isShuttingDown();
  }

  private void resume(boolean mayBlock) {
    try {
      (mayBlock ? pool.executor() : executor).execute(() -> continuePass(mayBlock));
    } catch (RejectedExecutionException e) {
      // The client gets what was read so far, and asks again.
      isFull = true;
      isDue = true;
      Async.schedule(broker, () -> continuePass(false), POOL_PAUSE_MS);
    }
  }

  /** Returns null if the pass continues on another thread. */
  private @Nullable KafkaReadResult readOrFail(KafkaRead read, boolean mayBlock) {
    long raftGroupId = read.getGroupId();
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(raftGroupId);
    Route route = leaders.route(raftGroupId, Hop.DIRECT);
    Partition partition = reads.partitions().get(raftGroupId);
    GroupView view = partition.view();
    LeaderEndOffsets.End leaderEnd = rack.leaderEnds().get(raftGroupId);
    boolean follows =
        leaderEnd != null
            && view != null
            && !RackReads.isBehind(leaderEnd, partition.appliedEnd(view), broker.nanoTime());
    if (!follows && route instanceof Route.Refused refused) {
      return failed(refused.error());
    }
    if (known == null || view == null || !(follows || route instanceof Route.Local)) {
      if (view != null) {
        wakers.put(
            raftGroupId,
            now -> !(leaders.route(raftGroupId, Hop.DIRECT) instanceof Route.NoLeader));
      }
      return KafkaFetches.failure(LeaderReads.noLeader(broker, raftGroupId));
    }
    try {
      return read(read, known, view, mayBlock);
    } catch (NotLoaded e) {
      // The other partitions start their loads too, and the response has those that are ready.
      loads.add(e.loaded());
      return bounds(view, SegmentList.EMPTY).build();
    } catch (StoreException e) {
      return failed(partition.errorOf(e));
    } catch (Exception e) {
      // An undeclared IOException must also fail only its partition, and count as an incident.
      return failed(Async.errorOf(e));
    }
  }

  private @Nullable KafkaReadResult read(
      KafkaRead read, MetadataImage.PartitionOfTopic known, GroupView view, boolean mayBlock) {
    long offset = read.getOffset();
    Integer preferred = rack.preferred().get(view.groupId());
    if (preferred != null) {
      isDue = true;
      return reached(offset, view, SegmentList.EMPTY).setPreferredBrokerId(preferred).build();
    }
    LeaderEndOffsets.End leaderEnd = rack.leaderEnds().get(view.groupId());
    if (leaderEnd != null
        && (offset > view.highWatermark()
            || !RackReads.isFresh(
                leaderEnd,
                reads.partitions().get(view.groupId()).appliedEnd(view),
                broker.nanoTime()))) {
      return awaitCatchUp(offset, view, leaderEnd);
    }
    if (offset > view.highWatermark()) {
      confirmEnd(known, offset);
      return null;
    }
    if (offset < view.logStartOffset() || offset >= endOf(view) || isFull) {
      return withoutRecords(known, offset, view);
    }
    if (reservedBytes == 0) {
      long wantedBytes = request.getReadsList().stream().mapToLong(KafkaRead::getMaxBytes).sum();
      reservedBytes =
          memory.reserve((int) Math.max(1, Math.min(wantedBytes, request.getMaxBytes())));
    }
    long leftBytes = reservedBytes - bytes;
    long bytesMax = Math.max(1, Math.min(read.getMaxBytes(), leftBytes));
    var range =
        new Scan.Range(offset, cursors.indexOf(view.groupId(), offset), bytesMax)
            .until(endOf(view));
    Partition partition = reads.partitions().get(view.groupId());
    SegmentList list = partition.segments().list();
    // A read that found damage has left the damaged bytes in the page cache.
    boolean maySendFiles =
        memory.takesFiles()
            && broker.raft().problem(view.groupId()) == null
            && broker.raft().damage(view.groupId()).isEmpty();
    CheckedPieces.Run run = maySendFiles ? checked.find(logOf(view, list), range) : null;
    if (run != null) {
      count(known, run.records(), run.bytes());
      traffic.add(() ->
          Metric.KAFKA_SENDFILE_BYTES.counter(broker.meters()).increment((double) run.bytes()));
      return reached(run.nextOffset(), view, list).addAllRanges(run.ranges()).build();
    }
    var sink =
        new KafkaSink(
            reads.conversions(),
            known.topic().topicId(),
            (at, nextOffset, records, place) ->
                checked.add(logOf(view, at.list()), at.nextOffset(), nextOffset, records, place));
    Scan scan =
        mayBlock
            ? partition.scanPooled(view, range, sink)
            : partition.scanCached(view, range, sink);
    if (scan == null) {
      resume(true);
      return null;
    }
    if (scan.batches().isEmpty() && scan.nextOffset() >= range.endOffset()) {
      // A restore or a loss can leave a gap at the end, and a consumer moves on only by batches.
      scan.add(
          ByteSlices.share(KafkaBatches.bytesOf(KafkaBatchWriter.empty(scan.nextOffset() - 1))), 0);
    }
    isFull = scan.bytes() >= leftBytes;
    isDue |= isFull;
    if (bytes > 0 && scan.bytes() > bytesMax) {
      scan.buffers().release();
      return withoutRecords(known, offset, view);
    }
    count(known, scan.records(), scan.bytes());
    buffers.add(scan.buffers());
    cursors.remember(view.groupId(), scan.nextOffset(), scan.nextIndex());

    return reached(scan.nextOffset(), view, scan.list())
        .addAllPieces(scan.batches())
        .addAllAborted(request.getReadCommitted() ? sink.aborted() : List.of())
        .build();
  }

  private static CheckedPieces.Log logOf(GroupView view, SegmentList list) {
    return new CheckedPieces.Log(view.groupId(), view.term(), list.version());
  }

  private void count(MetadataImage.PartitionOfTopic known, long records, long readBytes) {
    bytes += readBytes;
    isFull |= bytes >= reservedBytes;
    isDue |= isFull;
    traffic.add(() -> broker.measurements().traffic().read(known.topic(), records, readBytes));
  }

  /** The end of what this fetch may read. */
  private long endOf(GroupView view) {
    return request.getReadCommitted()
        ? reads.partitions().get(view.groupId()).stableEnd(view)
        : view.highWatermark();
  }

  /** A follower that lacks an offset does not know that it is out of range. */
  private KafkaReadResult awaitCatchUp(
      long offset, GroupView view, LeaderEndOffsets.End leaderEnd) {
    boolean wasDue = isDue;
    KafkaReadResult result = reached(offset, view, SegmentList.EMPTY).build();
    isDue = wasDue || RackReads.isOutdated(leaderEnd, broker.nanoTime());
    wakers.put(view.groupId(), now -> now.appliedIndex() > view.appliedIndex());
    return result;
  }

  /**
   * A view lags by a turn, and a deposed leader by more. A consumer would reset its position, so
   * only a linearizable view may refuse it.
   */
  private void confirmEnd(MetadataImage.PartitionOfTopic known, long offset) {
    Async.whenDone(
        reads.partitions().get(known.partition().raftGroupId()).confirmLeader(),
        (view, thrown) -> {
          results.add(
              view == null ? failed(Async.errorOf(thrown)) : withoutRecords(known, offset, view));
          resume(false);
        });
  }

  private KafkaReadResult withoutRecords(
      MetadataImage.PartitionOfTopic known, long offset, GroupView view) {
    Decision<Decision.Ok> inRange =
        Positions.checkRange(known.topic().name(), known.partition().partition(), offset, view);
    return inRange.isRefused()
        ? failed(inRange.error())
        : reached(offset, view, SegmentList.EMPTY).build();
  }

  /** Notes how far the pass has read a partition. */
  private KafkaReadResult.Builder reached(long offset, GroupView view, SegmentList list) {
    long raftGroupId = view.groupId();
    isDue |= offset < endOf(view);
    Partition partition = reads.partitions().get(raftGroupId);
    AtomicLong countedBytes = new AtomicLong(partition.loggedBytes());
    wakers.put(
        raftGroupId,
        now -> {
          if (now.role() != view.role() || endOf(now) <= offset) {
            return now.role() != view.role();
          }
          long logged = partition.loggedBytes();
          // A marker makes records readable that were counted earlier or never.
          return (request.getReadCommitted() && offset < view.highWatermark())
              || missingBytes.addAndGet(-Math.max(1, logged - countedBytes.getAndSet(logged))) <= 0;
        });
    return bounds(view, list);
  }

  private KafkaReadResult.Builder bounds(GroupView view, SegmentList list) {
    Partition partition = reads.partitions().get(view.groupId());
    long logEnd = list.highWatermark(view.highWatermark());
    return KafkaReadResult.newBuilder()
        .setLogStartOffset(view.logStartOffset())
        .setHighWatermark(logEnd)
        .setUnstableOffsets(logEnd - list.highWatermark(partition.stableEnd(view)));
  }

  private KafkaReadResult failed(BrokerError error) {
    isDue = true;
    return KafkaFetches.failure(error);
  }
}
