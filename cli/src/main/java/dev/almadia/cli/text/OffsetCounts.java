// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.text;

/**
 * Marks the counts of records that are differences of offsets. Each is an upper bound: a topic's
 * settings do not show whether Kafka's transactions or an earlier compaction have left gaps in it.
 */
public final class OffsetCounts {
  /** Explains the mark of {@link #heading}. */
  public static final String LEGEND =
      "≤ marks a count of offsets; it is exact unless compaction, a mirror, a restore or Kafka's transactions left gaps";

  private OffsetCounts() {}

  /** For a sentence, such as {@code up to 5,000 records}. */
  public static String records(long offsets) {
    return (offsets == 0 ? "" : "up to ") + Units.records(offsets);
  }

  /** For a column. The heading has the mark, so that the cells stay numbers. */
  public static String heading(String name) {
    return name + "≤";
  }
}
