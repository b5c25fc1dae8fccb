// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses timestamps as people, programs and spreadsheets write them. An ambiguous one is rejected,
 * and the message shows an unambiguous form.
 */
public final class TimestampParser {
  private static final String RIGHT_FORM = "2026-12-23T10:00:00+01:00";

  private static final List<String> MONTHS =
      List.of("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec");

  /** A date, then perhaps a time, then perhaps a zone; a weekday before them says nothing new. */
  private static final Pattern WHOLE =
      Pattern.compile(
          "(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?(?<date>\\d+([-/.])\\d+\\2\\d+|\\d{1,2}[-"
              + " ][a-z]+\\.?[- ]\\d+|[a-z]+\\.? \\d{1,2},? \\d+)(?:(?:t|,?"
              + " )(?<hour>\\d{1,2}):(?<minute>\\d{2})(?::(?<second>\\d{2})(?:[.,](?<fraction>\\d{1,9}))?)?(?:"
              + " ?(?<half>[ap])m)?(?: ?(?<zone>z|utc|gmt|[-+]\\d{2}(?::?\\d{2})?))?)?");

  private static final Pattern NUMBERS = Pattern.compile("(\\d+)([-/.])(\\d+)\\2(\\d+)");
  private static final Pattern DAY_AND_NAME =
      Pattern.compile("(\\d{1,2})[- ]([a-z]+)\\.?[- ](\\d+)");
  private static final Pattern NAME_AND_DAY = Pattern.compile("([a-z]+)\\.? (\\d{1,2}),? (\\d+)");

  /** Seconds, milliseconds, microseconds or nanoseconds of a moment from 2001 to 2286. */
  private static final Pattern COUNT = Pattern.compile("[1-9]\\d{9}(?:\\.\\d+|(?:\\d{3}){0,3})");

  private static final Pattern NUMBER = Pattern.compile("[-+]?\\d+(?:[.,]\\d+)?(?:[eE][-+]?\\d+)?");
  private static final Pattern INTEGER = Pattern.compile("-?[0-9]+");
  private static final Pattern SECONDS_OR_MILLIS = Pattern.compile("\\d{10}|\\d{13}");
  private static final Pattern SPACES = Pattern.compile("[\\p{Z}\\t]+");
  private static final int MILLIS_DIGITS = 13;

  /** This is 9999-12-31T23:59:59.999Z. */
  private static final long MILLIS_MAX = 253_402_300_799_999L;

  /** From here on a number of seconds is a moment after September 2001. */
  private static final long SECONDS_MIN = 1_000_000_000;

  private TimestampParser() {}

  /**
   * Reads a moment.
   *
   * @param zone of times that name none; null if they are to be refused
   * @throws IllegalArgumentException with one line that says what is wrong and what to write
   */
  public static Instant parse(String text, @Nullable ZoneId zone) {
    String plain = plain(text);
    if (SECONDS_OR_MILLIS.matcher(plain).matches()) {
      // Until 2286 seconds have ten digits, and milliseconds thirteen.
      long number = Long.parseLong(plain);
      return plain.length() == 10 ? Instant.ofEpochSecond(number) : Instant.ofEpochMilli(number);
    }
    return parseTime(plain, zone, "");
  }

  /** Times that were copied from a page or a spreadsheet have spaces that do not break. */
  private static String plain(String text) {
    return SPACES.matcher(text).replaceAll(" ").strip();
  }

  private static Instant parseTime(String plain, @Nullable ZoneId zone, String zoneAdvice) {
    try {
      // Also years of more than four digits, which this command may have written itself.
      return OffsetDateTime.parse(plain.toUpperCase(Locale.ROOT)).toInstant();
    } catch (DateTimeException e) {
      return parseLoosely(plain, zone, zoneAdvice);
    }
  }

  /**
   * Reads the timestamp of a record: milliseconds since 1970, or a time with a zone.
   *
   * @throws IllegalArgumentException with one line that says what is wrong and what to write
   */
  public static long ofRecord(String text) {
    try {
      return INTEGER.matcher(text).matches() ? millis(text) : parse(text, null).toEpochMilli();
    } catch (ArithmeticException e) {
      throw wrong(text, "is too far from today; write it like " + RIGHT_FORM);
    }
  }

  /**
   * Reads a field or column of the user's own data, in milliseconds since 1970. Nothing says what a
   * number there counts, so its length must.
   *
   * @param zone of times that name none; null if they are to be refused
   * @throws IllegalArgumentException with one line that says what is wrong and what to write
   */
  public static long ofField(String text, @Nullable ZoneId zone) {
    String plain = plain(text);
    if (COUNT.matcher(plain).matches()) {
      return Long.parseLong((plain.replace(".", "") + "000").substring(0, MILLIS_DIGITS));
    }
    if (NUMBER.matcher(plain).matches()) {
      throw wrong(
          plain,
          ("is a number whose unit is unclear; write a time like " + RIGHT_FORM)
              + ", or seconds (10 digits) or milliseconds (13 digits) since 1970");
    }
    try {
      return parseTime(plain, zone, "name it with --time-zone, or ").toEpochMilli();
    } catch (ArithmeticException e) {
      throw wrong(text, "is too far from today; write it like " + RIGHT_FORM);
    }
  }

  private static Instant parseLoosely(String text, @Nullable ZoneId zone, String zoneAdvice) {
    Matcher whole = WHOLE.matcher(text.toLowerCase(Locale.ROOT));
    if (!whole.matches()) {
      throw wrong(text, "is not a time; write it like " + RIGHT_FORM);
    }
    try {
      LocalDate date = date(text, whole.group("date"));
      LocalDateTime moment = date.atTime(time(whole));
      ZoneId known = whole.group("zone") == null ? zone : zone(whole.group("zone"));
      if (known == null) {
        String utc = moment + "Z";
        throw wrong(
            text, "names no time zone; " + zoneAdvice + "write " + utc + ", or +01:00 for Z");
      }
      return whole.group("hour") == null
          ? date.atStartOfDay(known).toInstant()
          : moment.toInstant(offset(text, moment, known));
    } catch (DateTimeException e) {
      throw wrong(text, "is a time that does not exist; write it like " + RIGHT_FORM);
    }
  }

  /** When the clocks change, a zone skips an hour or has it twice. */
  private static ZoneOffset offset(String text, LocalDateTime moment, ZoneId zone) {
    List<ZoneOffset> offsets = zone.getRules().getValidOffsets(moment);
    if (offsets.isEmpty()) {
      throw wrong(text, "does not exist in " + zone + ", whose clocks skip it");
    }
    if (offsets.size() > 1) {
      throw wrong(
          text, "occurs twice in " + zone + "; add " + offsets.get(0) + " or " + offsets.get(1));
    }
    return offsets.get(0);
  }

  private static LocalDate date(String text, String date) {
    Matcher numbers = NUMBERS.matcher(date);
    if (numbers.matches()) {
      int first = number(numbers.group(1));
      int second = number(numbers.group(3));
      int third = number(numbers.group(4));
      if (numbers.group(1).length() == 4) {
        return LocalDate.of(first, second, third);
      }
      int year = year(text, numbers.group(4));
      // Who writes dots begins with the day. Else it depends on the country.
      boolean isDotted = numbers.group(2).equals(".");
      if (!isDotted && first <= 12 && second <= 12 && first != second) {
        throw wrong(
            text,
            "may be "
                + LocalDate.of(year, second, first)
                + " or "
                + LocalDate.of(year, first, second)
                + "; write one of these");
      }
      boolean isMonthFirst = !isDotted && second > 12;
      return isMonthFirst ? LocalDate.of(year, first, second) : LocalDate.of(year, second, first);
    }
    Matcher dayFirst = DAY_AND_NAME.matcher(date);
    if (dayFirst.matches()) {
      return LocalDate.of(
          year(text, dayFirst.group(3)), month(text, dayFirst.group(2)), number(dayFirst.group(1)));
    }
    Matcher monthFirst = NAME_AND_DAY.matcher(date);
    if (monthFirst.matches()) {
      return LocalDate.of(
          year(text, monthFirst.group(3)),
          month(text, monthFirst.group(1)),
          number(monthFirst.group(2)));
    }
    throw wrong(text, "is not a time; write it like " + RIGHT_FORM);
  }

  private static int year(String text, String digits) {
    if (digits.length() != 4) {
      throw wrong(text, "needs a year of four digits; write it like " + RIGHT_FORM);
    }
    return number(digits);
  }

  private static int month(String text, String name) {
    int month = name.length() < 3 ? -1 : MONTHS.indexOf(name.substring(0, 3));
    if (month < 0) {
      throw wrong(text, "names no month in English; write it like " + RIGHT_FORM);
    }
    return month + 1;
  }

  private static LocalTime time(Matcher whole) {
    if (whole.group("hour") == null) {
      return LocalTime.MIDNIGHT;
    }
    int hour = number(whole.group("hour"));
    String half = whole.group("half");
    if (half != null) {
      if (hour < 1 || hour > 12) {
        throw new DateTimeException("hour " + hour + " on a 12-hour clock");
      }
      hour = hour % 12 + (half.equals("p") ? 12 : 0);
    }
    String second = whole.group("second");
    String fraction = whole.group("fraction");
    int nanos = fraction == null ? 0 : number((fraction + "00000000").substring(0, 9));
    return LocalTime.of(
        hour, number(whole.group("minute")), second == null ? 0 : number(second), nanos);
  }

  private static ZoneOffset zone(String zone) {
    return Character.isLetter(zone.charAt(0)) ? ZoneOffset.UTC : ZoneOffset.of(zone);
  }

  private static int number(String digits) {
    if (digits.length() > 9) {
      throw new DateTimeException("a number of " + digits.length() + " digits");
    }
    return Integer.parseInt(digits);
  }

  /**
   * Reads a number of milliseconds since 1970. Those that count seconds or microseconds look like
   * moments of 1970 or far in the future, and would be found only much later.
   *
   * @throws IllegalArgumentException with one line that says what is wrong and what to write
   */
  public static long millis(String digits) {
    long number;
    try {
      number = Long.parseLong(digits);
    } catch (NumberFormatException e) {
      throw wrong(digits, "is not a number of milliseconds");
    }
    if (number >= SECONDS_MIN && number < SECONDS_MIN * 10) {
      throw wrong(
          digits,
          "seems to count seconds; write milliseconds, or " + Instant.ofEpochSecond(number));
    }
    if (number > MILLIS_MAX) {
      throw wrong(digits, "seems to count microseconds or less; write milliseconds");
    }
    return number;
  }

  private static IllegalArgumentException wrong(String text, String why) {
    return new IllegalArgumentException("'" + Excerpts.oneLine(text) + "' " + why);
  }
}
