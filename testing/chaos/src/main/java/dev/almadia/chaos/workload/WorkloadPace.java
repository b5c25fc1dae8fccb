// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import java.util.concurrent.ThreadLocalRandom;

/**
 * The share of their planned operations that the workloads begin. A client that skips a turn
 * repeats its pause, so a change of the pace reaches every client within one pause. Deadlines,
 * leases and the steady load do not depend on the pace. Any thread.
 */
public final class WorkloadPace {
  public static final int FULL_PERCENT = 100;

  // Set by the episode's thread, read by the clients.
  private volatile int percent = FULL_PERCENT;

  public void set(int newPercent) {
    percent = newPercent;
  }

  public int percent() {
    return percent;
  }

  boolean skipsTurn() {
    return ThreadLocalRandom.current().nextInt(FULL_PERCENT) >= percent;
  }

  /** Blocks a client between two operations, for {@code millis} at the full pace. */
  void pause(long millis) {
    do {
      ClientThreads.pause(millis);
    } while (skipsTurn());
  }
}
