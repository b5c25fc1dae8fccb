// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.repair;

import dev.almadia.v1.DamagedRange;
import java.util.List;
import java.util.stream.Collectors;

/** Describes damaged ranges for people. */
public final class DamageTexts {
  /** An error's text must fit into the trailers of a call. */
  private static final int RANGES_MAX = 20;

  private static final int CAUSES_MAX = 3;

  private DamageTexts() {}

  /** For example "offset 12, offsets 30 to 41 (the causes, with their files)". */
  public static String of(List<DamagedRange> ranges) {
    return ranges.stream()
            .limit(RANGES_MAX)
            .map(DamageTexts::placeOf)
            .collect(Collectors.joining(", "))
        + (ranges.size() > RANGES_MAX ? " and " + (ranges.size() - RANGES_MAX) + " more" : "")
        + ranges.stream()
            .map(DamagedRange::getCause)
            .distinct()
            .limit(CAUSES_MAX)
            .collect(Collectors.joining("; ", " (", ")"));
  }

  private static String placeOf(DamagedRange range) {
    return range.getToOffset() > range.getFromOffset()
        ? span("offset ", "offsets ", range.getFromOffset(), range.getToOffset() - 1)
        : span("entry ", "entries ", range.getFirstIndex(), range.getLastIndex());
  }

  private static String span(String one, String many, long first, long last) {
    return first == last ? one + first : many + first + " to " + last;
  }
}
