// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;
import java.text.ParseException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.regex.Pattern;

/** The texts of Timestamp and Duration. */
final class Times {
  /** The library ignores whatever follows the ninth digit. */
  private static final Pattern WHOLE_NANOS = Pattern.compile("[-+]?\\d++(\\.\\d{0,9}+0*+)?s");

  private Times() {}

  static String printTimestamp(long seconds, int nanos) throws Mismatch {
    if (!Timestamps.isValid(seconds, nanos)) {
      throw new Mismatch("the Timestamp is no time in the years 1 to 9999");
    }
    return Instant.ofEpochSecond(seconds, nanos).toString();
  }

  static String printDuration(long seconds, int nanos) throws Mismatch {
    if (!Durations.isValid(seconds, nanos)) {
      throw new Mismatch("the Duration exceeds 10,000 years, or its nanos do not fit its seconds");
    }
    return Durations.toString(Duration.newBuilder().setSeconds(seconds).setNanos(nanos).build());
  }

  static Timestamp parseTimestamp(String text) throws Mismatch {
    try {
      OffsetDateTime time = OffsetDateTime.parse(text);
      return Timestamp.newBuilder()
          .setSeconds(time.toEpochSecond())
          .setNanos(time.getNano())
          .build();
    } catch (DateTimeException e) {
      throw new Mismatch("expected a time such as \"2026-01-31T12:00:00Z\", in whole nanoseconds");
    }
  }

  static Duration parseDuration(String text) throws Mismatch {
    if (!WHOLE_NANOS.matcher(text).matches()) {
      throw new Mismatch("expected a duration such as \"1.5s\", in whole nanoseconds");
    }
    try {
      return Durations.parse(text);
    } catch (ParseException | NumberFormatException e) {
      throw new Mismatch("the Duration exceeds 10,000 years");
    }
  }
}
