// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.text.Units;
import dev.almadia.codec.Searches;
import dev.almadia.codec.text.TimestampParser;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The range of records to read in each partition: {@code FROM}, {@code FROM:TO} or {@code :TO}.
 *
 * <p>FROM and TO are {@code start}, {@code end}, an offset {@code 47}, {@code -100} (before the
 * end), {@code +5} (after the start), or a time with {@code @}: {@code @2026-09-01},
 * {@code @2026-09-01T12:00:00Z}, {@code @-1h} (ago), {@code @now}. In a time range, TO needs no
 * {@code @}. TO is exclusive; without it the range has no end. A time range selects records by
 * timestamp, in whatever order they arrived.
 *
 * @param from where to start
 * @param to where to stop, null if never
 */
public record OffsetRange(Point from, @Nullable Point to) {
  /**
   * One end of a range is a position and a shift from it.
   *
   * @param position as the API has it
   * @param shift records to add to the resolved offset, 0 or more
   * @param isTime whether it was given as a time
   */
  public record Point(Position position, long shift, boolean isTime) {
    Point(Position position, long shift) {
      this(position, shift, position.hasTimestampMs());
    }

    /** Whether it is {@code -N} or {@code +N}. */
    boolean countsRecords() {
      return shift > 0 || position.hasTailRecords();
    }
  }

  private static final String SYNTAX =
      "write start, end, an offset, -N, +N, @TIME, or FROM:TO, such as -100, 47:99, @-1h:now";

  /**
   * Reads a range.
   *
   * @param now what times ago count from
   * @throws CliException with one line
   */
  public static OffsetRange parse(String text, Instant now) {
    if (text.startsWith(":")) {
      Point to = point(text.substring(1), now, false).orElseThrow(() -> bad(text));
      return new OffsetRange(start(), to);
    }
    Optional<Point> single = point(text, now, false);
    if (single.isPresent()) {
      return new OffsetRange(single.get(), null);
    }
    // Times have colons too, so each colon is tried as the one between FROM and TO.
    boolean isTime = text.startsWith("@");
    for (int i = text.indexOf(':'); i >= 0; i = text.indexOf(':', i + 1)) {
      Optional<Point> from = point(text.substring(0, i), now, false);
      Optional<Point> to = point(text.substring(i + 1), now, isTime);
      if (from.isPresent() && to.isPresent()) {
        return checked(text, from.get(), to.get());
      }
    }
    throw bad(text);
  }

  private static OffsetRange checked(String text, Point from, Point to) {
    Position a = from.position();
    Position b = to.position();
    boolean backwards =
        (a.hasOffset() && b.hasOffset() && a.getOffset() > b.getOffset())
            || (a.hasTimestampMs()
                && b.hasTimestampMs()
                && a.getTimestampMs() > b.getTimestampMs());
    if (backwards) {
      throw CliException.usage("range '" + Errors.oneLine(text) + "' ends before it starts");
    }
    return new OffsetRange(from, to);
  }

  /**
   * Adds the range's times to a filter. Records are not in the order of their timestamps, so
   * offsets alone would take some wrong ones. Outside a search, the start of a range that does not
   * end at a time is only a position.
   */
  Filter addTimes(Filter filter) {
    Filter.Builder timed = filter.toBuilder();
    if (from.position().hasTimestampMs()
        && (Searches.isSearch(filter) || (to != null && to.isTime()))) {
      timed.setFromTimeMs(from.position().getTimestampMs());
    }
    if (to != null && to.position().hasTimestampMs()) {
      timed.setToTimeMs(to.position().getTimestampMs());
    }
    return timed.build();
  }

  /** From the first record on, without end. */
  static Point start() {
    return new Point(Position.newBuilder().setEarliest(Earliest.getDefaultInstance()).build(), 0);
  }

  static Point at(long offset) {
    return new Point(Position.newBuilder().setOffset(offset).build(), 0);
  }

  /** Behind the last record. */
  public static Point end() {
    return new Point(Position.newBuilder().setLatest(Latest.getDefaultInstance()).build(), 0);
  }

  private static CliException bad(String text) {
    String range = "range '" + Errors.oneLine(text) + "' is not understood";
    for (String part : text.split(":(?=@)", -1)) {
      try {
        if (part.matches("@\\d.*")) {
          Instant _ = TimestampParser.parse(part.substring(1), ZoneOffset.UTC);
        }
      } catch (IllegalArgumentException e) {
        return CliException.usage(range + ": " + e.getMessage());
      }
    }
    return CliException.usage(range + "; " + SYNTAX);
  }

  private static Optional<Point> point(String text, Instant now, boolean mayBeTime) {
    if (text.equals("start") || text.equals("earliest") || text.equals("beginning")) {
      return Optional.of(start());
    }
    if (text.equals("end") || text.equals("latest")) {
      return Optional.of(end());
    }
    if (text.startsWith("@")) {
      return time(text.substring(1), now);
    }
    if (mayBeTime) {
      Optional<Point> time = time(text, now);
      if (time.isPresent()) {
        return time;
      }
    }
    if (!text.matches("[-+]?[0-9]{1,18}")) {
      return Optional.empty();
    }
    long number = Long.parseLong(text.replaceFirst("^[-+]", ""));
    return switch (text.charAt(0)) {
      case '-' -> Optional.of(new Point(Position.newBuilder().setTailRecords(number).build(), 0));
      case '+' -> Optional.of(new Point(start().position(), number));
      default -> Optional.of(at(number));
    };
  }

  private static Optional<Point> time(String text, Instant now) {
    if (text.equals("now")) {
      // What is there now; a clock ahead of the broker's must not cut off the last records.
      return Optional.of(new Point(end().position(), 0, true));
    }
    try {
      long ms = Units.moment(text, now).toEpochMilli();
      return ms < 0
          ? Optional.empty()
          : Optional.of(new Point(Position.newBuilder().setTimestampMs(ms).build(), 0));
    } catch (DateTimeException | IllegalArgumentException | ArithmeticException e) {
      return Optional.empty();
    }
  }
}
