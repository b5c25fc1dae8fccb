// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.search;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One side of a comparison. It is read as a number or a time once, when that is first needed. */
final class Operand {
  private static final Pattern NUMBER =
      Pattern.compile("-?\\d{1,500}+(?:\\.\\d{1,500}+)?(?:[eE][+-]?\\d{1,3})?");
  private static final Pattern TIME =
      Pattern.compile(
          "(\\d{4}-\\d\\d-\\d\\d)(?:[T ](\\d\\d:[\\d:.]{2,15})(Z|[+-]\\d\\d(?::?\\d\\d)?)?)?");

  /** In 1973. The unit of an earlier time is ambiguous. */
  private static final BigDecimal SECONDS_MIN = new BigDecimal("1e8");

  /** In 2286. A larger number may be a date's digits, such as 20260131123000. */
  private static final BigDecimal SECONDS_MAX = new BigDecimal("1e10");

  private static final int NANO_DIGITS = 9;

  private final String text;
  private final ZoneId zone;
  private @Nullable String folded;
  private @Nullable BigDecimal number;
  private @Nullable BigDecimal seconds;
  private boolean isNumberRead;
  private boolean isTimeRead;

  /** The zone is that of a time that names none. */
  Operand(String text, ZoneId zone) {
    this.text = text;
    this.zone = zone;
  }

  String text() {
    return text;
  }

  String folded() {
    if (folded == null) {
      folded = Texts.fold(text);
    }
    return folded;
  }

  /** Its exact value; null if it is no number. */
  @Nullable BigDecimal number() {
    if (!isNumberRead) {
      isNumberRead = true;
      number = NUMBER.matcher(text).matches() ? new BigDecimal(text) : null;
    }
    return number;
  }

  /** Such as the postal code 007, which is not equal to 7. */
  boolean hasLeadingZero() {
    return text.length() > 1 && text.charAt(0) == '0' && Character.isDigit(text.charAt(1));
  }

  /** Its time in seconds since 1970; null if it is no time. */
  @Nullable BigDecimal seconds() {
    if (!isTimeRead) {
      isTimeRead = true;
      BigDecimal count = number();
      seconds = count == null ? parseTime() : secondsOf(count);
    }
    return seconds;
  }

  /** The size of a count tells its unit, from seconds to nanoseconds. */
  private static @Nullable BigDecimal secondsOf(BigDecimal count) {
    for (int digits = 0; digits <= NANO_DIGITS; digits += 3) {
      BigDecimal scaled = count.scaleByPowerOfTen(-digits);
      if (scaled.compareTo(SECONDS_MIN) >= 0 && scaled.compareTo(SECONDS_MAX) < 0) {
        return scaled;
      }
    }
    return null;
  }

  private @Nullable BigDecimal parseTime() {
    Matcher parts = TIME.matcher(text);
    if (!parts.matches()) {
      return null;
    }
    try {
      Instant time =
          LocalDate.parse(parts.group(1))
              .atTime(parts.group(2) == null ? LocalTime.MIDNIGHT : LocalTime.parse(parts.group(2)))
              .atZone(parts.group(3) == null ? zone : ZoneOffset.of(parts.group(3)))
              .toInstant();
      return BigDecimal.valueOf(time.getEpochSecond())
          .add(BigDecimal.valueOf(time.getNano(), NANO_DIGITS));
    } catch (DateTimeException e) {
      return null;
    }
  }
}
