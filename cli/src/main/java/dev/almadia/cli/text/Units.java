// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.text;

import dev.almadia.codec.text.Quantities;
import dev.almadia.codec.text.TimestampParser;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses and formats durations, sizes and counts. */
public final class Units {
  private static final Pattern TIME = Pattern.compile("([0-9]{1,12})(ms|s|m|h|d)");
  private static final Pattern SIZE =
      Pattern.compile("([0-9]{1,18})(B|KiB|MiB|GiB|TiB|PiB|kB|MB|GB|TB|PB)?");

  private Units() {}

  /**
   * Reads {@code 500ms}, {@code 10s}, {@code 5m}, {@code 2h}, {@code 7d}.
   *
   * @throws IllegalArgumentException with one line
   */
  public static Duration time(String text) {
    Matcher m = TIME.matcher(text);
    if (!m.matches()) {
      throw new IllegalArgumentException(
          "'" + text + "' is not a time; write a number and ms, s, m, h or d, such as 10s");
    }
    long number = Long.parseLong(m.group(1));
    return switch (m.group(2)) {
      case "ms" -> Duration.ofMillis(number);
      case "s" -> Duration.ofSeconds(number);
      case "m" -> Duration.ofMinutes(number);
      case "h" -> Duration.ofHours(number);
      default -> Duration.ofDays(number);
    };
  }

  /**
   * Reads a date or a time, in UTC unless it names a zone, or a time ago such as {@code -7d}.
   *
   * @throws IllegalArgumentException with one line
   */
  public static Instant moment(String text, Instant now) {
    return text.startsWith("-")
        ? now.minus(time(text.substring(1)))
        : TimestampParser.parse(text, ZoneOffset.UTC);
  }

  /**
   * Reads {@code 1000}, {@code 64KiB}, {@code 1GiB}, {@code 5MB}.
   *
   * @throws IllegalArgumentException with one line
   */
  public static long size(String text) {
    Matcher m = SIZE.matcher(text);
    if (!m.matches()) {
      throw new IllegalArgumentException(
          "'" + text + "' is not a size; write bytes, or a number and KiB, MiB, GiB or TiB");
    }
    long number = Long.parseLong(m.group(1));
    String unit = m.group(2) == null ? "B" : m.group(2);
    return switch (unit) {
      case "KiB" -> Math.multiplyExact(number, 1L << 10);
      case "MiB" -> Math.multiplyExact(number, 1L << 20);
      case "GiB" -> Math.multiplyExact(number, 1L << 30);
      case "TiB" -> Math.multiplyExact(number, 1L << 40);
      case "PiB" -> Math.multiplyExact(number, 1L << 50);
      case "kB" -> Math.multiplyExact(number, 1_000L);
      case "MB" -> Math.multiplyExact(number, 1_000_000L);
      case "GB" -> Math.multiplyExact(number, 1_000_000_000L);
      case "TB" -> Math.multiplyExact(number, 1_000_000_000_000L);
      case "PB" -> Math.multiplyExact(number, 1_000_000_000_000_000L);
      default -> number;
    };
  }

  public static String bytes(long bytes) {
    return bytes((double) bytes);
  }

  public static String bytes(double bytes) {
    return Quantities.bytes(bytes);
  }

  /**
   * A measurement with commas. A fraction below 10 has one decimal, so that a trickle is not shown
   * as 0.
   */
  public static String rounded(double number) {
    return String.format(Locale.ROOT, number < 10 && number % 1 != 0 ? "%.1f" : "%,.0f", number);
  }

  /** A size as {@link #size} reads it, in the largest unit that gives a whole number. */
  public static String exactSize(long bytes) {
    for (String unit : List.of("GiB", "GB", "MiB", "MB", "KiB", "kB")) {
      long unitBytes = size("1" + unit);
      if (bytes % unitBytes == 0) {
        return bytes / unitBytes + unit;
      }
    }
    return String.valueOf(bytes);
  }

  /** A time as {@link #time} reads it, in the largest unit that gives a whole number. */
  public static String exactTime(long timeMs) {
    Duration time = Duration.ofMillis(timeMs);
    if (time.toMillisPart() > 0 || time.isZero()) {
      return timeMs + "ms";
    }
    if (time.toSecondsPart() > 0) {
      return time.toSeconds() + "s";
    }
    if (time.toMinutesPart() > 0) {
      return time.toMinutes() + "m";
    }
    return time.toHoursPart() > 0 ? time.toHours() + "h" : time.toDays() + "d";
  }

  /** A whole number with commas. */
  public static String count(long number) {
    return Quantities.count(number);
  }

  /** A number of things, such as {@code 1 topic} or {@code 5,000 topics}. */
  public static String count(long number, String thing) {
    return Quantities.count(number, thing);
  }

  /** A number of records, such as {@code 1 record} or {@code 5,000 records}. */
  public static String records(long number) {
    return count(number, "record");
  }

  /** A length of time, such as {@code 40 s} or {@code 3 m 20 s}. */
  public static String seconds(long seconds) {
    return Quantities.seconds(seconds);
  }

  /** A moment in RFC 3339, {@code -} for 0. */
  public static String instant(long epochMs) {
    return epochMs == 0 ? "-" : Instant.ofEpochMilli(epochMs).toString();
  }

  /** For options that take a time. */
  public static final class TimeConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String value) {
      try {
        return time(value);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(String.valueOf(e.getMessage()));
      }
    }
  }

  /** For options that take a size. */
  public static final class SizeConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String value) {
      try {
        return size(value);
      } catch (IllegalArgumentException | ArithmeticException e) {
        throw new TypeConversionException(String.valueOf(e.getMessage()));
      }
    }
  }
}
