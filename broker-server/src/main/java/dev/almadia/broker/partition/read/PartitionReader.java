// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.partition.core.record.CodecSet;
import dev.almadia.broker.partition.core.record.RecordFilter;
import dev.almadia.broker.partition.core.record.RecordSetScanner;
import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.broker.partition.log.ReadCursor;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderCall;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.QuotaGate;
import dev.almadia.codec.Searches;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.EmptyReason;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ReadConsistency;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition from a position, which each read advances. Fetch uses a reader once;
 * Subscribe and Consume keep one per partition. One read at a time, on any thread; nothing blocks.
 *
 * <p>Each read goes to the current leader, on this broker or another. If the client allows
 * staleness, a local follower serves as long as it has everything that the leader had within that
 * time. If the follower fails for any reason, the read falls back to the leader.
 */
public final class PartitionReader {
  /** Time that a forwarded read may take beyond its wait. */
  private static final long FORWARD_MARGIN_MS = 5_000;

  private static final long NANOS_PER_MS = 1_000_000;
  private static final long BYTES_DEFAULT = 1 << 20;

  /** Room in a response for the fields beside the batches. */
  private static final int FRAME_BYTES = 1024;

  /**
   * The limits of one read.
   *
   * @param recordsMax 0 for no limit
   * @param bytesMax 0 for the default
   * @param waitMs longest wait for records
   * @param shared null if a forwarded read needs a call of its own
   */
  public record Limits(int recordsMax, long bytesMax, int waitMs, @Nullable SharedPolls shared) {
    public Limits(int recordsMax, long bytesMax, int waitMs) {
      this(recordsMax, bytesMax, waitMs, null);
    }
  }

  private final PartitionReads reads;
  private final Leaders leaders;
  private final BrokerContext broker;
  private final FetchRequest spec;
  private final GrpcSink sink;
  private final ReadCursor cursor;

  /** Null until the first read has found the topic. A new topic of the same name is never read. */
  private @Nullable TopicImage knownTopic;

  /** Start of the next read; always an offset once a read has succeeded. */
  private Position position;

  /**
   * Opens a reader.
   *
   * @param spec a valid request with the partition, first position and options; its limits are
   *     ignored
   */
  PartitionReader(PartitionReads reads, FetchRequest spec, ReadCursor cursor) {
    this.reads = reads;
    this.leaders = reads.leaders();
    this.broker = leaders.broker();
    this.spec = spec;
    this.sink =
        new GrpcSink(
            reads.conversions(),
            CodecSet.of(spec.getAcceptCodecsValueList()),
            RecordFilter.of(spec.getFilter()),
            null);
    this.cursor = cursor;
    this.position = spec.getPosition();
  }

  /** The exclusive end of a request's range; Long.MAX_VALUE if it has none. */
  static long endOffsetOf(FetchRequest spec) {
    return spec.hasEndOffset() ? spec.getEndOffset() : Long.MAX_VALUE;
  }

  /** Sets the start of the next read. */
  void seek(long offset) {
    if (!position.hasOffset() || position.getOffset() != offset) {
      position = Position.newBuilder().setOffset(offset).build();
    }
  }

  /** A response, whose batches are valid until its buffers are released. */
  public record Fetched(OpaqueFetchResponse response, PooledBuffers buffers) {
    static final Fetched NONE =
        new Fetched(OpaqueFetchResponse.getDefaultInstance(), PooledBuffers.NONE);

    /** The heap that its records keep in use. A small piece keeps its whole entry. */
    public long heapBytes() {
      return response.getBatchesCount() == 0
          ? 0
          : Math.max(buffers.bytes(), response.getSerializedSize());
    }
  }

  /**
   * Reads the next records, waiting for them if the limits allow it.
   *
   * @param call cancelling its context ends the wait
   */
  CompletableFuture<Fetched> read(Limits limits, CallContext call) {
    if (knownTopic == null) {
      return reads
          .topics()
          .find(spec.getTopic(), spec.getPartition(), call)
          .thenCompose(topic -> {
            knownTopic = topic;
            return read(limits, call);
          });
    }
    if (spec.getPartition() >= knownTopic.partitions().size()) {
      knownTopic = broker.image().newest(knownTopic);
    }
    Read read = new Read(knownTopic, limits, call);
    return read.start()
        .thenApply(response -> {
          if (Searches.isSearch(spec.getFilter())) {
            settleSearch(response, call);
          }
          checkFits(response, call.clientBytesMax());
          seek(response.getNextOffset());
          return new Fetched(response, read.buffers);
        });
  }

  /** Refuses the answer of a leader that cannot search, and charges the bytes that are not sent. */
  private void settleSearch(OpaqueFetchResponse response, CallContext call) {
    if (!response.hasSearch()) {
      Features.check(Feature.SEARCH, broker.image()).require();
      // That leader has been upgraded since.
      throw new BrokerException(Errors.noLeader(spec.getTopic(), spec.getPartition()));
    }
    Quotas.Usage usage = QuotaGate.usageOf(call.context());
    if (usage != null) {
      usage.out.charge(Math.max(0, response.getSearch().getBytes() - response.getSerializedSize()));
    }
  }

  /**
   * A response has at least one record, however large. A client that has announced a smaller limit
   * would drop it with an error of its own, which names neither the record nor the remedy.
   */
  private void checkFits(OpaqueFetchResponse response, int limit) {
    if (limit >= RecordSetScanner.RECORD_BYTES_MAX && response.getSerializedSize() > limit) {
      throw new BrokerException(
          BrokerError.of(
              ErrorReason.ERROR_REASON_RECORD_TOO_LARGE,
              ("The record at offset "
                      + (response.getNextOffset() - 1)
                      + " of partition "
                      + spec.getPartition())
                  + " exceeds this client's limit; set gRPC's maximum receive message size, and the header "
                  + CallContext.MESSAGE_BYTES_MAX.name()
                  + ", to "
                  + GrpcServers.PUBLIC_READ_BYTES_MAX,
              "size",
              response.getSerializedSize(),
              "limit",
              limit,
              "setting",
              CallContext.MESSAGE_BYTES_MAX.name(),
              "topic",
              spec.getTopic(),
              "partition",
              spec.getPartition()));
    }
  }

  /** One read, including its retries. */
  final class Read implements LeaderCall.Steps<OpaqueFetchResponse> {
    private final TopicImage topic;
    private final Limits limits;
    private final CallContext call;
    private final RetryBudget budget;
    private final Deadline waitUntil;

    /** That of the last attempt. It is set when it is filled, before that attempt completes. */
    private volatile PooledBuffers buffers = PooledBuffers.NONE;

    private boolean needsLeader =
        spec.getConsistency() != ReadConsistency.READ_CONSISTENCY_BOUNDED_STALENESS;

    private Read(TopicImage topic, Limits limits, CallContext call) {
      this.topic = topic;
      this.limits = limits;
      this.call = call;
      this.budget = leaders.budget(call.deadline());
      this.waitUntil = broker.deadlineAfter(limits.waitMs());
    }

    private CompletableFuture<OpaqueFetchResponse> start() {
      return LeaderCall.start(broker, call.hop(), call.context(), budget, this);
    }

    @Override
    public Route route() {
      Route route = leaders.route(topic, spec.getPartition(), call.hop());
      GroupView follower = needsLeader || route instanceof Route.Refused ? null : localFollower();
      return follower == null ? route : new Route.Local(follower.groupId(), follower.term());
    }

    private @Nullable GroupView localFollower() {
      GroupView view =
          broker.raft().view(topic.partitions().get(spec.getPartition()).raftGroupId());
      return view == null || view.role() == Role.LEADER ? null : view;
    }

    @Override
    public CompletableFuture<OpaqueFetchResponse> runLocally(Route.Local local) {
      long raftGroupId = local.raftGroupId();
      CompletableFuture<OpaqueFetchResponse> read =
          needsLeader || localFollower() == null
              ? readLocal(raftGroupId, waitUntil, GroupView::leads)
              : Async.watched(readFollower(raftGroupId))
                  .exceptionallyCompose(thrown -> {
                    needsLeader = true;
                    return start();
                  });
      return read.thenApply(
          response -> response.toBuilder().setHint(leaders.router().hint(raftGroupId)).build());
    }

    private CompletableFuture<OpaqueFetchResponse> readLocal(
        long raftGroupId, Deadline until, Predicate<GroupView> mayServe) {
      return new LocalFetch(reads, raftGroupId, this, until, mayServe).start();
    }

    /** Waits only while the leader's end offset is fresh enough, then asks for it again. */
    private CompletableFuture<OpaqueFetchResponse> readFollower(long raftGroupId) {
      var partition =
          new LeaderEndOffsets.Source(
              topic.name(), topic.topicId(), spec.getPartition(), raftGroupId);
      return reads
          .leaderEnds()
          .endOf(partition, stalenessNanosMax())
          .thenCompose(end -> {
            long neededOffset = Math.max(end.endOffset(), spec.getMinOffset());
            // Not rounded: a wait that ended while this end offset is still cached would
            // begin again with it at once, until the stack is full.
            long freshNanos = stalenessNanosMax() - ageNanos(end);
            Deadline until =
                waitUntil.minimum(
                    Deadline.after(freshNanos, TimeUnit.NANOSECONDS, broker.ticker()));
            return readLocal(
                    raftGroupId,
                    until,
                    view -> reads.partitions().get(raftGroupId).appliedEnd(view) >= neededOffset)
                .thenCompose(response -> onFollowerRead(raftGroupId, ageNanos(end), response));
          });
    }

    private CompletableFuture<OpaqueFetchResponse> onFollowerRead(
        long raftGroupId, long ageNanos, OpaqueFetchResponse response) {
      boolean isOver = waitUntil.isExpired() || call.context().isCancelled();
      boolean hasSkipped =
          !sink.filters()
              && position.hasOffset()
              && response.getNextOffset() > position.getOffset();
      if (response.getEmptyReason() == EmptyReason.EMPTY_REASON_CAUGHT_UP
          && !isOver
          && !hasSkipped) {
        seek(response.getNextOffset());
        return readFollower(raftGroupId);
      }
      if (ageNanos > stalenessNanosMax()) {
        // The read took so long that its result is too stale.
        return Async.refused(Errors.noLeader(topic.name(), spec.getPartition()));
      }
      long ageMs = Math.max(1, (ageNanos + NANOS_PER_MS - 1) / NANOS_PER_MS);
      return CompletableFuture.completedFuture(
          response.toBuilder().setStalenessMs((int) ageMs).build());
    }

    private long stalenessNanosMax() {
      return spec.getMaxStalenessMs() * NANOS_PER_MS;
    }

    private long ageNanos(LeaderEndOffsets.End end) {
      return broker.nanoTime() - end.askedNanos();
    }

    @Override
    public CompletableFuture<OpaqueFetchResponse> forward(int brokerId) {
      SharedPolls shared = limits.shared();
      if (shared == null) {
        return forwardAlone(brokerId);
      }
      return Async.inCall(
          shared.poll(brokerId, forwardedRequest(0), topic.topicId(), call.context()),
          response ->
              response.getBatchesCount() == 0
                  ? forwardAlone(brokerId)
                  : CompletableFuture.completedFuture(response));
    }

    private FetchRequest forwardedRequest(long waitMs) {
      long bytesMax = limits.bytesMax();
      if (call.clientBytesMax() > 0) {
        bytesMax =
            bytesMax == 0 ? call.clientBytesMax() : Math.min(bytesMax, call.clientBytesMax());
      }
      return spec.toBuilder()
          .setPosition(position)
          .setMaxRecords(limits.recordsMax())
          .setMaxBytes(withinQuota(bytesMax))
          .setMaxWaitMs((int) waitMs)
          .clearConsistency()
          .clearMaxStalenessMs()
          .build();
    }

    /** Only the client's broker knows its quota. The value 0 stands for the default. */
    private long withinQuota(long bytes) {
      return Math.min(bytes == 0 ? BYTES_DEFAULT : bytes, QuotaGate.readBytesMax(call.context()));
    }

    private CompletableFuture<OpaqueFetchResponse> forwardAlone(int brokerId) {
      long waitMs = Math.max(0, waitUntil.timeRemaining(TimeUnit.MILLISECONDS));
      PooledBuffers forwarded = reads.partitions().newBuffers();
      return leaders
          .forwarder()
          .unary(
              Leaders.at(brokerId, topic).onBehalfOf(call.caller()),
              DataMethods.readingInto(DataMethods.FETCH, forwarded::take),
              forwardedRequest(waitMs),
              Forwarder.Effect.READ,
              broker.deadlineAfter(waitMs + FORWARD_MARGIN_MS))
          .thenApply(response -> {
            hold(forwarded);
            return response;
          });
    }

    /**
     * Corruption is retried, because a device's error may pass, or another replica may take over.
     */
    @Override
    public boolean isRetryable(BrokerError error, boolean wasForwarded) {
      return !Retryable.isOverload(error)
          && !Retryable.isOfObjectStore(error)
          && (LeaderCall.Steps.super.isRetryable(error, wasForwarded)
              || error.reason() == ErrorReason.ERROR_REASON_DATA_CORRUPTION);
    }

    void hold(PooledBuffers filled) {
      buffers = filled;
    }

    FetchRequest spec() {
      return spec;
    }

    GrpcSink sink() {
      return sink;
    }

    TopicImage topic() {
      return topic;
    }

    Position position() {
      return position;
    }

    ReadPool pool() {
      return broker.readPool().of(call.caller());
    }

    CallContext call() {
      return call;
    }

    Context context() {
      return call.context();
    }

    ReadCursor cursor() {
      return cursor;
    }

    /** The range and limits for reading the local log from an offset. */
    Scan.Range range(long raftGroupId, long offset) {
      long sendBytes =
          call.clientBytesMax() > 0 ? call.clientBytesMax() : GrpcServers.SEND_BYTES_MAX;
      long bytes = withinQuota(limits.bytesMax());
      return new Scan.Range(
          offset,
          cursor.indexOf(raftGroupId, offset),
          endOffsetOf(spec),
          limits.recordsMax() == 0 ? Long.MAX_VALUE : limits.recordsMax(),
          Math.max(
              1, Math.min(bytes, Math.min(sendBytes, GrpcServers.SEND_BYTES_MAX) - FRAME_BYTES)));
    }
  }
}
