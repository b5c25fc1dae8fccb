// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.core.record.DataLosses;
import dev.almadia.broker.partition.core.search.Search;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.codec.Searches;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.EmptyReason;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.SearchReport;
import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * One attempt of a {@link PartitionReader} at the local replica: resolves the position, waits for
 * records without a thread, and reads them. Steps run one at a time, on the caller's thread, a
 * timer or the read pool.
 *
 * <p>A view lags by one turn of the shard. An offset above its end may have just been acknowledged
 * to a producer, so it is refused only after a linearizable read of the Raft group.
 */
final class LocalFetch {
  private final BrokerContext broker;
  private final Partition partition;
  private final ReadPool filterLane;
  private final SearchDecoders decoders;
  private final FetchRequest spec;
  private final PartitionReader.Read read;
  private final Deadline waitUntil;
  private final CompletableFuture<OpaqueFetchResponse> done = new CompletableFuture<>();

  /** Whether the replica may answer in this state. */
  private final Predicate<GroupView> mayServe;

  /** Next offset to read, after any filtered records; negative until the position is resolved. */
  private long offset = -1;

  /** Bytes of plain records that the filter has scanned in this attempt. */
  private long filteredBytes;

  private SearchReport searched = SearchReport.getDefaultInstance();

  LocalFetch(
      PartitionReads reads,
      long raftGroupId,
      PartitionReader.Read read,
      Deadline waitUntil,
      Predicate<GroupView> mayServe) {
    this.broker = reads.leaders().broker();
    this.partition = reads.partitions().get(raftGroupId);
    this.filterLane = reads.partitions().filterLane();
    this.decoders = reads.decoders();
    this.spec = read.spec();
    this.read = read;
    this.waitUntil = waitUntil;
    this.mayServe = mayServe;
  }

  /** Reads, or waits and then reads. Fails with NO_LEADER if the replica may not answer. */
  CompletableFuture<OpaqueFetchResponse> start() {
    resolve();
    return done;
  }

  private void resolve() {
    GroupView view = partition.view();
    if (view == null || !mayServe.test(view)) {
      fail(noLeader());
    } else if (partition.stableEnd(view) < spec.getMinOffset()) {
      awaitMinOffset();
    } else if (Positions.needsStore(read.position()) && offset < 0) {
      onReadPool(() -> {
        offset = Positions.resolve(read.position(), view, partition);
        readOrWait(view);
      });
    } else {
      if (offset < 0) {
        offset = Positions.resolve(read.position(), view, partition);
      }
      readOrWait(view);
    }
  }

  private void readOrWait(GroupView view) {
    if (offset > view.highWatermark()) {
      confirmEnd(offset);
      return;
    }
    Decision<Ok> inRange = Positions.checkRange(spec.getTopic(), spec.getPartition(), offset, view);
    if (inRange.isRefused()) {
      fail(inRange.error());
    } else if (offset >= PartitionReader.endOffsetOf(spec)) {
      done.complete(empty(view, EmptyReason.EMPTY_REASON_END_REACHED));
    } else if (offset < partition.stableEnd(view)) {
      read(view);
    } else if (isOver()) {
      done.complete(empty(view, EmptyReason.EMPTY_REASON_CAUGHT_UP));
    } else {
      await(offset + 1);
    }
  }

  private boolean isOver() {
    return waitUntil.isExpired() || read.context().isCancelled();
  }

  /** The position is resolved after this wait, so that "latest" is never below min_offset. */
  private void awaitMinOffset() {
    if (isOver()) {
      confirmEnd(spec.getMinOffset());
    } else {
      await(spec.getMinOffset());
    }
  }

  /** Continues if a linearizable view shows that the partition reaches this offset. */
  private void confirmEnd(long endOffset) {
    Async.whenDone(
        partition.confirmLeader(),
        view -> {
          Decision<Ok> inRange =
              Positions.checkRange(spec.getTopic(), spec.getPartition(), endOffset, view);
          if (inRange.isRefused()) {
            fail(inRange.error());
          } else if (view.highWatermark() - partition.unstableOffsets(view) < spec.getMinOffset()) {
            fail(unstable());
          } else {
            onReadPool(this::resolve);
          }
        },
        error -> fail(noLeader()));
  }

  private void read(GroupView view) {
    Scan.Range range = read.range(view.groupId(), offset).until(partition.stableEnd(view));
    if (Searches.isSearch(spec.getFilter())) {
      Async.whenDone(
          decoders.open(read.topic(), spec.getFilter(), read.call()),
          decoder ->
              run(filterLane, () -> search(view, range, new Search(spec.getFilter(), decoder))),
          this::fail);
      return;
    }
    if (read.sink().filters()) {
      run(filterLane, () -> scan(view, range));
      return;
    }
    Scan cached = partition.scanCached(view, range, read.sink());
    if (cached != null) {
      complete(view, cached);
    } else {
      onReadPool(() -> scan(view, range));
    }
  }

  /** A search answers after each scan, so that its reader sees progress and pays for the work. */
  private void search(GroupView view, Scan.Range range, Search search) {
    Scan scan = partition.scanPooled(view, range, read.sink().searching(search));
    searched = search.report();
    answer(view, scan);
  }

  private void scan(GroupView view, Scan.Range range) {
    answer(view, partition.scanPooled(view, range, read.sink()));
  }

  /** Without a record the wait goes on, until the filter's limit makes the caller queue again. */
  private void answer(GroupView view, Scan scan) {
    if (!scan.batches().isEmpty()) {
      complete(view, scan);
      return;
    }
    if (!scan.losses().isEmpty()) {
      fail(
          DataLosses.givenUp(
              spec.getTopic(),
              spec.getPartition(),
              scan.losses().get(0),
              partition.stableEnd(view)));
      return;
    }
    advance(view, scan);
    if (filteredBytes >= Scan.FILTERED_BYTES_MAX || searched.getRecords() > 0) {
      done.complete(empty(view, EmptyReason.EMPTY_REASON_FILTERED));
    } else if (!read.sink().filters()
        && offset >= partition.stableEnd(view)
        && offset < PartitionReader.endOffsetOf(spec)) {
      // A reader that stops at the end must hear that only markers were left.
      done.complete(empty(view, EmptyReason.EMPTY_REASON_CAUGHT_UP));
    } else {
      readOrWait(view);
    }
  }

  private void advance(GroupView view, Scan scan) {
    offset = scan.nextOffset();
    filteredBytes += scan.filteredBytes();
    read.cursor().remember(view.groupId(), offset, scan.nextIndex());
  }

  /** Waits until the stable end reaches an offset, the replica may not serve, or time is up. */
  private void await(long end) {
    partition.await(
        view -> partition.stableEnd(view) >= end || !mayServe.test(view),
        waitUntil,
        read.context(),
        () -> onReadPool(this::resolve));
  }

  private void onReadPool(Runnable step) {
    run(read.pool(), step);
  }

  private void run(ReadPool pool, Runnable step) {
    Async.whenDone(
        partition.read(
            pool,
            () -> {
              step.run();
              return Ok.OK;
            }),
        ok -> {},
        this::fail);
  }

  private void fail(BrokerError error) {
    done.completeExceptionally(new BrokerException(error));
  }

  private BrokerError unstable() {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_THROTTLED,
            "An open Kafka transaction holds readers back before min_offset. Try again; 'almadia transactions list "
                + spec.getTopic()
                + "' shows it",
            "resource",
            "min_offset",
            "limit",
            0)
        .retryAfter(Errors.RETRY_AFTER_MS);
  }

  private BrokerError noLeader() {
    return Errors.noLeader(spec.getTopic(), spec.getPartition());
  }

  private OpaqueFetchResponse empty(GroupView view, EmptyReason reason) {
    OpaqueFetchResponse.Builder response = response(view, partition.segments().list());
    boolean hasMore =
        reason == EmptyReason.EMPTY_REASON_CAUGHT_UP && response.getHighWatermark() > offset;
    return response
        .setNextOffset(offset)
        .setEmptyReason(hasMore ? EmptyReason.EMPTY_REASON_FILTERED : reason)
        .build();
  }

  private void complete(GroupView view, Scan scan) {
    advance(view, scan);
    read.hold(scan.buffers());
    broker.measurements().traffic().read(read.topic(), scan.records(), scan.bytes());
    done.complete(
        response(view, scan.list()).addAllBatches(scan.batches()).setNextOffset(offset).build());
  }

  private OpaqueFetchResponse.Builder response(GroupView view, SegmentList list) {
    OpaqueFetchResponse.Builder response = OpaqueFetchResponse.newBuilder();
    if (Searches.isSearch(spec.getFilter())) {
      response.setSearch(searched);
    }
    return response
        .setHighWatermark(list.highWatermark(partition.stableEnd(view)))
        .setLogStartOffset(view.logStartOffset())
        .setCompactedBefore(list.compactedBefore())
        .setDeletesRemovedBefore(list.compaction().getDeletesRemovedBefore())
        .setServedBy(broker.brokerId());
  }
}
