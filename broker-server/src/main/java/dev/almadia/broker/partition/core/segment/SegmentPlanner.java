// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import com.google.common.collect.Lists;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.segment.CompactionRules.Moment;
import dev.almadia.broker.partition.core.segment.PlannerState.PassStage;
import dev.almadia.broker.partition.core.segment.SegmentFacts.Log;
import dev.almadia.internal.v1.Segment;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next job for the segments of a partition. It gets facts and its last state, and
 * returns a job and its next state. Any thread.
 *
 * <p>A leader runs one job at a time, because a new file can be listed only in the version of the
 * list for which it was made. The first job in this order that is due wins:
 *
 * <ol>
 *   <li><b>Adopt.</b> The partition serves nothing until its restore ends, and every other job
 *       needs the whole list.
 *   <li><b>Give up an unlisted file.</b> A failed job may have left one, and only a change of the
 *       list makes it garbage. No other change may ever be due, as when a trim has overtaken a
 *       roll. Or the next job may fail again, and leave one more file each time.
 *   <li><b>Mark uploads.</b> It costs one entry. Manifests, the freeing of disks and the passes of
 *       a tiered topic all wait for it.
 *   <li><b>Shorten the first segment.</b> It frees space, which the later jobs need. It waits while
 *       a pass has the turn, because that would leave the new segment out, and still remove the
 *       tombstones of its values.
 *   <li><b>Roll.</b> The log is cut, uploaded and compacted only as far as it is rolled. A busy
 *       partition always has a roll due, so a roll lets job 6 or 7 go first if the last job was a
 *       roll too. Then neither starves the other.
 *   <li><b>Index keys,</b> newest segment first, as a look-up reads them. A pass needs the key
 *       index of every segment.
 *   <li><b>Start or continue a pass.</b> It starts when the broker gives it the turn, and the
 *       partition may roll while it waits. A pass that was requested also waits until the requested
 *       records are rolled and, on a tiered topic, uploaded.
 *   <li><b>Merge.</b> Tiering rolls small segments whether or not a pass will follow, so it merges
 *       those that no pass has covered. A merge takes the broker's turn as a pass does. It waits
 *       while a pass is due, because the pass joins the same segments.
 * </ol>
 *
 * <p>Only compacted topics have jobs 6 and 7, and only tiered topics merge. {@link
 * CompactionRules}, {@link TieringRules}, {@link RollRules} and {@link FirstSegment} say when a job
 * is due. A pass is the only job that removes readable records.
 *
 * <p>No job waits for one that cannot run. A kind of job that has failed pauses alone. Jobs leave
 * out a lost segment, unless they serve a request, which then learns of the loss. A full list does
 * not roll.
 */
public final class SegmentPlanner {
  private static final long NO_LIMIT = Long.MAX_VALUE;

  /** A job, and the state from its start on. */
  public record Plan(Job job, PlannerState state) {}

  private final SegmentLimits limits;

  public SegmentPlanner(SegmentLimits limits) {
    this.limits = limits;
  }

  /** Chooses a job. No other job of the partition may be running. */
  public Plan next(SegmentFacts facts, PlannerState before) {
    PlannerState state = before.at(facts.broker().nowNanos());
    if (state.isPaused(Job.Kind.BASIC)) {
      return new Plan(new Job.Nothing(), state);
    }
    if (facts.store().isRestoring()) {
      return new Plan(new Job.Adopt(), state);
    }
    if (state.hasFailed() && facts.hasUnlistedFile().getAsBoolean()) {
      return new Plan(new Job.GiveUpFile(), state);
    }
    return nextRegular(facts, state.with(next -> next.hasFailed = false));
  }

  /** Chooses among the jobs that follow once the list is whole, and no failure has left a file. */
  private Plan nextRegular(SegmentFacts facts, PlannerState state) {
    if (facts.store().unmarkedEnd() > 0) {
      return new Plan(new Job.MarkUploads(facts.store().unmarkedEnd()), state);
    }
    FirstSegment first =
        state.hasPassTurn() || state.isPaused(Job.Kind.SHORTENING) ? null : facts.first().get();
    if (first != null && first.isWorthShortening(isTiered(facts), limits)) {
      return new Plan(new Job.Shorten(first), state);
    }
    if (TopicCompaction.isOn(facts.topic().config())) {
      return withDueTime(nextCompacted(facts, facts.log().get(), state), facts);
    }
    // Compaction may have been switched off during a pass, or tiering while a merge waited.
    boolean mayAwaitMerge = isTiered(facts) && !state.isCompacting();
    PlannerState withoutPass = mayAwaitMerge ? state : state.afterPass();
    if (state.isRequestWaiting() || state.isRequestServed()) {
      return new Plan(new Job.RefuseRequest(), withoutPass);
    }
    return isTiered(facts)
        ? nextTiered(facts, facts.log().get(), withoutPass)
        : nextPlain(facts, facts.log().get(), withoutPass);
  }

  private Plan nextCompacted(SegmentFacts facts, Log log, PlannerState before) {
    CompactionRules rules = CompactionRules.of(facts.topic(), limits);
    Moment now = momentOf(facts, log);
    Predicate<Segment> isLeftOut =
        before.isRequestWaiting() ? segment -> false : facts.store().isLost();
    Segment unindexed = newestUnindexed(facts.list(), isLeftOut);
    boolean mayIndex = unindexed != null && !before.isPaused(Job.Kind.KEY_INDEX);
    boolean mayPass = unindexed == null && !before.isPaused(Job.Kind.PASS);
    boolean isRequestReady = mayPass && isRequestReady(facts, log, before);
    // Only uploaded records supersede, so that every manifest is a correct table.
    SegmentList passed = isTiered(facts) ? facts.list().uploadedPart() : facts.list();
    PassPlan duePass =
        before.pass() == PassStage.RUNNING || !mayPass
            ? null
            : isRequestReady
                ? rules.pass(passed, now, true)
                : rules.passWithout(facts.store().isLost(), passed, now, before.passedEnd());
    boolean awaitsPass = before.pass() == PassStage.RUNNING || duePass != null || isRequestReady;
    List<Segment> small = awaitsPass ? List.of() : toMergeBeforePass(facts, before, rules);
    PassStage stage = nextStage(before.pass(), duePass != null || !small.isEmpty());
    PlannerState state =
        before.with(next -> {
          next.pass = stage;
          next.hasJustRolled = false;
        });

    boolean rollYields = before.hasJustRolled() && (mayIndex || state.hasPassTurn());
    if (!rollYields && isCompactedRollDue(facts, log, state, rules)) {
      long endMs = rules.rollEndMs(facts.list(), now);
      return roll(log, endMs, true, false, state.with(next -> next.hasJustRolled = true));
    }
    if (unindexed != null && mayIndex) {
      return new Plan(new Job.IndexKeys(unindexed), state);
    }
    if (stage == PassStage.RUNNING) {
      return new Plan(new Job.ContinuePass(), state);
    }
    if (stage == PassStage.AWAITS_TURN) {
      return new Plan(new Job.Nothing(), state);
    }
    if (duePass != null) {
      PlannerState running =
          state.with(next -> {
            next.pass = PassStage.RUNNING;
            next.passedEnd = duePass.isMarked() ? 0 : duePass.endOffset();
          });
      return new Plan(new Job.StartPass(duePass), isRequestReady ? serving(running) : running);
    }
    if (isRequestReady) {
      return new Plan(new Job.AnswerRequest(), serving(state));
    }
    return new Plan(small.isEmpty() ? new Job.Nothing() : new Job.Merge(small, true), state);
  }

  /** The uploads of a compacted topic that should merge while they wait for their first pass. */
  private List<Segment> toMergeBeforePass(
      SegmentFacts facts, PlannerState state, CompactionRules rules) {
    SegmentList list = facts.list();
    int clean = list.numberOf(list.compactedBefore());
    if (!isTiered(facts) || !mayMerge(facts, state) || clean >= list.uploadedCount()) {
      return List.of();
    }
    return Joins.withKeys(retentionOf(facts), rules.spanMs(), facts.broker().roomBytes(), limits)
        .toMerge(list.segments().subList(clean, list.uploadedCount()), facts.store().isLost());
  }

  /** A merge can wait, so uploads and the room for rolls go first. */
  private boolean mayMerge(SegmentFacts facts, PlannerState state) {
    return !state.isPaused(Job.Kind.MERGE)
        && !facts.store().isBehind()
        && facts.broker().roomBytes() >= 2 * limits.bytes();
  }

  private static RetentionLimits retentionOf(SegmentFacts facts) {
    return RetentionLimits.of(facts.topic().config());
  }

  private static PassStage nextStage(PassStage stage, boolean needsTurn) {
    return switch (stage) {
      case IDLE, AWAITS_TURN -> needsTurn ? PassStage.AWAITS_TURN : PassStage.IDLE;
      case HAS_TURN -> needsTurn ? PassStage.HAS_TURN : PassStage.IDLE;
      case RUNNING -> PassStage.RUNNING;
    };
  }

  private static boolean isCompactedRollDue(
      SegmentFacts facts, Log log, PlannerState state, CompactionRules rules) {
    LoggedBatch first = firstRollable(facts, log, state);
    return first != null
        && ((state.isRequestWaiting() && log.unrolledOffset() < state.waitingEnd())
            || log.hasTooManyKeys()
            || log.needsCut().getAsBoolean()
            || (isTiered(facts) && isUploadDue(facts, first))
            || rules.isRollDue(facts.list(), first, momentOf(facts, log)));
  }

  /**
   * The batch with which a roll would begin; null if there is none, rolls pause, or the list is
   * full. Merges and retention make room in a full list.
   */
  private static @Nullable LoggedBatch firstRollable(
      SegmentFacts facts, Log log, PlannerState state) {
    return facts.list().isFull() || state.isPaused(Job.Kind.ROLL) ? null : log.firstRollable();
  }

  /** Whether a request waits, and a pass could now see all its records. */
  private static boolean isRequestReady(SegmentFacts facts, Log log, PlannerState state) {
    SegmentList list = facts.list();
    if (!state.isRequestWaiting()
        || (log.unrolledOffset() < state.waitingEnd() && !list.isFull())) {
      return false;
    }
    return !isTiered(facts)
        || list.isEmpty()
        || TieringRules.restoredEnd(list) >= Math.min(state.waitingEnd(), list.endOffset());
  }

  private static PlannerState serving(PlannerState state) {
    return state.with(next -> {
      next.servedEnd = state.waitingEnd();
      next.waitingEnd = PlannerState.NONE;
    });
  }

  /** Tracks since when compaction is due: from its first job until it is idle, or a pass ends. */
  private static Plan withDueTime(Plan plan, SegmentFacts facts) {
    PlannerState state = plan.state();
    boolean isDue =
        !(plan.job() instanceof Job.Nothing)
            || state.pass() != PassStage.IDLE
            || !state.pauses().isEmpty();
    long sinceNanos =
        state.dueSinceNanos() == PlannerState.NONE
            ? facts.broker().nowNanos()
            : state.dueSinceNanos();
    return new Plan(
        plan.job(),
        state.with(next -> next.dueSinceNanos = isDue ? sinceNanos : PlannerState.NONE));
  }

  private static @Nullable Segment newestUnindexed(SegmentList list, Predicate<Segment> isLeftOut) {
    return Lists.reverse(list.segments()).stream()
        .filter(segment -> !segment.hasKeys() && !isLeftOut.test(segment))
        .findFirst()
        .orElse(null);
  }

  private static Moment momentOf(SegmentFacts facts, Log log) {
    return new Moment(
        facts.broker().wallMs(),
        facts.broker().agingMs(),
        log.hold(),
        new RetentionLimits.LogEnd(log.highWatermark(), log.loggedBytes(), 0),
        facts.broker().roomBytes() < 0);
  }

  /**
   * Plans a tiered topic without compaction. It merges uploaded segments, because a topic with few
   * records rolls small ones, which would fill its list within two years.
   */
  private Plan nextTiered(SegmentFacts facts, Log log, PlannerState before) {
    SegmentList list = facts.list();
    boolean searches = mayMerge(facts, before) && !list.equals(before.unmerged());
    List<Segment> small =
        searches
            ? Joins.withoutKeys(retentionOf(facts), facts.broker().roomBytes(), limits)
                .toMerge(list.segments().subList(0, list.uploadedCount()), facts.store().isLost())
            : List.of();
    PlannerState state =
        before.with(next -> {
          next.pass = nextStage(before.pass(), !small.isEmpty());
          next.unmerged = searches && small.isEmpty() ? list : before.unmerged();
        });
    // Other partitions wait for the turn, so a merge that has it goes before a roll.
    if (state.hasPassTurn()) {
      return new Plan(new Job.Merge(small, false), state);
    }
    LoggedBatch first = firstRollable(facts, log, state);
    boolean isRollDue =
        first != null
            && (log.needsCut().getAsBoolean()
                || isUploadDue(facts, first)
                || limits.isFull(
                    log.loggedBytes() - first.startBytes(),
                    log.highWatermark() - first.firstOffset()));
    return isRollDue
        ? roll(log, NO_LIMIT, false, false, state)
        : new Plan(new Job.Nothing(), state);
  }

  /** A plain topic rolls from its log only when the broker has time and room, or it needs a cut. */
  private Plan nextPlain(SegmentFacts facts, Log log, PlannerState state) {
    boolean isUrgent = log.needsCut().getAsBoolean() || log.isOpenSegmentDue();
    // This spares the read for a partition that has never had many records.
    boolean mayRoll =
        RollRules.mayBeDue(limits, log.loggedBytes(), log.highWatermark())
            && facts.broker().journalLoad() <= 1
            && facts.broker().roomBytes() > 2 * limits.bytes();
    LoggedBatch first = isUrgent || mayRoll ? firstRollable(facts, log, state) : null;
    return first != null && (isUrgent || isPlainRollDue(facts, log, first))
        ? roll(log, NO_LIMIT, false, !isUrgent, state)
        : new Plan(new Job.Nothing(), state);
  }

  private boolean isPlainRollDue(SegmentFacts facts, Log log, LoggedBatch first) {
    var end =
        new RetentionLimits.LogEnd(log.highWatermark(), log.loggedBytes(), facts.broker().wallMs());
    // An open transaction would otherwise cause a tiny segment each time that the stable end moves.
    return log.stableEnd() - first.firstOffset() >= (log.highWatermark() - first.firstOffset()) / 8
        && new RollRules(facts.topic().config(), limits)
            .isDue(
                RollRules.Unrolled.of(first, end, log.lastIndex()),
                facts.list().segments().size(),
                log.packedBytes());
  }

  /**
   * Plans a roll, with the queue entries that it should free. No roll reaches the entries behind an
   * open Kafka transaction, and a busy partition always has one. So the target then stays the same
   * until the rolls have passed it.
   */
  private static Plan roll(
      Log log, long oldMs, boolean indexesKeys, boolean mayWait, PlannerState state) {
    boolean isHeldUp =
        log.stableEnd() < log.highWatermark()
            && log.unrolledOffset() < state.queueEntries().endOffset();
    Job.QueueEntries entries =
        isHeldUp
            ? state.queueEntries()
            : new Job.QueueEntries(log.highWatermark(), log.queueBytes());
    return new Plan(
        new Job.Roll(oldMs, indexesKeys, entries, mayWait),
        state.with(next -> next.queueEntries = entries));
  }

  private static boolean isTiered(SegmentFacts facts) {
    return TopicTiering.isOn(facts.topic().config());
  }

  /** Whether to roll for an upload. A low disk rolls at once, since only uploads can free it. */
  private static boolean isUploadDue(SegmentFacts facts, LoggedBatch first) {
    return facts.broker().roomBytes() < 0
        || TieringRules.isRollDue(facts.topic().config(), facts.store().ageMs().applyAsLong(first));
  }
}
