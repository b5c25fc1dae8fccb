// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.client.ReadRecord;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Header;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Parses the ranges and format strings of {@code consume}. */
class RangeAndFormatTest {
  private static final Instant NOW = Instant.parse("2026-11-22T12:00:00Z");

  private static Position from(String range) {
    return OffsetRange.parse(range, NOW).from().position();
  }

  private static Position to(String range) {
    OffsetRange.Point to = OffsetRange.parse(range, NOW).to();
    assertThat(to).as(range).isNotNull();
    return to.position();
  }

  @Test
  void rangesAreUnderstood() {
    assertThat(from("start").hasEarliest()).isTrue();
    assertThat(from("end").hasLatest()).isTrue();
    assertThat(from("-100").getTailRecords()).isEqualTo(100);
    assertThat(from("47").getOffset()).isEqualTo(47);
    assertThat(OffsetRange.parse("+5", NOW).from().shift()).isEqualTo(5);
    assertThat(OffsetRange.parse("47", NOW).to()).isNull();
    assertThat(from("47:99").getOffset()).isEqualTo(47);
    assertThat(to("47:99").getOffset()).isEqualTo(99);
    assertThat(from(":end").hasEarliest()).isTrue();
    assertThat(to(":end").hasLatest()).isTrue();
    assertThat(from("@-1h:now").getTimestampMs())
        .isEqualTo(NOW.minus(Duration.ofHours(1)).toEpochMilli());
    assertThat(to("@-1h:now").hasLatest()).isTrue();
    assertThat(from("@2026-09-01").getTimestampMs())
        .isEqualTo(Instant.parse("2026-09-01T00:00:00Z").toEpochMilli());
    assertThat(from("@2026-09-01T10:00:00Z:2026-09-01T11:00:00Z").getTimestampMs())
        .isEqualTo(Instant.parse("2026-09-01T10:00:00Z").toEpochMilli());
    assertThat(to("@2026-09-01T10:00:00+02:00:@2026-09-01T11:00:00").getTimestampMs())
        .isEqualTo(Instant.parse("2026-09-01T11:00:00Z").toEpochMilli());
    assertThat(to("@2026-09-01 10:00:00+02:00:@2026-09-01 13:00 +0200").getTimestampMs())
        .isEqualTo(Instant.parse("2026-09-01T11:00:00Z").toEpochMilli());
    assertThat(to("@2026-09-01T10:00:00:47").getOffset()).isEqualTo(47);
  }

  @Test
  void wrongRangesAreRefused() {
    for (String bad :
        List.of(
            "",
            "x",
            "1:2:3",
            "99:47",
            ":",
            "1:",
            "@",
            "@soon",
            "--5",
            "1.5",
            "@-5",
            "99999999999999999999")) {
      assertThatThrownBy(() -> OffsetRange.parse(bad, NOW))
          .as(bad)
          .isInstanceOf(CliException.class)
          .hasMessageContaining("range");
    }
    assertThatThrownBy(() -> OffsetRange.parse("start:@05/06/2026", NOW))
        .hasMessageContaining("may be 2026-06-05 or 2026-05-06");
  }

  private static String format(String format, ReadRecord read) {
    return new String(
        RecordFormat.parse(format).format("t", read, DecodedRecord.getDefaultInstance()),
        StandardCharsets.UTF_8);
  }

  @Test
  void aReadableTimeAlwaysHasMilliseconds() {
    ReadRecord read = new ReadRecord(0, 0, NOW.toEpochMilli(), Record.getDefaultInstance());
    assertThat(format("%T{iso}", read)).isEqualTo("2026-11-22T12:00:00.000Z");
  }

  @Test
  void aHeaderByNameIsTheLastOfThatName() {
    Record.Builder record = Record.newBuilder();
    record.addHeadersBuilder().setKey("a").setValue(ByteString.copyFromUtf8("first"));
    record.addHeadersBuilder().setKey("a").setValue(ByteString.copyFromUtf8("last"));
    record.addHeadersBuilder().setKey("n").setValue(ByteString.fromHex("0000002a"));
    record.addHeaders(Header.newBuilder().setKey("null").setValueIsNull(true));
    assertThat(
            format(
                "%h{a}|%h{A}|%h{n}{int32}|%h{null}{json}", new ReadRecord(0, 0, 9, record.build())))
        .isEqualTo("last||42|null");
  }

  private static String key(String format, String hex) {
    Record record = Record.newBuilder().setKey(ByteString.fromHex(hex)).build();
    return format(format, new ReadRecord(0, 0, 9, record));
  }

  @Test
  void integersAreSignedAndBigEndianUnlessTheirNameSaysOtherwise() {
    assertThat(key("%k{int8} %k{uint8}", "ff")).isEqualTo("-1 255");
    assertThat(key("%k{int16} %k{int16le} %k{uint16le}", "01ff")).isEqualTo("511 -255 65281");
    assertThat(key("%k{int64} %k{uint64}", "fffffffffffffffe"))
        .isEqualTo("-2 18446744073709551614");
  }

  @Test
  void anIntegerOfAnotherLengthPrintsNoNumber() {
    assertThat(key("%k{int32}", "000000000000002a")).isEqualTo("(8 bytes, not int32)");
    assertThat(key("%k{int64}", "2a")).isEqualTo("(1 byte, not int64)");
    assertThat(key("%k{int32}|%v{int32}", "")).isEqualTo("(0 bytes, not int32)|");
  }

  @Test
  void formatsWriteWhatTheyName() {
    Record record =
        Record.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setValue(ByteString.copyFromUtf8("{\"a\": 1}"))
            .setTimestampMs(5)
            .build();
    ReadRecord read = new ReadRecord(2, 7, 9, record);
    assertThat(format("%t %p %o %T %k %v%%\\t\\x41\\n", read))
        .isEqualTo("t 2 7 5 k {\"a\": 1}%\tA\n");
    assertThat(format("%k{hex} %v{json} %k{json} %k{base64}", read))
        .isEqualTo("6b {\"a\":1} \"k\" aw==");
    assertThat(format("%k|%v|%v{json}", new ReadRecord(0, 0, 9, Record.getDefaultInstance())))
        .isEqualTo("||null");
    for (String bad :
        List.of(
            "%x",
            "%",
            "%k{foo}",
            "%o{hex}",
            "%k{hex",
            "%k{}",
            "%k{int24}",
            "%T{hex}",
            "%h{}",
            "%h{a}{foo}",
            "%h{%k=%v}",
            "\\q",
            "\\x4")) {
      assertThatThrownBy(() -> RecordFormat.parse(bad))
          .as(bad)
          .isInstanceOf(CliException.class)
          .hasMessageContaining("-f '");
    }
  }
}
