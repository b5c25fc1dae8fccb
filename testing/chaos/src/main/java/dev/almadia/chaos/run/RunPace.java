// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.workload.Meter;
import dev.almadia.chaos.workload.WorkloadPace;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * The pace at which the workloads of a run meet its faults. One thread.
 *
 * <p>Restarted brokers need processor time to compile their code and to catch up. On a full machine
 * they do not get it, so the time until normal service would measure the machine and not the
 * failover. The run therefore halves its pace until the steady load is far from its latency limit.
 * It does so only before its first fault, because a later measurement would hide a cluster that
 * becomes slower during the run.
 */
final class RunPace {
  /** Below this pace, too few operations meet a fault. */
  static final int PERCENT_MIN = 12;

  /** A pace is carried if {@link #CARRIED_SHARE} of the steady load takes at most so long. */
  static final long CARRIED_MILLIS = Meter.USUAL_MILLIS / 5;

  static final double CARRIED_SHARE = 0.9;

  /** Measures the steady load for some seconds. */
  interface Probe {
    /** Returns the latency at {@link #CARRIED_SHARE}, as {@link Meter#latencyMillis} does. */
    double latencyMillis() throws InterruptedException;
  }

  private final WorkloadPace workloads = new WorkloadPace();
  private final Consumer<String> progress;
  private int percent;

  /**
   * Creates the pace of a run.
   *
   * @param percent of the plan's rates; 0 to measure it
   */
  RunPace(int percent, Consumer<String> progress) {
    this.percent = percent;
    this.progress = progress;
  }

  WorkloadPace workloads() {
    return workloads;
  }

  /** Returns 0 until the pace is known. */
  int percent() {
    return percent;
  }

  /** Sets the pace at which workloads start. The first ones must not starve the later ones. */
  void beginEpisode() {
    workloads.set(percent == 0 ? PERCENT_MIN : percent);
  }

  /** Finds the pace with the running workloads, unless it is known. */
  void measureOnce(Probe probe) throws InterruptedException {
    if (percent != 0) {
      return;
    }
    double millis = tryPace(WorkloadPace.FULL_PERCENT, probe);
    while (millis > CARRIED_MILLIS && percent > PERCENT_MIN) {
      millis = tryPace(percent / 2, probe);
    }
    progress.accept(
        "pace: the workloads run at "
            + percent
            + " % of their rates"
            + (millis > CARRIED_MILLIS ? ", the lowest pace; the machine has little room" : ""));
  }

  private double tryPace(int tried, Probe probe) throws InterruptedException {
    percent = tried;
    workloads.set(tried);
    double millis = probe.latencyMillis();
    progress.accept(
        String.format(
            Locale.ROOT,
            "pace: at %d %%, the p90 of the steady load is %s; the aim is %d ms",
            tried,
            millis > Meter.USUAL_MILLIS
                ? "over " + Meter.USUAL_MILLIS + " ms"
                : Math.round(millis) + " ms",
            CARRIED_MILLIS));
    return millis;
  }

  /** Lets the workloads run at their full rates, when no limit on latency applies any more. */
  void lift() {
    workloads.set(WorkloadPace.FULL_PERCENT);
  }
}
