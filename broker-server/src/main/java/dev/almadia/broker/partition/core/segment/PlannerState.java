// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.raft.core.Invariant;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * What {@link SegmentPlanner} remembers about a partition. Each term starts with {@link #INITIAL}.
 * The leader reports what happens between two plans through the methods named {@code after...}.
 *
 * <p>A request for compaction first <i>waits</i> until its records are in segments. A thorough pass
 * then <i>serves</i> it, and it is answered when that pass ends. A later request waits meanwhile.
 *
 * @param hasFailed whether a job has failed, and may have left a file
 * @param hasJustRolled whether the last job of compaction was a roll
 * @param waitingEnd the offset up to which the waiting request wants compaction, or {@link #NONE}
 * @param servedEnd the same for the request that is served
 * @param dueSinceNanos since when compaction has had something to do, or {@link #NONE}
 * @param unmerged the last list of a tiered topic in which nothing was worth a merge
 * @param pauses until when each kind of job pauses after a failure, by the monotonic clock
 * @param passedEnd the end of the last pass that left out a lost segment, and so added no mark
 * @param queueEntries the queue entries that the last planned roll should free
 */
public record PlannerState(
    boolean hasFailed,
    boolean hasJustRolled,
    PassStage pass,
    long waitingEnd,
    long servedEnd,
    long dueSinceNanos,
    SegmentList unmerged,
    Map<Job.Kind, Long> pauses,
    long passedEnd,
    Job.QueueEntries queueEntries) {
  static final long NONE = Long.MIN_VALUE;

  public static final PlannerState INITIAL =
      new PlannerState(
          false,
          false,
          PassStage.IDLE,
          NONE,
          NONE,
          NONE,
          SegmentList.EMPTY,
          Map.of(),
          0,
          new Job.QueueEntries(0, 0));

  /**
   * Passes take turns on a broker, which bounds its memory. So a pass goes through these stages in
   * order. It returns to IDLE when it ends, when it is no longer due, or when it fails. A merge
   * goes through them too, and ends in HAS_TURN.
   */
  public enum PassStage {
    IDLE,
    AWAITS_TURN,
    HAS_TURN,
    RUNNING
  }

  public boolean isRequestWaiting() {
    return waitingEnd != NONE;
  }

  public boolean isRequestServed() {
    return servedEnd != NONE;
  }

  /** Whether this partition has the broker's turn for a pass. */
  public boolean hasPassTurn() {
    return pass == PassStage.HAS_TURN || pass == PassStage.RUNNING;
  }

  /** Whether the last plan was for a compacted topic that had something to do. */
  boolean isCompacting() {
    return dueSinceNanos != NONE;
  }

  /** Whether a kind of job has failed, and is not due yet for another try. */
  public boolean isPaused(Job.Kind kind) {
    return pauses.containsKey(kind);
  }

  /** Whether the planner must be asked again, even if the partition sleeps. */
  public boolean hasWork() {
    return hasFailed
        || !pauses.isEmpty()
        || pass != PassStage.IDLE
        || isCompacting()
        || isRequestWaiting()
        || isRequestServed();
  }

  /** For how long compaction has been due. */
  public long lateMs(long nowNanos) {
    return dueSinceNanos == NONE ? 0 : TimeUnit.NANOSECONDS.toMillis(nowNanos - dueSinceNanos);
  }

  /**
   * Someone wants the records before an offset compacted. It joins a request that waits, and ends
   * all pauses.
   */
  public PlannerState afterRequest(long endOffset) {
    return with(next -> {
      next.waitingEnd = endOffset;
      next.pauses = Map.of();
    });
  }

  /** The request that was served has its answer. */
  public PlannerState afterAnswer() {
    return with(next -> next.servedEnd = NONE);
  }

  /** All requests were refused. */
  public PlannerState afterRefusal() {
    return afterAnswer().with(next -> next.waitingEnd = NONE);
  }

  /** The broker has given this partition the turn for a pass. */
  public PlannerState afterTurnGranted() {
    Invariant.check(pass == PassStage.AWAITS_TURN, "a pass got a turn that it did not wait for");
    return with(next -> next.pass = PassStage.HAS_TURN);
  }

  /** The pass or the merge has ended, or the partition is no longer compacted by this leader. */
  public PlannerState afterPass() {
    return with(next -> {
      next.pass = PassStage.IDLE;
      next.dueSinceNanos = NONE;
    });
  }

  public PlannerState afterSuccess() {
    return with(next -> next.hasFailed = false);
  }

  /**
   * Whether the failure of such a job gives the turn back. A request that was served then waits
   * again.
   */
  public static boolean endsPass(Job.Kind failed) {
    return failed == Job.Kind.PASS || failed == Job.Kind.MERGE || failed == Job.Kind.BASIC;
  }

  public PlannerState afterFailure(Job.Kind kind) {
    return with(next -> {
      next.hasFailed = true;
      if (endsPass(kind)) {
        next.pass = PassStage.IDLE;
        next.waitingEnd = isRequestWaiting() ? waitingEnd : servedEnd;
        next.servedEnd = NONE;
        next.passedEnd = 0;
      }
    });
  }

  /** A kind of job has failed for a reason that lasts. */
  public PlannerState afterPause(Job.Kind kind, long untilNanos) {
    Map<Job.Kind, Long> more = new TreeMap<>(pauses);
    more.put(kind, untilNanos);
    return with(next -> next.pauses = more);
  }

  /** Ends the pauses that are over. */
  PlannerState at(long nowNanos) {
    Map<Job.Kind, Long> left = new TreeMap<>(pauses);
    left.values().removeIf(untilNanos -> untilNanos - nowNanos <= 0);
    return with(next -> next.pauses = left);
  }

  /** A copy with some fields changed. */
  PlannerState with(Consumer<Builder> change) {
    Builder next = new Builder();
    change.accept(next);
    return next.build();
  }

  /** Starts with the values of the state that made it. */
  final class Builder {
    boolean hasFailed = hasFailed();
    boolean hasJustRolled = hasJustRolled();
    PassStage pass = pass();
    long waitingEnd = waitingEnd();
    long servedEnd = servedEnd();
    long dueSinceNanos = dueSinceNanos();
    SegmentList unmerged = unmerged();
    Map<Job.Kind, Long> pauses = pauses();
    long passedEnd = passedEnd();
    Job.QueueEntries queueEntries = queueEntries();

    private PlannerState build() {
      return new PlannerState(
          hasFailed,
          hasJustRolled,
          pass,
          waitingEnd,
          servedEnd,
          dueSinceNanos,
          unmerged,
          pauses,
          passedEnd,
          queueEntries);
    }
  }
}
