// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.segment.SegmentSalvage;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.PartitionSegments;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.LossServiceGrpc;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.internal.v1.SetSegmentAsideRequest;
import dev.almadia.internal.v1.SetSegmentAsideResponse;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Gives up the batches of segments that no replica and no object has. It looks at the segments that
 * the leader knows to be damaged or missing, and reads all their copies. Any thread.
 */
public final class SegmentLosses {
  private static final long CALL_MS = 30_000;

  private final SegmentJobs jobs;
  private final SegmentWork work;
  private final SegmentMends mends;

  /** Takes a segment that cannot be put together. */
  private interface Step {
    CompletableFuture<?> run(SegmentMends.Copies copies, SegmentSalvage.Result found);
  }

  SegmentLosses(SegmentJobs jobs) {
    this.jobs = jobs;
    this.work = jobs.work;
    this.mends = new SegmentMends(work, jobs.builds);
  }

  /** What would be lost, ascending. This broker must lead, and all replicas must answer. */
  public CompletableFuture<List<DamagedRange>> plan(long raftGroupId) {
    Partition partition = work.partitions.get(raftGroupId);
    List<DamagedRange> ranges = new ArrayList<>();
    return forEachLost(
            partition,
            (copies, found) ->
                CompletableFuture.completedFuture(ranges.addAll(rangesOf(copies.segment(), found))))
        .thenApply(ok -> ranges);
  }

  /** Replaces the segments by ones without these batches. It fails before it would lose others. */
  public CompletableFuture<Void> giveUp(long raftGroupId, List<DamagedRange> planned) {
    if (planned.isEmpty()) {
      return CompletableFuture.allOf();
    }
    return forEachLost(
            work.partitions.get(raftGroupId),
            (copies, found) -> {
              if (!rangesOf(copies.segment(), found).stream()
                  .allMatch(range -> isPlanned(range, planned))) {
                throw new BrokerException(
                    BrokerError.of(
                        ErrorReason.ERROR_REASON_CONFIRMATION_NEEDED,
                        "Segment "
                            + copies.segment().getName()
                            + " has damage that the plan does not name; plan again"));
              }
              return jobs.runAlone(raftGroupId, changes -> replace(changes, copies, found));
            })
        .thenAccept(ok -> {});
  }

  private static boolean isPlanned(DamagedRange range, List<DamagedRange> planned) {
    return planned.stream()
        .anyMatch(one ->
            one.getFromOffset() <= range.getFromOffset()
                && range.getToOffset() <= one.getToOffset());
  }

  private CompletableFuture<Ok> replace(
      SegmentChanges changes, SegmentMends.Copies copies, SegmentSalvage.Result found) {
    Segment segment = copies.segment();
    PartitionSegments segments = copies.partition().segments();
    // An intact copy may have turned up since the survey.
    BooleanSupplier isWanted = () -> damagedOf(segments).contains(segment);
    return setAsideEverywhere(copies)
        .thenCompose(ok -> mends.write(copies, changes.newName(segment.getFirstOffset()), found))
        .thenCompose(made -> {
          if (!isWanted.getAsBoolean()) {
            throw SegmentChanges.outdated();
          }
          return changes.commit(SegmentChange.newBuilder().setSegment(made), false, isWanted);
        });
  }

  /** Has every replica keep its old file, whose read errors may turn out to be temporary. */
  private CompletableFuture<?> setAsideEverywhere(SegmentMends.Copies copies) {
    var request =
        SetSegmentAsideRequest.newBuilder()
            .setGroupId(copies.partition().raftGroupId())
            .setSegment(copies.segment().getName())
            .build();
    List<CompletableFuture<SetSegmentAsideResponse>> calls = new ArrayList<>();
    calls.add(setAside(request));
    copies
        .others()
        .forEach(brokerId ->
            calls.add(
                work.call(brokerId, LossServiceGrpc.getSetSegmentAsideMethod(), request, CALL_MS)));
    return work.onThread(Async.all(calls));
  }

  /** Serves SetSegmentAside. */
  public CompletableFuture<SetSegmentAsideResponse> setAside(SetSegmentAsideRequest request) {
    return work.start(() -> {
      try {
        work.partitions.segments().files().setAside(request.getGroupId(), request.getSegment());
        return CompletableFuture.completedFuture(SetSegmentAsideResponse.getDefaultInstance());
      } catch (StoreException e) {
        return Async.refused(
            BrokerError.of(
                ErrorReason.ERROR_REASON_DATA_CORRUPTION,
                "Broker "
                    + work.broker.brokerId()
                    + " "
                    + e.getMessage()
                    + "; move that file away, and plan again",
                "broker_id",
                work.broker.brokerId()));
      }
    });
  }

  private static List<Segment> damagedOf(PartitionSegments segments) {
    return Stream.concat(
            segments.lostObjects().segments().stream(),
            segments.shelf().missing(segments.list()).stream())
        .toList();
  }

  private CompletableFuture<Ok> forEachLost(Partition partition, Step step) {
    Iterator<Segment> left = damagedOf(partition.segments()).iterator();
    return work.repeat(() ->
            left.hasNext()
                ? visit(partition, left.next(), step)
                : CompletableFuture.completedFuture(false))
        .exceptionallyCompose(thrown ->
            Statuses.unwrap(thrown) instanceof StoreException e
                ? Async.refused(partition.errorOf(e))
                : CompletableFuture.failedFuture(thrown));
  }

  private CompletableFuture<Boolean> visit(Partition partition, Segment segment, Step step) {
    if (segment.getUploaded() && !work.bucket.checkMarker()) {
      throw work.bucket.error(
          "it is not known to be this cluster's, so a missing object proves no loss");
    }
    var copies = new SegmentMends.Copies(partition, segment, mends.othersOf(partition));
    return mends
        .survey(copies)
        .thenCompose(found ->
            found.isOriginal()
                ? CompletableFuture.completedFuture(true)
                : step.run(copies, found).thenApply(done -> true));
  }

  /** The offsets that a salvage loses. The range is empty if only the file's checksum is lost. */
  private static List<DamagedRange> rangesOf(Segment segment, SegmentSalvage.Result found) {
    List<LostRange> ranges =
        found.unreadable().isEmpty()
            ? List.of(LostRanges.of(segment.getFirstOffset(), segment.getFirstOffset(), 0))
            : found.unreadable();
    return ranges.stream()
        .map(range ->
            LostRanges.asDamage(
                range, "no copy of the file " + segment.getName() + ".segment is intact there"))
        .toList();
  }
}
