// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static dev.almadia.v1.SchemaType.SCHEMA_TYPE_AVRO;
import static dev.almadia.v1.SchemaType.SCHEMA_TYPE_PROTOBUF;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.Framed;
import dev.almadia.schemas.MismatchException;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The bytes are those that Confluent's Node client 1.10.1 writes. */
class FrameTest {
  private static final String GUID = "00112233445566778899aabbccddeeff";

  private static Record record(String valueHex, String... headersHex) {
    Record.Builder record = Record.newBuilder().setValue(ByteString.fromHex(valueHex));
    for (String hex : headersHex) {
      Header.Builder header = record.addHeadersBuilder().setKey("__value_schema_id");
      if (hex == null) {
        header.setValueIsNull(true);
      } else {
        header.setValue(ByteString.fromHex(hex));
      }
    }
    return record.build();
  }

  private static Frame frame(String valueHex, String... headersHex) throws MismatchException {
    return Frame.of(record(valueHex, headersHex), Part.VALUE);
  }

  private static Framed payload(String hex, Integer... message) {
    return new Framed(ByteString.fromHex(hex), List.of(message), false);
  }

  @Test
  void prefixesAreWrittenAndReadAsConfluentsAre() throws Exception {
    assertThat(Frame.prefix(258, SCHEMA_TYPE_AVRO, List.of()))
        .isEqualTo(ByteString.fromHex("0000000102"));
    Map<List<Integer>, String> indexes =
        Map.of(
            List.of(),
            "00",
            List.of(1),
            "0202",
            List.of(0, 0),
            "040000",
            List.of(2, 64),
            "04048001");
    for (var one : indexes.entrySet()) {
      assertThat(Frame.prefix(258, SCHEMA_TYPE_PROTOBUF, one.getKey()))
          .isEqualTo(ByteString.fromHex("0000000102" + one.getValue()));
      Frame read = frame("0000000102" + one.getValue() + "0801");
      assertThat(read.id()).isEqualTo(258);
      assertThat(read.payload(SCHEMA_TYPE_PROTOBUF))
          .isEqualTo(payload("0801", one.getKey().toArray(Integer[]::new)));
    }
  }

  @Test
  void theFirstMessageHasTwoForms() throws Exception {
    assertThat(Frame.prefix(1, SCHEMA_TYPE_PROTOBUF, List.of(0)))
        .isEqualTo(ByteString.fromHex("000000000100"));
    assertThat(frame("00000000010200ff").payload(SCHEMA_TYPE_PROTOBUF)).isEqualTo(payload("ff"));
  }

  @Test
  void aPrefixMayHoldAGuid() throws Exception {
    Frame frame = frame("01" + GUID + "ff");
    assertThat(frame.name()).isEqualTo("GUID 00112233-4455-6677-8899-aabbccddeeff");
    assertThat(frame.payload(SCHEMA_TYPE_AVRO)).isEqualTo(payload("ff"));
  }

  @Test
  void theLastHeaderWinsOverThePrefixAndHoldsTheIndexes() throws Exception {
    Frame frame = frame("0000000007", "0000000001", "01" + GUID + "0202");
    assertThat(frame.guid()).isEqualTo(ByteString.fromHex(GUID));
    assertThat(frame.payload(SCHEMA_TYPE_PROTOBUF)).isEqualTo(payload("0000000007", 1));
    assertThat(frame("08", "0000000001").payload(SCHEMA_TYPE_PROTOBUF)).isEqualTo(payload("08"));
    assertThat(frame("0000000007", "0000000001", null).id()).isEqualTo(7);
    assertThat(Frame.of(record("00", "0000000001"), Part.KEY)).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "00000001", "0000000000000007", "00ffffffff", "0100", "7b7d7b7d7b"})
  void otherBytesAreNoPrefixAndNoHeader(String hex) throws Exception {
    assertThat(frame(hex)).isNull();
    assertThatThrownBy(() -> frame("0000000007", hex)).hasMessageContaining("__value_schema_id");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "01", "02", "0201", "0280", "ca01", "feffffff0f", "02ffffffffff01"})
  void malformedIndexesAreAMismatch(String hex) {
    assertThatThrownBy(() -> frame("0000000001" + hex).payload(SCHEMA_TYPE_PROTOBUF))
        .isInstanceOf(MismatchException.class);
  }
}
