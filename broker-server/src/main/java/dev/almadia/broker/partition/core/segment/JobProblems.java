// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Remembers why each kind of a partition's jobs has failed, until it succeeds or is no longer due.
 * One thread.
 *
 * <p>On a busy partition, a pass can take hours to end, and a merge waits for it. An outage of the
 * object store must not be reported for so long. So a problem of the object store also ends when
 * another job succeeds, if it has not recurred for a minute.
 */
public final class JobProblems {
  /** Spans several retries, so that a store that keeps failing is reported without a gap. */
  static final long STORE_QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

  private record Problem(String text, boolean isOfObjectStore, long seenNanos) {}

  private final Map<Job.Kind, Problem> problems = new EnumMap<>(Job.Kind.class);

  /** The text of one problem; empty if there is none. */
  public String first() {
    return problems.values().stream().map(Problem::text).findFirst().orElse("");
  }

  public void onFailure(Job.Kind kind, String text, boolean isOfObjectStore, long nowNanos) {
    problems.put(kind, new Problem(text, isOfObjectStore, nowNanos));
  }

  /**
   * Clears a job's problem. A pass clears it only at its end, since a later step may fail again.
   */
  public void onSuccess(Job.Kind kind, boolean hasPassEnded, long nowNanos) {
    problems.remove(Job.Kind.BASIC);
    if (kind != Job.Kind.PASS || hasPassEnded) {
      problems.remove(kind);
    }
    problems
        .values()
        .removeIf(problem ->
            problem.isOfObjectStore() && nowNanos - problem.seenNanos() >= STORE_QUIET_NANOS);
  }

  /** The planner has chosen no job. */
  public void onNoJob(PlannerState state) {
    if (state.pass() == PlannerState.PassStage.IDLE && !state.isPaused(Job.Kind.BASIC)) {
      problems.keySet().removeIf(failed -> !state.isPaused(failed));
    }
  }
}
