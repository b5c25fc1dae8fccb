// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.segment.PlannerState.PassStage;
import dev.almadia.internal.v1.KeyCounts;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.raft.core.EntryId;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A led partition without files or threads. It has the real planner and the real list, and a job
 * takes effect in one step. Each batch has one record, and ten fill a segment.
 */
final class ModelPartition {
  static final int BATCH_BYTES = 100;
  static final int FULL = 10;
  static final long PLAIN_AGE_MS = 5_000;
  static final long UPLOAD_LAG_MS = 20_000;
  static final long MAX_AGE_MS = 60_000;
  static final SegmentLimits LIMITS =
      new SegmentLimits(
          FULL * BATCH_BYTES, 1_000, 100, 100, 500, 4, PLAIN_AGE_MS, 10_000, 1_000, 1_000, 100);

  final TopicConfig.Builder config =
      TopicConfig.newBuilder()
          .setRetentionTimeMs(-1)
          .setCompactionMaxAgeMs(MAX_AGE_MS)
          .setCompactionDeletesMs(MAX_AGE_MS)
          .setTieringLagMs(UPLOAD_LAG_MS);
  PlannerState state = PlannerState.INITIAL;
  SegmentList list = SegmentList.EMPTY;
  RetentionHold hold = RetentionHold.NONE;
  long nowMs = 1_000_000;
  long roomBytes = 1 << 30;
  double journalLoad;
  boolean isRestoring;
  boolean isStoreFailing;
  boolean hasUnlistedFile;
  boolean hasTooManyKeys;
  boolean isOpenSegmentDue;
  long firstOpenOffset = Long.MAX_VALUE;
  long queueBytes;
  int stepsPerPass = 2;

  /** Whether a pass that is not thorough leaves superseded records. */
  boolean passLeavesSome;

  /** The names of the lost segments. */
  final Set<String> lost = new HashSet<>();

  /** How far the append times are ahead of the monotonic clock. */
  long aheadMs;

  int logReads;
  int passes;

  /** The end offsets of the requests that were answered. */
  final List<Long> answered = new ArrayList<>();

  private final List<Long> appendMs = new ArrayList<>();
  private long logStart;
  private long uploadedEnd;
  private PassPlan pass;
  private int stepsLeft;
  private Job.Kind planned = Job.Kind.BASIC;

  static ModelPartition plain() {
    return new ModelPartition();
  }

  static ModelPartition compacted() {
    return plain().compaction(true);
  }

  static ModelPartition tiered() {
    return plain().tiering(true);
  }

  ModelPartition compaction(boolean isOn) {
    config.setCompaction(isOn ? Compaction.COMPACTION_ON : Compaction.COMPACTION_OFF);
    return this;
  }

  ModelPartition tiering(boolean isOn) {
    config.setTiering(isOn ? Tiering.TIERING_ON : Tiering.TIERING_OFF);
    return this;
  }

  ModelPartition append(int records) {
    for (int i = 0; i < records; i++) {
      appendMs.add(nowMs + aheadMs);
    }
    return this;
  }

  /** Adds segments, as if an earlier leader had rolled them with the topic's present settings. */
  ModelPartition segments(int count, int records) {
    boolean indexesKeys = config.getCompaction() == Compaction.COMPACTION_ON;
    for (int i = 0; i < count; i++) {
      append(records);
      roll(new Job.Roll(Long.MAX_VALUE, indexesKeys, new Job.QueueEntries(0, 0), false));
    }
    return this;
  }

  /** Adds the mark of a pass over all segments. */
  ModelPartition passed() {
    PassPlan all = new PassPlan(list.segments(), true, 0, false, nowMs, true);
    commit(SegmentChange.newBuilder().setCompaction(all.ended(list, false, nowMs)));
    return this;
  }

  /** The object store gets all segments. The list does not show that yet. */
  ModelPartition upload() {
    uploadedEnd = list.endOffset();
    return this;
  }

  ModelPartition uploadAndMark() {
    commit(SegmentChange.newBuilder().setUploadedBefore(list.endOffset()));
    return this;
  }

  ModelPartition after(long millis) {
    nowMs += millis;
    return this;
  }

  ModelPartition trim(long offset) {
    logStart = Math.max(logStart, offset);
    list = list.from(logStart);
    return this;
  }

  ModelPartition request() {
    state = state.afterRequest(stableEnd());
    return this;
  }

  ModelPartition grantTurn() {
    state = state.pass() == PassStage.AWAITS_TURN ? state.afterTurnGranted() : state;
    return this;
  }

  /** The job that was planned last fails. */
  ModelPartition fail(boolean leavesFile) {
    hasUnlistedFile |= leavesFile;
    state = state.afterFailure(planned);
    return this;
  }

  /** The job that was planned last fails for a reason that lasts. */
  ModelPartition failAndPause() {
    long untilNanos = TimeUnit.MILLISECONDS.toNanos(nowMs + LIMITS.retryMs());
    state = state.afterPause(planned, untilNanos).afterRefusal();
    return fail(false);
  }

  ModelPartition lose(int number) {
    lost.add(list.segments().get(number).getName());
    return this;
  }

  long highWatermark() {
    return appendMs.size();
  }

  long stableEnd() {
    return Math.max(logStart, Math.min(highWatermark(), firstOpenOffset));
  }

  long unrolledOffset() {
    return Math.max(logStart, list.endOffset());
  }

  SegmentFacts facts() {
    long unmarkedEnd = list.numberOf(uploadedEnd) > list.uploadedCount() ? uploadedEnd : 0;
    return new SegmentFacts(
        new TopicImage("t", 1, 3, config.build(), Map.of(), List.of(), 1, 1, 0, "", List.of()),
        list,
        () -> hasUnlistedFile,
        new SegmentFacts.Store(
            isRestoring,
            unmarkedEnd,
            isStoreFailing,
            batch -> nowMs + aheadMs - batch.appendTimeMs(),
            segment -> lost.contains(segment.getName())),
        new SegmentFacts.Broker(
            nowMs, ageMs -> nowMs, TimeUnit.MILLISECONDS.toNanos(nowMs), roomBytes, journalLoad),
        this::firstSegment,
        () ->
            new SegmentFacts.Log(
                unrolledOffset(),
                stableEnd(),
                highWatermark(),
                highWatermark(),
                highWatermark() * BATCH_BYTES,
                queueBytes,
                hold,
                hasTooManyKeys,
                () -> queueBytes > 0,
                isOpenSegmentDue,
                () -> 0,
                this::readFirstUnrolled));
  }

  private FirstSegment firstSegment() {
    if (!FirstSegment.isCut(list) || lost.contains(list.segments().getFirst().getName())) {
      return null;
    }
    Segment first = list.segments().getFirst();
    long trimmedBytes = (logStart - first.getFirstOffset()) * BATCH_BYTES;
    long keptBytes = (list.endOffset() - logStart) * BATCH_BYTES;
    return new FirstSegment(first, trimmedBytes, keptBytes, roomBytes < 0);
  }

  private LoggedBatch readFirstUnrolled() {
    logReads++;
    long offset = unrolledOffset();
    return new LoggedBatch(
        offset + 1,
        offset,
        offset + 1,
        timeOf(offset),
        offset * BATCH_BYTES,
        (offset + 1) * BATCH_BYTES);
  }

  private long timeOf(long offset) {
    return appendMs.get((int) offset);
  }

  /** Asks the planner, and does not run the job yet. */
  Job plan() {
    SegmentPlanner.Plan plan = new SegmentPlanner(LIMITS).next(facts(), state);
    state = plan.state();
    planned = plan.job().kind();
    return plan.job();
  }

  /** Plans a job and runs it. */
  Job step() {
    Job job = plan();
    run(job);
    return job;
  }

  /**
   * Runs jobs until none is due, and returns them. The broker grants every turn, and the store
   * takes every segment of a tiered topic.
   */
  List<Job> runUntilIdle() {
    List<Job> jobs = new ArrayList<>();
    for (int steps = 0; steps < 1_000; steps++) {
      if (config.getTiering() == Tiering.TIERING_ON) {
        upload();
      }
      Job job = grantTurn().step();
      if (!(job instanceof Job.Nothing)) {
        jobs.add(job);
      } else if (state.pass() == PassStage.IDLE) {
        return jobs;
      }
    }
    throw new AssertionError("the jobs never end; the last: " + jobs.get(jobs.size() - 1));
  }

  /** The job that was planned last succeeds. */
  void run(Job job) {
    if (job instanceof Job.Nothing) {
      return;
    } else if (job instanceof Job.AnswerRequest) {
      answer();
      return;
    } else if (job instanceof Job.RefuseRequest) {
      state = state.afterRefusal();
      return;
    } else if (job instanceof Job.Adopt) {
      isRestoring = false;
      commit(SegmentChange.newBuilder());
    } else if (job instanceof Job.GiveUpFile) {
      commit(SegmentChange.newBuilder());
    } else if (job instanceof Job.MarkUploads mark) {
      commit(SegmentChange.newBuilder().setUploadedBefore(mark.uploadedBefore()));
    } else if (job instanceof Job.Shorten(FirstSegment first)) {
      Segment whole = first.segment();
      commit(
          SegmentChange.newBuilder()
              .setSegment(segment(logStart, whole.getEndOffset(), whole.hasKeys())));
    } else if (job instanceof Job.Roll roll) {
      roll(roll);
    } else if (job instanceof Job.IndexKeys index) {
      replace(List.of(index.segment()), true);
    } else if (job instanceof Job.Merge merge) {
      replace(merge.segments(), merge.indexesKeys());
      state = state.afterPass();
    } else if (job instanceof Job.StartPass start) {
      pass = start.plan();
      stepsLeft = stepsPerPass;
      continuePass();
    } else {
      assertThat(job).isEqualTo(new Job.ContinuePass());
      continuePass();
    }
    state = state.afterSuccess();
  }

  private void roll(Job.Roll roll) {
    long first = unrolledOffset();
    long endMax = Math.min(first + FULL, stableEnd());
    assertThat(endMax).as("the end of a roll").isGreaterThan(first);
    long end = first + 1;
    while (end < endMax && (timeOf(end) <= roll.oldMs() || timeOf(first) > roll.oldMs())) {
      end++;
    }
    commit(roll.change(segment(first, end, roll.indexesKeys()).build(), end * BATCH_BYTES));
  }

  private void replace(List<Segment> inputs, boolean indexesKeys) {
    Segment first = inputs.get(0);
    long end = inputs.get(inputs.size() - 1).getEndOffset();
    commit(
        SegmentChange.newBuilder()
            .setSegment(
                segment(first.getFirstOffset(), end, indexesKeys)
                    .setUploaded(first.getUploaded())));
  }

  private void continuePass() {
    assertThat(stepsLeft).as("steps that the pass has left").isPositive();
    if (--stepsLeft > 0) {
      return;
    }
    boolean hasLeftSome = passLeavesSome && !pass.isThorough();
    commit(SegmentChange.newBuilder().setCompaction(pass.ended(list, hasLeftSome, nowMs)));
    passes++;
    if (state.isRequestServed()) {
      answer();
    }
    state = state.afterPass();
  }

  private void answer() {
    answered.add(state.servedEnd());
    state = state.afterAnswer();
  }

  private Segment.Builder segment(long first, long end, boolean hasKeys) {
    Segment.Builder segment =
        Segment.newBuilder()
            .setName(list.newName(1, 0, Lineage.NONE))
            .setFirstOffset(first)
            .setEndOffset(end)
            .setRecords((int) (end - first))
            .setBytes((end - first) * BATCH_BYTES)
            .setFirstAppendMs(timeOf(first))
            .setLastAppendMs(timeOf(end - 1));
    return hasKeys ? segment.setKeys(KeyCounts.getDefaultInstance()) : segment;
  }

  /** Any change makes an unlisted file garbage. */
  private void commit(SegmentChange.Builder change) {
    list = list.with(change.build(), new EntryId(1, list.version() + 1)).from(logStart);
    queueBytes -= change.getQueueBytes();
    hasUnlistedFile = false;
    isOpenSegmentDue = false;
  }
}
