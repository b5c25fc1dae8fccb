// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.segment.CompactionRules;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.PassPlan;
import dev.almadia.broker.partition.core.segment.PlainRolls;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.log.LogTrims;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.Backups;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.CompactPartitionResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.RestoreSource;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses and runs the next job of one partition in one term of its leader: a step of a restore, a
 * mark of uploads, a roll, a key index, a step of a pass, or a merge. It runs one at a time. Thread
 * of the segments only.
 */
final class LedPartition {
  private static final Logger LOG = LoggerFactory.getLogger(LedPartition.class);
  private static final long NEVER = Long.MIN_VALUE;
  private static final int SPANS_PER_RETENTION = 8;

  /** A pass that has been due for so long yields to writers no more. */
  private static final long PATIENCE_MS = TimeUnit.MINUTES.toMillis(5);

  /** A call of CompactPartition, and those that came before its pass began. */
  private record Request(
      long highWatermark, CompletableFuture<CompactPartitionResponse> response) {}

  final long term;
  final Partition partition;
  private final SegmentJobs jobs;
  private final SegmentWork work;
  private final BrokerContext broker;
  private final SegmentChanges changes;
  private final PlainRolls plainRolls;
  private final Uploads uploads;

  /** The last list of a tiered topic in which nothing was worth a merge. */
  private SegmentList unmerged = SegmentList.EMPTY;

  private boolean isBusy;
  private boolean isClosed;
  private boolean hasFailed;
  private long retryNanos;
  private String problem = "";

  /** Since when compaction has had something to do. */
  private long dueSinceNanos = NEVER;

  /** Completing it gives the broker's turn for a pass back; null unless one was asked for. */
  private @Nullable CompletableFuture<Ok> passTurn;

  private boolean hasPassTurn;
  private @Nullable CompactionPass pass;

  /** Rolls and the jobs of a pass alternate, so that neither starves the other. */
  private boolean hasJustRolled;

  private @Nullable Request waiting;
  private @Nullable Request served;

  LedPartition(SegmentJobs jobs, Partition partition, long term) {
    this.jobs = jobs;
    this.work = jobs.work;
    this.broker = work.broker;
    this.partition = partition;
    this.term = term;
    this.uploads = new Uploads(work, partition, term, this::advance);
    this.changes = new SegmentChanges(work, partition, term, uploads);
    this.plainRolls = new PlainRolls(work.limits);
    this.retryNanos = broker.nanoTime();
  }

  /** Called about every second. Returns how late the work is, and why it fails. */
  SegmentReport turn(GroupView view, PartitionOfTopic placed) {
    changes.watchHolders(view, !placed.partition().isSettled());
    advance();
    uploads.advance();
    long lateMs =
        dueSinceNanos == NEVER
            ? 0
            : TimeUnit.NANOSECONDS.toMillis(broker.nanoTime() - dueSinceNanos);
    SegmentReport progress =
        SegmentReport.newBuilder()
            .setLateMs(lateMs)
            .setProblem(problem)
            .setUploadLateMs(uploads.lateMs())
            .setStoreProblem(uploads.problem())
            .build();
    partition.segments().setProgress(progress);
    if (hasPassTurn) {
      work.setYielding(jobs.journalLoad() > 0 && lateMs < PATIENCE_MS && work.room(false) > 0);
    }
    return progress;
  }

  /** Whether a job runs, is due or has failed. */
  boolean hasWork() {
    return isBusy
        || hasFailed
        || dueSinceNanos != NEVER
        || waiting != null
        || served != null
        || uploads.hasWork();
  }

  /** Rolls all that the log has now, and then runs a thorough pass. */
  CompletableFuture<CompactPartitionResponse> compact(long highWatermark) {
    Request request =
        new Request(
            highWatermark, waiting == null ? new CompletableFuture<>() : waiting.response());
    waiting = request;
    retryNanos = broker.nanoTime();
    advance();
    return request.response();
  }

  /** The term has ended here. */
  void close() {
    isClosed = true;
    partition.segments().setProgress(SegmentReport.getDefaultInstance());
    refuseRequests(LeaderReads.noLeader(broker, partition.raftGroupId()));
    if (!isBusy) {
      endPass();
    }
  }

  private void advance() {
    if (isBusy || isClosed || broker.isShuttingDown() || retryNanos - broker.nanoTime() > 0) {
      return;
    }

    CompletableFuture<Ok> job;
    try {
      job = nextJob();
    } catch (RuntimeException e) {
      job = CompletableFuture.failedFuture(e);
    }
    if (job != null) {
      isBusy = true;
      Async.whenDone(work.here(job), (ok, thrown) -> ended(thrown));
    }
  }

  private void ended(@Nullable Throwable thrown) {
    isBusy = false;
    hasFailed = thrown != null;
    if (thrown != null) {
      failed(work.causeOf(thrown));
      return;
    }
    problem = "";
    if (pass != null && pass.isOver()) {
      answer(pass.result());
      dueSinceNanos = NEVER;
    }
    if (isClosed || (pass != null && pass.isOver())) {
      endPass();
    }
    advance();
    uploads.advance();
  }

  /** One partition that fails holds up no other. */
  private void failed(Throwable cause) {
    BrokerError error =
        cause instanceof StoreException e
            ? partition.errorOf(e)
            : cause instanceof BrokerException e ? e.error() : Errors.internal(broker.brokerId());
    if (Retryable.is(error)
        && error.reason() != ErrorReason.ERROR_REASON_QUORUM_LOST
        && !Retryable.isOfObjectStore(error)
        && !isOfTheDisk(cause)) {
      // A trim, a change of settings or a copy was in the way. The next turn begins anew.
      waiting = waiting == null ? served : waiting;
      if (served != null && waiting != null && !served.equals(waiting)) {
        Async.whenDone(waiting.response(), served.response()::complete, refusal(served));
      }
      served = null;
    } else {
      String what = String.valueOf(cause.getMessage());
      if (problem.isEmpty() && !broker.isStopping()) {
        LOG.warn(
            "the segments of Raft group {} cannot be changed: {}", partition.raftGroupId(), what);
      }
      problem = what;
      retryNanos = broker.nanoTime() + TimeUnit.MILLISECONDS.toNanos(work.limits.retryMs());
      Metric.SEGMENT_FAILURES.counter(broker.meters()).increment();
      refuseRequests(error);
    }
    endPass();
  }

  private static boolean isOfTheDisk(Throwable cause) {
    return cause instanceof StoreException e && e.reason() == StoreException.Reason.IO;
  }

  private static Consumer<BrokerError> refusal(Request request) {
    return error -> request.response().completeExceptionally(new BrokerException(error));
  }

  private void refuseRequests(BrokerError error) {
    Stream.of(waiting, served)
        .filter(Objects::nonNull)
        .forEach(request -> refusal(request).accept(error));
    waiting = null;
    served = null;
  }

  private void answer(CompactPartitionResponse.Builder result) {
    if (served != null) {
      long compactedBefore =
          Math.max(partition.segments().list().compactedBefore(), changes.view().logStartOffset());
      served
          .response()
          .complete(
              result
                  .setHighWatermark(served.highWatermark())
                  .setCompactedBefore(compactedBefore)
                  .build());
      served = null;
    }
  }

  private void endPass() {
    if (hasPassTurn) {
      work.setYielding(false);
    }
    if (passTurn != null) {
      passTurn.complete(Ok.OK);
    }
    passTurn = null;
    hasPassTurn = false;
    pass = null;
  }

  /** Starts the job that is due; null if none is. */
  private @Nullable CompletableFuture<Ok> nextJob() {
    PartitionOfTopic placed = broker.image().partitionOf(partition.raftGroupId());
    if (placed == null) {
      return null;
    }
    if (partition.restoring() != null) {
      return adopt(placed);
    }
    if (hasFailed && changes.holdsUnlisted()) {
      // No other job may be due, as when a trim has overtaken a roll.
      return changes.commit(SegmentChange.newBuilder(), false, () -> true);
    }
    SegmentChange.Builder mark = uploads.mark();
    if (mark != null) {
      return changes.commit(mark, false, () -> true);
    }
    if (TopicCompaction.isOn(placed.topic().config())) {
      CompletableFuture<Ok> job = nextOfCompaction(placed);
      boolean isDue = job != null || passTurn != null;
      dueSinceNanos = !isDue ? NEVER : dueSinceNanos == NEVER ? broker.nanoTime() : dueSinceNanos;
      problem = isDue ? problem : "";
      return job;
    }
    endPass();
    dueSinceNanos = NEVER;
    if (waiting != null || served != null) {
      refuseRequests(TopicCompaction.checkOn(placed.topic()).error());
    }
    CompletableFuture<Ok> job =
        TopicTiering.isOn(placed.topic().config())
            ? nextOfTiering(placed.topic().config())
            : nextPlainRoll(placed.topic());
    problem = job == null ? "" : problem;
    return job;
  }

  /** Lists the next segments of the partition that this one is restored from. */
  private CompletableFuture<Ok> adopt(PartitionOfTopic placed) {
    RestoreSource source = placed.topic().config().getRestoredFrom();
    SegmentList list = partition.segments().list();
    return work.here(
            work.bucket.call(
                Lane.UPKEEP,
                store ->
                    Backups.manifest(
                        store,
                        new ObjectKeys(source.getClusterId()),
                        source.getGroupIds(placed.partition().partition()),
                        list.state().getRestore().getManifest())))
        .thenCompose(
            manifest -> {
              if (partition.segments().list().version() != list.version()) {
                throw SegmentChanges.outdated();
              }
              return changes.commit(
                  TieringRules.adoption(list, term, manifest, work.limits.adoptedMax()),
                  false,
                  () -> true);
            });
  }

  /**
   * A topic with few records rolls small segments, which would fill its list within two years. So
   * they are merged.
   */
  private @Nullable CompletableFuture<Ok> nextOfTiering(TopicConfig config) {
    GroupView view = changes.view();
    SegmentList list = partition.segments().list();
    LoggedBatch first = firstRollable(view);
    if (first != null
        && (partition.needsCut()
            || TieringRules.isRollDue(config, first, broker.wallMillis())
            || work.limits.isFull(
                partition.loggedBytes() - first.startBytes(),
                view.highWatermark() - first.firstOffset()))) {
      return roll(Long.MAX_VALUE, Long.MAX_VALUE, false);
    }
    if (list.equals(unmerged)
        || !uploads.problem().isEmpty()
        || work.room(false) < 2 * work.limits.bytes()) {
      return null;
    }
    // Retention drops whole segments, so none may span much of it.
    List<Segment> small =
        CompactionRules.merge(
            list,
            list.uploadedCount(),
            work.limits,
            RetentionLimits.of(config).timeMs() / SPANS_PER_RETENTION);
    unmerged = small.isEmpty() ? list : unmerged;
    return small.isEmpty()
        ? null
        : jobs.writes
            .run(() -> jobs.builds.join(partition, changes.newName(), small))
            .thenCompose(
                segment ->
                    changes.commit(
                        SegmentChange.newBuilder().setSegment(segment), false, () -> true));
  }

  private @Nullable CompletableFuture<Ok> nextPlainRoll(TopicImage topic) {
    GroupView view = changes.view();
    if (partition.needsCut() && firstRollable(view) != null) {
      return roll(Long.MAX_VALUE, Long.MAX_VALUE, false);
    }
    boolean mayBeFull = work.limits.isFull(partition.loggedBytes(), view.highWatermark());
    LoggedBatch first = mayBeFull ? firstRollable(view) : null;
    var end =
        new RetentionLimits.LogEnd(
            view.highWatermark(),
            partition.loggedBytes(),
            TimeUnit.NANOSECONDS.toMillis(broker.nanoTime()));
    long endOffset =
        first == null ? 0 : plainRolls.dueBefore(first, end, RetentionLimits.of(topic.config()));
    boolean mayRoll = jobs.journalLoad() <= 1 && work.room(false) > 2 * work.limits.bytes();
    return endOffset > 0 && mayRoll ? roll(endOffset, Long.MAX_VALUE, false) : null;
  }

  private @Nullable CompletableFuture<Ok> nextOfCompaction(PartitionOfTopic placed) {
    GroupView view = changes.view();
    SegmentList list = partition.segments().list();
    CompactionRules rules = CompactionRules.of(placed.topic(), work.limits);
    var end = new RetentionLimits.LogEnd(view.highWatermark(), partition.loggedBytes(), 0);
    var now =
        new CompactionRules.Moment(
            broker.wallMillis(),
            broker::agingMillis,
            jobs.holds.of(placed),
            end,
            work.room(false) < 0);
    boolean isRolled =
        waiting == null || LogTrims.unrolledOffset(view, list) >= waiting.highWatermark();
    Segment unindexed =
        Lists.reverse(list.segments()).stream()
            .filter(segment -> !segment.hasKeys())
            .findFirst()
            .orElse(null);
    // Only uploaded records supersede, so that every manifest is a correct table.
    boolean isTiered = TopicTiering.isOn(placed.topic().config());
    boolean isReady =
        isRolled
            && (waiting == null
                || !isTiered
                || list.isEmpty()
                || TieringRules.restoredEnd(list)
                    >= Math.min(waiting.highWatermark(), list.endOffset()));
    PassPlan plan =
        pass == null && unindexed == null
            ? rules.pass(isTiered ? list.uploadedPart() : list, now, waiting != null && isReady)
            : null;
    boolean hasOtherJob = pass != null || unindexed != null || (plan != null && hasPassTurn);
    askForTurn(pass != null || plan != null);
    if (!(hasJustRolled && hasOtherJob) && list.segments().size() < SegmentList.SEGMENTS_MAX) {
      LoggedBatch first = firstRollable(view);
      if (first != null
          && (!isRolled
              || partition.needsRoll()
              || partition.needsCut()
              || (isTiered && TieringRules.isRollDue(placed.topic().config(), first, now.nowMs()))
              || rules.isRollDue(list, first, now))) {
        hasJustRolled = true;
        return roll(Long.MAX_VALUE, rules.oldMs(now), true);
      }
    }
    hasJustRolled = false;
    if (unindexed != null) {
      return rewrite(List.of(unindexed));
    }
    if (isReady && served == null && pass == null && (plan == null || hasPassTurn)) {
      served = waiting;
      waiting = null;
    }
    if (plan != null && hasPassTurn) {
      long revision = placed.topic().revision();
      pass = new CompactionPass(jobs, changes, partition, plan, () -> revision() == revision);
    }
    if (pass != null) {
      return pass.next();
    }
    answer(CompactPartitionResponse.newBuilder());
    List<Segment> small = plan == null ? rules.merge(list) : List.of();
    return small.isEmpty() ? null : rewrite(small);
  }

  /** The first batch that is in no segment; null if there is none before the stable end. */
  private @Nullable LoggedBatch firstRollable(GroupView view) {
    return LogTrims.unrolledOffset(view, partition.segments().list()) < partition.stableEnd(view)
        ? readLog(() -> partition.trims().firstUnrolled(view))
        : null;
  }

  private long revision() {
    PartitionOfTopic placed = broker.image().partitionOf(partition.raftGroupId());
    return placed == null ? 0 : placed.topic().revision();
  }

  /** A broker runs one pass at a time, which bounds its memory. */
  private void askForTurn(boolean isNeeded) {
    if (!isNeeded) {
      endPass();
    } else if (passTurn == null) {
      CompletableFuture<Ok> turn = new CompletableFuture<>();
      passTurn = turn;
      var unused =
          jobs.passes.run(
              () -> {
                if (!turn.isDone()) {
                  hasPassTurn = true;
                  advance();
                }
                return turn;
              });
    }
  }

  private CompletableFuture<Ok> roll(long endOffsetMax, long oldMs, boolean indexesKeys) {
    if (partition.segments().list().segments().size() >= SegmentList.SEGMENTS_MAX) {
      throw new BrokerException(
          BrokerError.of(
              ErrorReason.ERROR_REASON_PARTITION_LIMIT,
              "The partition has "
                  + SegmentList.SEGMENTS_MAX
                  + " segments; newer records stay in its log"));
    }
    // Queue entries stay in the log if they come later, or if the roll stops before this end.
    long queueBytes = partition.queueBytes();
    long stableEnd = partition.stableEnd(changes.view());
    return jobs.writes
        .run(
            () -> {
              GroupView view = changes.view();
              long firstOffset = LogTrims.unrolledOffset(view, partition.segments().list());
              long endOffset =
                  Math.min(
                      Math.min(endOffsetMax, partition.stableEnd(view)),
                      readLog(() -> partition.trims().log(view)).endOffset());
              if (endOffset <= firstOffset) {
                throw SegmentChanges.outdated();
              }
              // The rewrite that follows needs room too.
              long bytesMax = indexesKeys ? work.room(true) / 4 : Long.MAX_VALUE;
              return jobs.builds.roll(
                  partition,
                  changes.newName(),
                  new SegmentBuilds.Range(firstOffset, endOffset, bytesMax, oldMs),
                  indexesKeys);
            })
        .thenCompose(
            segment -> {
              long endBytes = readLog(() -> partition.trims().bytesBefore(segment.getEndOffset()));
              return changes.commit(
                  SegmentChange.newBuilder()
                      .setSegment(segment)
                      .setEndBytes(endBytes)
                      .setQueueBytes(segment.getEndOffset() >= stableEnd ? queueBytes : 0),
                  true,
                  () -> true);
            });
  }

  /** Gives segments one key index, and removes no record. */
  private CompletableFuture<Ok> rewrite(List<Segment> segments) {
    return jobs.writes
        .run(() -> jobs.builds.rewrite(partition, changes.newName(), segments, offset -> true, 0))
        .thenCompose(
            segment ->
                changes.commit(SegmentChange.newBuilder().setSegment(segment), false, () -> true));
  }

  /** Reports a failed read of the log, so that a damaged replica gets replaced. */
  private <T extends @Nullable Object> T readLog(Supplier<T> read) {
    try {
      return read.get();
    } catch (StoreException e) {
      broker.raft().report(partition.raftGroupId(), e);
      throw e;
    }
  }
}
