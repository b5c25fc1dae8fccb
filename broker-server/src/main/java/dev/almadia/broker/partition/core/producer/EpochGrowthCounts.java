// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.metadata.core.GrowthRules;

/**
 * The two growth counts of a topic that an epoch carries: that of its opening, and that of the
 * producer's first opening. So every broker can tell without a call which partitions an instance
 * started with. Both are 0 on a topic that never grew.
 *
 * <pre>
 * 2 01 0000000007   opened after the second growth, first opened after the first
 * </pre>
 */
public final class EpochGrowthCounts {
  private static final long FIRST_UNIT = 10_000_000_000L;
  private static final long OPENING_UNIT = 100 * FIRST_UNIT;

  private EpochGrowthCounts() {}

  /** The number above which the epochs of these growth counts start. */
  public static long base(int opening, int first) {
    return opening * OPENING_UNIT + first * FIRST_UNIT;
  }

  /** The growth count in which the epoch was opened; 0 for a number that no opening returns. */
  public static int opening(long epoch) {
    long growthCount = epoch / OPENING_UNIT;
    return growthCount < 0 || growthCount > GrowthRules.GROWTHS_MAX ? 0 : (int) growthCount;
  }

  /** The growth count in which the producer was first opened. */
  public static int first(long epoch) {
    return (int) (epoch % OPENING_UNIT / FIRST_UNIT);
  }
}
