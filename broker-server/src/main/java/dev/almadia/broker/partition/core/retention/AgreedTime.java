// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

import java.util.Collection;
import java.util.List;

/**
 * The time according to all brokers' clocks, of which up to half may be wrong. Each clock is stored
 * as an offset from this broker's monotonic clock, so a reading stays valid.
 *
 * <p>If the wrong clocks cannot be identified, the time lies between two clocks. Appends then use
 * the later one and ages the earlier one, so records are never removed early.
 *
 * <pre>
 * three brokers, clock 3 is a day behind   appends use   ages use
 * all are known                            1 or 2        the same
 * 1 and 3 are known                        1             3
 * only 3 is known                          3             nothing expires
 * </pre>
 *
 * @param appendOffsetMs upper bound of time minus monotonic clock
 * @param agingOffsetMs lower bound of the same; valid only if isKnown
 * @param isKnown whether enough clocks are known to compute ages
 */
public record AgreedTime(long appendOffsetMs, long agingOffsetMs, boolean isKnown) {
  /**
   * The time by these clocks.
   *
   * @param offsetsMs of each clock that is known, this broker's among them
   * @param brokers how many there are; 0 if that is not known yet
   */
  public static AgreedTime of(Collection<Long> offsetsMs, int brokers) {
    List<Long> sorted = offsetsMs.stream().sorted().toList();
    int known = sorted.size();
    // Among this many clocks plus one, at least one is right.
    int wrongMax = Math.max(brokers, known) / 2;
    boolean isKnown = brokers > 0 && known > wrongMax;
    return new AgreedTime(
        sorted.get(Math.min(wrongMax, known - 1)),
        isKnown ? sorted.get(known - 1 - wrongMax) : 0,
        isKnown);
  }
}
