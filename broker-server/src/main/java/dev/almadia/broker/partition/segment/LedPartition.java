// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.segment.FirstSegment;
import dev.almadia.broker.partition.core.segment.Job;
import dev.almadia.broker.partition.core.segment.JobProblems;
import dev.almadia.broker.partition.core.segment.PlannerState;
import dev.almadia.broker.partition.core.segment.PlannerState.PassStage;
import dev.almadia.broker.partition.core.segment.SegmentFacts;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentPlanner;
import dev.almadia.broker.partition.log.BatchLookup;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.CompactPartitionResponse;
import dev.almadia.v1.ErrorReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the jobs of one partition in one term of its leader, one at a time. It gathers the facts,
 * asks {@link SegmentPlanner} for a job, and reports how the job went. Thread of the segments only.
 */
final class LedPartition {
  private static final Logger LOG = LoggerFactory.getLogger(LedPartition.class);

  final long term;
  private final Partition partition;
  private final SegmentJobs jobs;
  private final SegmentWork work;
  private final BrokerContext broker;
  private final SegmentPlanner planner;
  final PartitionBackup backup;
  private final SegmentChanges changes;
  private final ReturningFollowers returning;
  private final JobRunner runner;
  private final PassTurn passTurn;
  private final CompactionRequests requests = new CompactionRequests();
  private final JobProblems problems = new JobProblems();

  private PlannerState state = PlannerState.INITIAL;
  private boolean isBusy;
  private boolean isClosed;

  /** Whether a replica's disk was low when the first segment was last seen cut. */
  private boolean isDiskLow;

  /** Lets an operator's change start; null if none waits. */
  private @Nullable CompletableFuture<Ok> waiting;

  /** The kind of the job that runs, or ran last. */
  private Job.Kind kind = Job.Kind.BASIC;

  LedPartition(SegmentJobs jobs, Partition partition, long term) {
    this.jobs = jobs;
    this.work = jobs.work;
    this.broker = work.broker;
    this.partition = partition;
    this.term = term;
    this.planner = new SegmentPlanner(work.limits);
    this.backup = new PartitionBackup(jobs, partition, term, this::advance);
    this.changes = new SegmentChanges(work, partition, term, backup);
    this.returning = new ReturningFollowers(work, partition, term, changes);
    this.runner = new JobRunner(jobs, partition, term, changes);
    this.passTurn = new PassTurn(jobs, partition.raftGroupId(), this::onPassTurn);
  }

  /** Called about every second. Returns how late the work is, and why it fails. */
  SegmentReport turn(GroupView view, PartitionOfTopic placed) {
    changes.watchHolders(view, !placed.partition().isSettled());
    returning.watch(view);
    watchDisks();
    backup.measure(view, () -> unrolledMs(view));
    advance();
    backup.advance();
    SegmentReport progress =
        backup.report().setLateMs(state.lateMs(broker.nanoTime())).setProblem(problem()).build();
    partition.segments().setProgress(progress);
    if (state.pass() == PassStage.RUNNING) {
      passTurn.adjustRate(progress.getLateMs());
    }
    return progress;
  }

  /** The answer comes from the shard, and the partition may be asleep by the next turn. */
  private void watchDisks() {
    if (!FirstSegment.isCut(partition.segments().list())) {
      isDiskLow = false;
      return;
    }
    Async.whenDone(
        work.onThread(partition.space().isDiskLow()),
        (isLow, thrown) -> {
          boolean wasLow = isDiskLow;
          isDiskLow = Boolean.TRUE.equals(isLow);
          if (isDiskLow && !wasLow) {
            advance();
          }
        });
  }

  private String problem() {
    return partition.segments().list().isFull()
        ? "it has "
            + SegmentList.SEGMENTS_MAX
            + " segments, which is the limit, so newer records stay in its log; trim it, or shorten its retention"
        : problems.first();
  }

  /** The append time of the first record that is in no segment; now if it cannot be read. */
  private long unrolledMs(GroupView view) {
    try {
      LoggedBatch first = runner.firstUnrolled(view);
      return first == null ? broker.wallMillis() : first.appendTimeMs();
    } catch (StoreException | BrokerException e) {
      // The roll reads the same batch, and reports the failure.
      return broker.wallMillis();
    }
  }

  /** Whether a job runs, is due or has failed. */
  boolean hasWork() {
    return isBusy
        || waiting != null
        || state.hasWork()
        || backup.hasWork()
        || returning.areAwaited();
  }

  /** Rolls the log up to an offset, and then runs a thorough pass. */
  CompletableFuture<CompactPartitionResponse> compact(long endOffset) {
    CompletableFuture<CompactPartitionResponse> response = requests.add();
    setState(state.afterRequest(endOffset));
    advance();
    return response;
  }

  /**
   * Runs an operator's change of the list between two jobs. A pass starts anew after it, because it
   * would leave the new segment out, and still remove the tombstones of its values.
   */
  CompletableFuture<Ok> runAlone(Function<SegmentChanges, CompletableFuture<Ok>> change) {
    if (waiting != null) {
      return Async.refused(Errors.throttled("changes of a partition's segments at a time", 1));
    }
    waiting = new CompletableFuture<>();
    CompletableFuture<Ok> done =
        waiting.thenCompose(ok -> {
          isBusy = true;
          requests.waitAgain();
          setState(state.afterFailure(Job.Kind.PASS).afterSuccess());
          return work.start(() -> change.apply(changes))
              .whenComplete((changed, thrown) -> isBusy = false);
        });
    advance();
    return done;
  }

  /** The term has ended here. A job that runs keeps the turn for a pass until it ends. */
  void close() {
    isClosed = true;
    if (waiting != null) {
      waiting.completeExceptionally(SegmentChanges.outdated());
    }
    partition.segments().setProgress(SegmentReport.getDefaultInstance());
    refuseRequests(LeaderReads.noLeader(broker, partition.raftGroupId()));
    setState(isBusy ? state : state.afterPass());
  }

  /**
   * Sets the state, and joins or leaves the broker's queue of passes to match it. One plan may end
   * a pass and want a merge, which then joins the queue at its end.
   */
  private void setState(PlannerState next) {
    boolean endsTurn = state.hasPassTurn() && !next.hasPassTurn();
    state = next;
    if (endsTurn || next.pass() == PassStage.IDLE) {
      passTurn.release();
      runner.dropPass();
    }
    if (next.pass() != PassStage.IDLE) {
      passTurn.request();
    }
  }

  private void onPassTurn() {
    setState(state.afterTurnGranted());
    advance();
  }

  private void advance() {
    if (isBusy || isClosed || broker.isShuttingDown()) {
      return;
    }
    if (waiting != null) {
      CompletableFuture<Ok> turn = waiting;
      waiting = null;
      turn.complete(Ok.OK);
      return;
    }
    CompletableFuture<Ok> job;
    try {
      PartitionOfTopic placed = broker.image().partitionOf(partition.raftGroupId());
      job = placed == null ? null : startNextJob(placed);
    } catch (RuntimeException e) {
      job = CompletableFuture.failedFuture(e);
    }
    if (job != null) {
      isBusy = true;
      Async.whenDone(work.onThread(job), (ok, thrown) -> onJobEnded(thrown));
    }
  }

  /** Returns null if no job is due. A job that only answers requests takes no time. */
  private @Nullable CompletableFuture<Ok> startNextJob(PartitionOfTopic placed) {
    kind = Job.Kind.BASIC;
    SegmentPlanner.Plan plan = planner.next(facts(placed), state);
    if (plan.state().isRequestServed() && !state.isRequestServed()) {
      requests.serve();
    }
    setState(plan.state());
    if (plan.job() instanceof Job.Nothing) {
      problems.onNoJob(state);
      return null;
    } else if (plan.job() instanceof Job.AnswerRequest) {
      answerRequest(CompactPartitionResponse.newBuilder());
      return startNextJob(placed);
    } else if (plan.job() instanceof Job.RefuseRequest) {
      refuseRequests(TopicCompaction.checkOn(placed.topic()).error());
      return startNextJob(placed);
    }
    kind = plan.job().kind();
    return runner.start(plan.job(), placed);
  }

  private SegmentFacts facts(PartitionOfTopic placed) {
    return new SegmentFacts(
        placed.topic(),
        partition.segments().list(),
        changes::hasUnlistedFile,
        new SegmentFacts.Store(
            partition.restoring() != null,
            backup.uploads.unmarkedEnd(),
            backup.isBehind(),
            backup::ageMs,
            partition.segments()::isLost),
        new SegmentFacts.Broker(
            broker.wallMillis(),
            broker::agingMillis,
            broker.nanoTime(),
            work.room(false),
            jobs.journal.multiple()),
        this::firstSegment,
        () -> logFacts(placed));
  }

  private @Nullable FirstSegment firstSegment() {
    GroupView view = partition.view();
    return view == null ? null : partition.space().first(view, isDiskLow);
  }

  private SegmentFacts.Log logFacts(PartitionOfTopic placed) {
    // This comes before the view, so that it counts no queue entry that the view lacks.
    long queueBytes = partition.queueBytes();
    GroupView view = changes.view();
    return new SegmentFacts.Log(
        BatchLookup.unrolledOffset(view, partition.segments().list()),
        partition.stableEnd(view),
        view.highWatermark(),
        view.appliedIndex(),
        partition.loggedBytes(),
        queueBytes,
        TopicCompaction.isOn(placed.topic().config())
            ? partition.trimSearch().effective(view, jobs.holds.of(placed))
            : RetentionHold.NONE,
        partition.needsRoll(),
        partition::needsCut,
        jobs.open.isDue(partition),
        partition::packedBytes,
        () -> runner.firstUnrolled(view));
  }

  private void onJobEnded(@Nullable Throwable thrown) {
    isBusy = false;
    if (thrown != null) {
      onJobFailed(work.causeOf(thrown));
      return;
    }
    setState(state.afterSuccess());
    CompactPartitionResponse.Builder passResult = runner.passResult();
    problems.onSuccess(kind, passResult != null, broker.nanoTime());
    if (passResult != null && state.isRequestServed()) {
      answerRequest(passResult);
    }
    if (passResult != null || kind == Job.Kind.MERGE || isClosed) {
      setState(state.afterPass());
    }
    advance();
    backup.advance();
  }

  /** Refuses the requests and pauses this kind of job, unless the failure is transient. */
  private void onJobFailed(Throwable cause) {
    BrokerError error =
        cause instanceof StoreException e
            ? partition.errorOf(e)
            : cause instanceof BrokerException e ? e.error() : Errors.internal(broker.brokerId());
    if (!isTransient(cause, error)) {
      String what = String.valueOf(cause.getMessage());
      if (problems.first().isEmpty() && !broker.isStopping()) {
        LOG.warn(
            "the segments of Raft group {} cannot be changed: {}", partition.raftGroupId(), what);
      }
      problems.onFailure(kind, what, Retryable.isOfObjectStore(error), broker.nanoTime());
      setState(
          state.afterPause(
              kind, broker.nanoTime() + TimeUnit.MILLISECONDS.toNanos(work.limits.retryMs())));
      Metric.SEGMENT_FAILURES.counter(broker.meters()).increment();
      refuseRequests(error);
    } else if (PlannerState.endsPass(kind)) {
      requests.waitAgain();
    }
    setState(isClosed ? state.afterPass() : state.afterFailure(kind));
  }

  /** Whether only a trim, a change of settings or a copy was in the way. The next turn retries. */
  private static boolean isTransient(Throwable cause, BrokerError error) {
    return Retryable.is(error)
        && error.reason() != ErrorReason.ERROR_REASON_QUORUM_LOST
        && !Retryable.isOfObjectStore(error)
        && !(cause instanceof StoreException e
            && (e.reason() == StoreException.Reason.IO
                || e.reason() == StoreException.Reason.INACCESSIBLE));
  }

  private void answerRequest(CompactPartitionResponse.Builder result) {
    GroupView view = partition.view();
    long compactedBefore =
        Math.max(
            partition.segments().list().compactedBefore(),
            view == null ? 0 : view.logStartOffset());
    requests.answer(
        result.setHighWatermark(state.servedEnd()).setCompactedBefore(compactedBefore).build());
    setState(state.afterAnswer());
  }

  private void refuseRequests(BrokerError error) {
    requests.refuseAll(error);
    setState(state.afterRefusal());
  }
}
