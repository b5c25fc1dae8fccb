// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.Segment;
import dev.almadia.v1.DamagedRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Makes and joins ranges of lost offsets. */
public final class LostRanges {
  private LostRanges() {}

  public static LostRange of(long fromOffset, long toOffset, long highestTimestampMs) {
    return LostRange.newBuilder()
        .setFromOffset(fromOffset)
        .setToOffset(toOffset)
        .setHighestTimestampMs(highestTimestampMs)
        .build();
  }

  /** Appends a range that begins no earlier than the last one, and joins the two if they touch. */
  public static void add(List<LostRange> ranges, LostRange next) {
    LostRange last = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
    if (last == null || last.getToOffset() < next.getFromOffset()) {
      ranges.add(next);
      return;
    }
    ranges.set(
        ranges.size() - 1,
        of(
            last.getFromOffset(),
            Math.max(last.getToOffset(), next.getToOffset()),
            Math.max(last.getHighestTimestampMs(), next.getHighestTimestampMs())));
  }

  /** The parts of some ranges that lie between two offsets, ascending and joined. */
  public static List<LostRange> within(List<LostRange> ranges, long fromOffset, long toOffset) {
    if (ranges.isEmpty()) {
      return List.of();
    }
    List<LostRange> parts = new ArrayList<>();
    ranges.stream()
        .map(one ->
            of(
                Math.max(fromOffset, one.getFromOffset()),
                Math.min(toOffset, one.getToOffset()),
                one.getHighestTimestampMs()))
        .filter(part -> part.getFromOffset() < part.getToOffset())
        .sorted(Comparator.comparingLong(LostRange::getFromOffset))
        .forEachOrdered(part -> add(parts, part));
    return Collections.unmodifiableList(parts);
  }

  /** A segment's losses from an offset on. An unsafe recovery may have shortened the segment. */
  public static List<LostRange> from(Segment segment, long offset) {
    return within(segment.getLostList(), offset, segment.getEndOffset());
  }

  /**
   * Moves the result of a look-up by time back to the first range that may have had that time.
   *
   * @param found -1 if no record has it
   */
  public static long offsetOfTime(List<LostRange> ranges, long timeMs, long found) {
    for (LostRange range : ranges) {
      if (range.getHighestTimestampMs() >= timeMs && (found < 0 || range.getFromOffset() < found)) {
        return range.getFromOffset();
      }
    }
    return found;
  }

  public static DamagedRange asDamage(LostRange range, String cause) {
    return DamagedRange.newBuilder()
        .setFromOffset(range.getFromOffset())
        .setToOffset(range.getToOffset())
        .setCause(cause)
        .build();
  }
}
