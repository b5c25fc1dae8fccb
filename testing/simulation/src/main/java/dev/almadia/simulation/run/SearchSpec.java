// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.run;

import java.util.concurrent.TimeUnit;

/**
 * Which seeds to run, and when to stop. Immutable.
 *
 * @param seeds the seeds
 * @param run all else of the runs; its seed is replaced
 * @param jobs threads, at least 1
 * @param timeBoxNanos real time after which no more seeds are begun; 0 for none
 * @param failuresMax failures after which no more seeds are begun, at least 1
 * @param sparesMax seeds after the range that may replace vacuous runs, one for each; 0 for none
 */
public record SearchSpec(
    SeedRange seeds, RunSpec run, int jobs, long timeBoxNanos, int failuresMax, long sparesMax) {
  /** One seed in so many is run twice. */
  public static final int REPEAT_EACH = 20;

  /** Fewer operations than this mean nothing. */
  public static final long OPERATIONS_MIN = 20;

  /**
   * Real time for one run. A run takes about a second; one that takes so much longer goes round in
   * a circle.
   */
  public static final long RUN_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

  /** If one run in five is vacuous, a search of five seeds needs more once in 80,000 times. */
  private static final long SPARES_MIN = 10;

  /** All on this machine's cores until the first failure. */
  static SearchSpec of(SeedRange seeds, RunSpec run) {
    return new SearchSpec(seeds, run, Runtime.getRuntime().availableProcessors(), 0, 1, 0);
  }

  SearchSpec withJobs(int threads) {
    return new SearchSpec(seeds, run, threads, timeBoxNanos, failuresMax, sparesMax);
  }

  /** A time box of 0 means none. */
  SearchSpec withTimeBoxNanos(long nanos) {
    return new SearchSpec(seeds, run, jobs, nanos, failuresMax, sparesMax);
  }

  SearchSpec withFailuresMax(int failures) {
    return new SearchSpec(seeds, run, jobs, timeBoxNanos, failures, sparesMax);
  }

  /** Switches to another scenario, with a spare seed for each vacuous run. */
  public SearchSpec withSparesIn(String scenario) {
    long spares = Math.max(SPARES_MIN, seeds.count());
    return new SearchSpec(
        seeds, run.withScenario(scenario), jobs, timeBoxNanos, failuresMax, spares);
  }
}
