// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.partition.core.segment.KeptFiles;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.NotLoaded;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.Turns;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.raft.store.StoreException;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one thread on which a broker makes and deletes segments. Jobs are chains of short steps, so
 * they share it without locks. All futures here complete on that thread.
 */
public final class SegmentWork implements Executor {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentWork.class);

  /** Each step counts as at least this many bytes against the rate. */
  private static final int STEP_BYTES_MIN = 4096;

  /** The passes that yield to writers get one in so many parts of the rate. */
  private static final int YIELDING_PARTS = 8;

  /** The capacity of one queue of jobs. It has room for several jobs of each partition. */
  private static final int JOBS_MAX = 1_000_000;

  /**
   * What the broker allows.
   *
   * @param bytesPerSecond for all steps together; 0 for no limit
   * @param copyBytesPerSecond for copies of listed segments, which are a replica's catching up
   * @param freeBytes of the disk
   * @param reserveBytes the part of them that records may not use
   * @param openSegments each takes a file descriptor, and memory for its index
   * @param processorLoad the share of the time in which the processors have lately worked
   */
  public record Allowance(
      long bytesPerSecond,
      LongSupplier copyBytesPerSecond,
      LongSupplier freeBytes,
      LongSupplier reserveBytes,
      int openSegments,
      DoubleSupplier processorLoad) {}

  final BrokerContext broker;
  final LocalPartitions partitions;
  final SegmentLimits limits;
  final Bucket bucket;
  final SegmentObjects objects;
  final Allowance allowance;
  final Pace steps;
  final Pace copies;
  final ScheduledExecutorService thread;

  /** All rolls write through this buffer, and leave it empty after each step. */
  final ByteBuffer rollBuffer;

  private final Pace yielding;
  private final Forwarder forwarder;
  private final Router router;

  /** The Raft groups whose passes yield to writers. */
  private final Set<Long> yieldingGroups = new HashSet<>();

  /** What all new files have got since the start. */
  long writtenBytes;

  private long openedSegments;

  public SegmentWork(
      Leaders leaders,
      LocalPartitions partitions,
      ScheduledExecutorService thread,
      Allowance allowance) {
    this.broker = leaders.broker();
    this.forwarder = leaders.forwarder();
    this.router = leaders.router();
    this.partitions = partitions;
    this.limits = partitions.segments().limits();
    this.bucket = partitions.segments().bucket();
    this.objects = new SegmentObjects(this, bucket);
    this.thread = thread;
    this.rollBuffer = ByteBuffer.allocate(limits.stepBytes() + limits.blockBytes());
    this.allowance = allowance;
    this.steps =
        new Pace(
            () -> allowance.bytesPerSecond() == 0 ? Long.MAX_VALUE : allowance.bytesPerSecond());
    this.yielding = new Pace(() -> Math.max(1, allowance.bytesPerSecond() / YIELDING_PARTS));
    this.copies = new Pace(allowance.copyBytesPerSecond());
  }

  @Override
  public void execute(Runnable step) {
    after(0, step);
  }

  void after(long nanos, Runnable step) {
    try {
      Future<?> _ = thread.schedule(step, nanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("the broker ends", e);
    }
  }

  CompletableFuture<Ok> pause(long nanos) {
    CompletableFuture<Ok> over = new CompletableFuture<>();
    after(nanos, () -> over.complete(Ok.OK));
    return over;
  }

  /** A future with the same outcome, which completes on the thread of the segments. */
  <T> CompletableFuture<T> onThread(CompletableFuture<T> future) {
    return future.whenCompleteAsync((answer, thrown) -> {}, this);
  }

  /** Starts a job on this thread. What it throws becomes its outcome. */
  <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> job) {
    return Async.startOn(this, job);
  }

  /** Repeats a step until it says false. */
  CompletableFuture<Ok> repeat(Supplier<CompletableFuture<Boolean>> step) {
    CompletableFuture<Ok> done = new CompletableFuture<>();
    repeat(step, done);
    return done;
  }

  private void repeat(Supplier<CompletableFuture<Boolean>> step, CompletableFuture<Ok> done) {
    Async.whenDone(
        start(step),
        (goesOn, thrown) -> {
          if (thrown != null) {
            done.completeExceptionally(thrown);
          } else if (Boolean.TRUE.equals(goesOn)) {
            repeat(step, done);
          } else {
            done.complete(Ok.OK);
          }
        });
  }

  /**
   * Repeats a step at the broker's rate. It returns the bytes that it handled; 0 when it is done.
   */
  CompletableFuture<Ok> paced(LongSupplier step) {
    return repeat(() -> {
      long bytes = step.getAsLong();
      return steps.spend(bytes).thenApply(ok -> bytes > 0);
    });
  }

  /**
   * As {@link #paced}, for work that can wait: it is slower while the partition's pass yields to
   * writers. A step that waits for the object store is repeated.
   */
  CompletableFuture<Ok> unhurried(long raftGroupId, LongSupplier step) {
    return repeat(() -> {
      long bytes;
      try {
        bytes = step.getAsLong();
      } catch (NotLoaded e) {
        return onThread(e.loaded()).thenApply(loaded -> true);
      }
      CompletableFuture<Ok> paid = steps.spend(bytes);
      return yieldingGroups.contains(raftGroupId)
          ? paid.thenCombine(yielding.spend(bytes), (one, other) -> bytes > 0)
          : paid.thenApply(ok -> bytes > 0);
    });
  }

  void setYielding(long raftGroupId, boolean on) {
    if (on) {
      yieldingGroups.add(raftGroupId);
    } else {
      yieldingGroups.remove(raftGroupId);
    }
  }

  <Q, R> CompletableFuture<R> call(
      int brokerId, MethodDescriptor<Q, R> method, Q request, long waitMs) {
    return onThread(
        forwarder.unary(
            Forwarder.Destination.of(brokerId),
            method,
            request,
            Forwarder.Effect.READ,
            broker.deadlineAfter(waitMs)));
  }

  /** The broker that leads a Raft group, as far as known here; 0 for none. */
  int leaderOf(long raftGroupId) {
    return router.leaderOf(raftGroupId).brokerId();
  }

  /** Whether this broker has no replica of a Raft group, and is to get none. */
  boolean hasLeft(long raftGroupId) {
    MetadataImage image = broker.image();
    MetadataImage.PartitionOfTopic known = image.partitionOf(raftGroupId);
    return !partitions.isOpen(raftGroupId)
        && (known == null
            ? image.isDeleted(raftGroupId)
            : !known.partition().touches(broker.brokerId()));
  }

  /** A name for the file of an open segment. No segment has one like it. */
  String newOpenName() {
    return "0-" + ++openedSegments;
  }

  /** Whether a partition uploads its segments now. */
  boolean isTiered(long raftGroupId) {
    MetadataImage.PartitionOfTopic placed = broker.image().partitionOf(raftGroupId);
    return placed != null && TopicTiering.isOn(placed.topic().config());
  }

  /** Which uploaded segments a replica keeps now; null until the metadata has its partition. */
  @Nullable KeptFiles keptFiles(Partition partition) {
    MetadataImage.PartitionOfTopic placed = broker.image().partitionOf(partition.raftGroupId());
    return placed == null
        ? null
        : new KeptFiles(
            placed.topic().config(),
            broker.wallMillis(),
            room(false),
            Math.max(2 * limits.bytes(), allowance.reserveBytes().getAsLong()),
            partition.segments().shelf().lastEviction());
  }

  /**
   * The bytes that a new file may take. Compaction and tiering free space, so they may use half of
   * the reserve.
   */
  long room(boolean freesSpace) {
    long reserveBytes = allowance.reserveBytes().getAsLong();
    return allowance.freeBytes().getAsLong() - (freesSpace ? reserveBytes / 2 : reserveBytes);
  }

  /** Why a job failed. A defect is reported, and any Error is fatal. */
  Throwable causeOf(Throwable thrown) {
    Throwable cause = Statuses.unwrap(thrown);
    if (!(cause instanceof BrokerException || cause instanceof StoreException)) {
      Defects.current().reportUncaught("a job on segments", cause);
    }
    return cause;
  }

  /** Lets so many jobs run at once on this thread. */
  Turns newTurns(int runningMax) {
    return new Turns("queue of jobs on segments", this, runningMax, JOBS_MAX);
  }

  /** Spreads bytes over time. Unused time is not saved up. */
  final class Pace {
    private final LongSupplier bytesPerSecond;
    private long spentUntilNanos = broker.nanoTime();

    private Pace(LongSupplier bytesPerSecond) {
      this.bytesPerSecond = bytesPerSecond;
    }

    /** Charges a step's bytes, and completes when the rate allows the next step. */
    CompletableFuture<Ok> spend(long bytes) {
      long nowNanos = broker.nanoTime();
      long costNanos = (long) (1e9 * Math.max(STEP_BYTES_MIN, bytes) / bytesPerSecond.getAsLong());
      spentUntilNanos = nowNanos + Math.max(0, spentUntilNanos - nowNanos + costNanos);
      return pause(spentUntilNanos - nowNanos);
    }
  }
}
