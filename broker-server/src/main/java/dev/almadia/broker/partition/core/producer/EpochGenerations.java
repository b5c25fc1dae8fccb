// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.metadata.core.GrowthRules;

/**
 * The two generations of a topic that an epoch carries: that of its opening, and that of the
 * producer's first opening. So every broker can tell without a call which partitions an instance
 * started with. Both are 0 on a topic that never grew.
 *
 * <pre>
 * 2 01 0000000007   opened after the second growth, first opened after the first
 * </pre>
 */
public final class EpochGenerations {
  private static final long FIRST_UNIT = 10_000_000_000L;
  private static final long OPENING_UNIT = 100 * FIRST_UNIT;

  private EpochGenerations() {}

  /** The number above which the epochs of these generations start. */
  public static long base(int opening, int first) {
    return opening * OPENING_UNIT + first * FIRST_UNIT;
  }

  /** The generation in which the epoch was opened; 0 for a number that no opening returns. */
  public static int opening(long epoch) {
    long generation = epoch / OPENING_UNIT;
    return generation < 0 || generation > GrowthRules.GROWTHS_MAX ? 0 : (int) generation;
  }

  /** The generation in which the producer was first opened. */
  public static int first(long epoch) {
    return (int) (epoch % OPENING_UNIT / FIRST_UNIT);
  }
}
