// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.codec.text.TimestampParser;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Moments as people, programs and spreadsheets write them. */
class TimestampParserTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-12-23T09:00:00Z",
        "2026-12-23T10:00:00+01:00",
        "2026-12-23 10:00:00+01:00",
        "2026-12-23 10:00:00 +0100",
        "2026-12-23T10:00+01",
        "2026-12-23t09:00:00z",
        "2026-12-23 09:00:00,000 UTC",
        "2026/12/23 09:00 GMT",
        "23.12.2026 10:00 +01:00",
        "12/23/2026 9:00 AM Z",
        "12/23/2026, 9:00:00\u202fAM UTC",
        "23/12/2026 09:00Z",
        "23 Dec 2026 09:00:00 UTC",
        "23-Dec-2026 10:00:00 +0100",
        "Dec 23, 2026, 9:00 AM UTC",
        "Wed, 23 Dec 2026 10:00:00 +0100",
        " 2026-12-23\u00a009:00:00Z ",
        "1798016400",
        "1798016400000"
      })
  void oneMomentHasManyForms(String text) {
    assertThat(TimestampParser.parse(text, null)).isEqualTo(Instant.parse("2026-12-23T09:00:00Z"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "05/06/2026 10:00Z      | may be 2026-06-05 or 2026-05-06",
        "05-06-2026 10:00Z      | may be 2026-06-05 or 2026-05-06",
        "2026-12-23 10:00       | names no time zone; write 2026-12-23T10:00Z",
        "2026-12-23             | names no time zone; write 2026-12-23T00:00Z",
        "23.12.26 10:00Z        | year of four digits",
        "23. Dezember 2026      | is not a time",
        "23 Foo 2026 10:00Z     | no month in English",
        "2026-02-30 10:00Z      | is a time that does not exist",
        "2026-12-23 25:00Z      | is a time that does not exist",
        "2026-12-23 13:00 PM Z  | is a time that does not exist",
        "2026-12-23 10:00 CET   | is not a time",
        "46014.375              | is not a time",
        "soon                   | is not a time; write it like 2026-12-23T10:00:00+01:00"
      })
  void whatCouldBeTwoMomentsIsRefusedWithTheRightForm(String text, String why) {
    assertThatThrownBy(() -> TimestampParser.parse(text, null))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(why);
  }

  @ParameterizedTest
  @CsvSource({"2026-12-23,2026-12-23T00:00:00Z", "2026-12-23 10:00,2026-12-23T10:00:00Z"})
  void aZoneMayBeAgreed(String text, String moment) {
    assertThat(TimestampParser.parse(text, ZoneOffset.UTC)).isEqualTo(Instant.parse(moment));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1798016400",
        "1798016400.0001",
        "1798016400000",
        "1798016400000000",
        "1798016400000000000",
        "2026-12-23 10:00:00",
        "2026-12-23T09:00Z"
      })
  void aFieldMayCountAnyUnitOrUseTheGivenZone(String text) {
    assertThat(TimestampParser.ofField(text, ZoneId.of("Europe/Berlin")))
        .isEqualTo(1_798_016_400_000L);
  }

  @ParameterizedTest
  @CsvSource({
    "20261223,unit is unclear",
    "45678,unit is unclear",
    "45678.5,unit is unclear",
    "202612231000,unit is unclear",
    "20261223100000,unit is unclear",
    "0000000005,unit is unclear",
    "2026-03-29 02:30,does not exist in Europe/Berlin",
    "2026-10-25 02:30,add +02:00 or +01:00"
  })
  void aFieldThatIsNotOneMomentIsRefused(String text, String why) {
    assertThatThrownBy(() -> TimestampParser.ofField(text, ZoneId.of("Europe/Berlin")))
        .hasMessageContaining(why);
  }

  @ParameterizedTest
  @CsvSource({"1798016400,count seconds", "1798016400000000,count microseconds"})
  void numbersThatCountNoMillisecondsAreRefused(String digits, String why) {
    assertThat(TimestampParser.millis("1798016400000")).isEqualTo(1_798_016_400_000L);
    assertThat(TimestampParser.millis("5")).isEqualTo(5);
    assertThatThrownBy(() -> TimestampParser.millis(digits)).hasMessageContaining(why);
  }
}
