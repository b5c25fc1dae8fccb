// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.concurrent.TimeUnit;

/**
 * Measures how busy a broker's writers keep its journal. They go before a second copy of their
 * records, which would otherwise take half of the disk's bandwidth and a fifth of the processor
 * time. One thread.
 */
public final class JournalLoad {
  /**
   * The writers keep a saturated machine for this long after its last slow turn. Each return of the
   * segments delays them, so the time doubles if that saturates the machine again.
   */
  private static final long KEPT_NANOS_MIN = TimeUnit.SECONDS.toNanos(10);

  private static final long KEPT_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

  /** After this time, a replica that waits for writers catches up only if they are not busy. */
  private static final long BEHIND_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  /** A slow machine is busy from one part in this many of the rate on. */
  private static final int SLOW_PART = 4;

  /** Above this share of the processors' time, the writers wait for them. */
  private static final double PROCESSOR_LOAD_MAX = 0.9;

  /** Writers are steady if their rate has not halved or doubled in so many turns. */
  private static final int STEADY_TURNS = 8;

  private final long bytesPerSecond;
  private final double[] writerRates = new double[STEADY_TURNS];
  private int nextRate;
  private long segmentBytes;
  private long turnNanos;
  private long slowRoundNanos;
  private long keptUntilNanos;

  /** 0 before the first saturation. */
  private long keptNanos;

  /** Whether the last turn was slow, or the writers keep the machine. */
  private boolean isSlow;

  private boolean isDiskSlow;
  private double multiple;

  /**
   * Starts with an idle journal.
   *
   * @param bytesPerSecond the rate of the segments; 0 for no limit
   */
  public JournalLoad(long bytesPerSecond, long nowNanos) {
    this.bytesPerSecond = bytesPerSecond;
    this.turnNanos = nowNanos;
    this.keptUntilNanos = nowNanos;
  }

  /**
   * Ends a turn. It was slow if slow rounds took half of its time, or the processors were full.
   *
   * @param bytes what writers have appended in it
   * @param allSegmentBytes what the broker has written to segments since its start
   * @param allSlowRoundNanos the time of the journal's slow rounds since the broker's start
   * @param processorLoad the share of the turn in which the processors worked
   */
  public void turn(
      long nowNanos,
      long bytes,
      long allSegmentBytes,
      long allSlowRoundNanos,
      double processorLoad) {
    long nanos = Math.max(1, nowNanos - turnNanos);
    isDiskSlow = allSlowRoundNanos - slowRoundNanos > nanos / 2;
    boolean isSlowTurn = isDiskSlow || processorLoad > PROCESSOR_LOAD_MAX;
    writerRates[nextRate] = (double) bytes / nanos;
    nextRate = (nextRate + 1) % STEADY_TURNS;
    if (isSlowTurn && !carriesBoth((double) (allSegmentBytes - segmentBytes) / nanos)) {
      keep(nowNanos);
    }
    turnNanos = nowNanos;
    isSlow = isSlowTurn || isKept();
    slowRoundNanos = allSlowRoundNanos;
    segmentBytes = allSegmentBytes;
    double ofRate = bytesPerSecond == 0 ? 0 : bytes * 1e9 / nanos / bytesPerSecond;
    multiple = isSlow ? SLOW_PART * ofRate : ofRate;
  }

  private void keep(long nowNanos) {
    if (!isKept()) {
      boolean isAgain = nowNanos - keptUntilNanos < KEPT_NANOS_MIN;
      keptNanos = Math.min(KEPT_NANOS_MAX, Math.max(KEPT_NANOS_MIN, isAgain ? 2 * keptNanos : 0));
    }
    keptUntilNanos = nowNanos + keptNanos;
  }

  /** Whether segments outpace steady writers. Then only their catching up makes a turn slow. */
  private boolean carriesBoth(double segmentRate) {
    DoubleSummaryStatistics rates = Arrays.stream(writerRates).summaryStatistics();
    return rates.getMax() < Math.min(segmentRate, 2 * rates.getMin());
  }

  /** What writers append, as a multiple of the most at which the broker still rolls from logs. */
  public double multiple() {
    return multiple;
  }

  /** Whether rolls from the log, and open segments that are far behind, should wait. */
  public boolean isBusy() {
    return multiple > 1;
  }

  /** Whether an open segment should leave new batches in the log, and catch up later. */
  public boolean pauses(RollRules.Wait wait) {
    return wait == RollRules.Wait.FOR_WRITERS && saturatesMachine();
  }

  /** Whether an open segment that has been behind for so long may read from the log now. */
  public boolean letsCatchUp(RollRules.Wait wait, long behindNanos) {
    return switch (wait) {
      case NEVER -> true;
      case FOR_SLOW_DISK -> !strainsDisk();
      case FOR_WRITERS -> !isBusy() || (!strainsMachine() && behindNanos <= BEHIND_NANOS_MAX);
    };
  }

  /** Whether the machine has nothing to spare. */
  boolean strainsMachine() {
    return isSlow && isBusy();
  }

  /** Whether the disk had nothing to spare in the last turn. */
  private boolean strainsDisk() {
    return isDiskSlow && isBusy();
  }

  /** Whether the writers need the whole machine. */
  boolean saturatesMachine() {
    return isKept() && isBusy();
  }

  private boolean isKept() {
    return keptUntilNanos - turnNanos > 0;
  }
}
