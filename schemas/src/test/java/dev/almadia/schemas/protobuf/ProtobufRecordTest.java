// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.Framed;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtobufRecordTest {
  private static final String TEXT =
      """
      import "google/protobuf/any.proto";
      import "google/protobuf/duration.proto";
      import "google/protobuf/field_mask.proto";
      import "google/protobuf/struct.proto";
      import "google/protobuf/timestamp.proto";
      package p;
      message A {
        optional int32 id = 1;
        optional string item_name = 2;
        repeated A parts = 3;
        map<string, A> by_name = 4;
        message Needs { required bool on = 1; }
        optional Needs needs = 5;
        enum Color { RED = 1; }
        optional Color color = 6;
        optional group G = 7 { optional G g = 1; optional int32 x = 2; }
        oneof one { uint64 big = 8; float small = 9; }
        optional google.protobuf.Any any = 10;
        optional google.protobuf.Value value = 11;
        optional google.protobuf.Timestamp at = 12;
        optional google.protobuf.Duration wait = 13;
        optional google.protobuf.FieldMask mask = 14;
        optional A next = 15;
        optional bytes raw = 16;
        extensions 100 to 199;
      }
      extend A { optional bool extra = 100; }
      """;

  private final ParsedSchema schema;

  ProtobufRecordTest() throws Exception {
    schema = Protos.parse(TEXT);
  }

  @Test
  void writesDefaultsOnRequestButNoFieldThatIsUnset() throws Exception {
    ParsedSchema bill =
        Protos.parse(
            "syntax = \"proto3\"; message Bill { bool paid = 1; optional int32 tip = 2; Bill next = 3; }");
    ByteString payload = bill.encode("{\"next\":{}}", List.of());

    assertThat(bill.decode(payload, List.of())).isEqualTo("{\"next\":{}}");
    assertThat(bill.decodeWithDefaults(payload, List.of()))
        .isEqualTo("{\"paid\":false,\"next\":{\"paid\":false}}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0a00                   | /id: expected int32, found bytes with a length
          1201ff                 | /itemName: the string is not UTF-8
          1205ff                 | /itemName: the bytes end inside a value
          1a00 0801 1a02 1001    | /parts/1/itemName: expected string, found a varint
          2207 0a012f 1202 0d00  | /byName/~1/id: expected int32, found 32 fixed bits
          2a00                   | /needs/on: the required field is missing
          3b 1001                | /g: the bytes end inside a value
          3c                     | /g: expected p.A.G, found the wire type 4
          00 0801                | the bytes are no Protobuf: a field has the number 0
          08ffffffffffffffffffff | /id: a varint has more than 10 bytes
          12ffffffffffffffffff01 | /itemName: the bytes end inside a value
          """)
  void refusesBytesWithTheirPath(String hex, String error) {
    assertThatThrownBy(() -> schema.check(Protos.hex(hex), List.of()))
        .isInstanceOf(MismatchException.class)
        .hasMessage(error);
    assertThatThrownBy(() -> schema.decode(Protos.hex(hex), List.of())).hasMessage(error);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0801 0802                             | {"id":2}
          7a020801 7a03120161                   | {"next":{"id":1,"itemName":"a"}}
          4001 4d0000803f 4002                  | {"big":"2"}
          2204 12020801 2204 12020802 2203 0a0161 | {"byName":{"":{"id":2},"a":{}}}
          3b 1001 3c 0801                       | {"id":1,"g":{"x":1}}
          """)
  void decodesRepeatsAsAReaderDoes(String hex, String json) throws Exception {
    assertThat(schema.decode(Protos.hex(hex), List.of())).isEqualTo(json);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"item_name":"é","id":"1e2","next":null}            | {"id":100,"itemName":"é"}
          {"big":18446744073709551615,"color":1,"raw":"-_8"}  | {"color":"RED","big":"18446744073709551615","raw":"+/8="}
          {"at":"2026-01-01T01:00:00.5+01:00","wait":"-0.25s"} | {"at":"2026-01-01T00:00:00.500Z","wait":"-0.250s"}
          {"any":{"id":1,"@type":"x/p.A"}}                    | {"any":{"@type":"x/p.A","id":1}}
          {"any":{"@type":"x/google.protobuf.Int32Value","value":0}} |
          {"any":{"@type":"x/google.protobuf.Any","value":{"@type":"x/p.A"}}} |
          {"any":{},"value":null,"mask":"a.itemName,id"}      |
          {"mask":"item_name,*"}                              | {"mask":"itemName,*"}
          {"small":-0.0,"value":-0.0}                         |
          {"small":16777217,"wait":"1.5000000000s"}           | {"small":1.6777216E7,"wait":"1.500s"}
          {"value":18446744073709552000}                      | {"value":1.8446744073709552E19}
          {"id":1,"any":{"@type":"x/p.B","@unknown":"/w=="}}  |
          {"@unknown":"CAL4AQE="}                             | {"id":2,"@unknown":"+AEB"}
          {"any":{"@type":"x/p.A","@unknown":"CAI="}}         | {"any":{"@type":"x/p.A","id":2}}
          {"mask":""}                                         |
          {"value":{"b":[1.5,null,true,"",{}],"a":[]}}        |
          {"small":"-Infinity","[p.extra]":true}              |
          {"itemName":"<a=b&c> \\\\u003c"}                     |
          """)
  void encodesAndDecodesByTheJsonMapping(String json, String decoded) throws Exception {
    assertThat(schema.decode(schema.encode(json, List.of()), List.of()))
        .isEqualTo(decoded == null ? json : decoded);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          []                                   | expected an object for p.A
          {} {}                                | more text follows
          {"id":                               | it is not JSON
          {"nope":1}                           | /nope: p.A has no such field
          {"id":1.5}                           | /id: expected int32, found '1.5'
          {"id":2147483648}                    | /id: the number is out of the range of int32
          {"id":1e999999999}                   | /id: the number is out of the range of int32
          {"id":1e-999999999}                  | /id: the number is out of the range of int32
          {"id":"1e99999999999"}               | /id: the number is out of the range of int32
          {"value":[1e999]}                    | /value/0: the number is out of the range of double
          {"big":-1}                           | /big: the number is out of the range of uint64
          {"small":1e39}                       | /small: the number is out of the range of float
          {"small":3.402824e38}                | /small: the number is out of the range of float
          {"small":1e-46}                      | /small: the number is out of the range of float
          {"small":"5d"}                       | /small: expected float
          {"value":1e-400}                     | /value: the number is out of the range of double
          {"value":{"a":9007199254740993}}     | /value/a: a double would change this whole number
          {"wait":"0.0000000001s"}             | /wait: expected a duration
          {"wait":"315576000001s"}             | /wait: the Duration exceeds
          {"at":"2026-01-01T00:00:00.0000000001Z"} | /at: expected a time
          {"at":"0000-01-01T00:00:00Z"}        | /at: the Timestamp is no time
          {"color":2}                          | /color: p.A.Color has no value with the number 2
          {"id":1,"@unknown":"CAI="}           | /@unknown: the field is set twice
          {"small":1,"@unknown":"QAE="}        | /@unknown: its oneof already has 'small'
          {"g":{"@unknown":"PDs="}}            | /g/@unknown: the bytes are no Protobuf
          {"@unknown":"+AE="}                  | /@unknown: the bytes end inside a value
          {"big":1,"small":1}                  | /small: its oneof already has 'big'
          {"itemName":"","item_name":""}       | /item_name: the field is set twice
          {"itemName":"\\ud800"}               | /itemName: the string has half of a surrogate pair
          {"byName":{"a":{},"a":{}}}           | /byName/a: the key is set twice
          {"parts":[{},null]}                  | /parts/1: expected an object for p.A
          {"color":"BLUE"}                     | /color: expected p.A.Color, found 'BLUE'
          {"parts":[{"id":1},{"raw":"*"}]}     | /parts/1/raw:
          {"wait":"soon"}                      | /wait:
          {"mask":"a,_,b"}                     | /mask: the FieldMask has the path '_'
          {"mask":"a,É"}                       | /mask: the FieldMask has the path 'É'
          {"mask":"\\ud800"}                   | /mask: the string has half of a surrogate pair
          {"any":{"@type":"\\ud800/p.A"}}      | /any: the string has half of a surrogate pair
          {"itemName":5}                       | /itemName: expected string
          {id:1}                               | it is not JSON
          {"at":"2026-02-30T00:00:00Z"}        | /at: expected a time
          {"any":{"@type":"x/p.A.Needs"}}      | /any/on: the required field is missing
          {"any":{"@type":"x/p.B"}}            | /any: the type URL 'x/p.B' names no message
          {"any":{"id":1}}                     | /any: expected an object with "@type"
          """)
  void refusesJsonWithItsPath(String json, String error) {
    assertThatThrownBy(() -> schema.encode(json, List.of()))
        .isInstanceOf(MismatchException.class)
        .hasMessageStartingWith(error);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          f80101 0801 | {"id":1,"@unknown":"+AEB"} | p.A has no field with the number 31
          a80601      | {"@unknown":"qAYB"}        | p.A has no field with the number 101
          3002        | {"color":2}                | /color: p.A.Color has no value with the number 2
          """)
  void whatTheSchemaLacksIsDecodedButFailsTheCheck(String hex, String json, String error)
      throws Exception {
    assertThat(schema.decode(Protos.hex(hex), List.of())).isEqualTo(json);
    assertThatThrownBy(() -> schema.check(Protos.hex(hex), List.of())).hasMessage(error);
  }

  @Test
  void fieldsWithOneJsonNameKeepTheirOwnNames() throws Exception {
    ParsedSchema twins =
        Protos.parse("message A { optional int32 user_id = 1; optional int32 userId = 2; }");

    assertThat(twins.decode(Protos.hex("0801 1002"), List.of()))
        .isEqualTo("{\"user_id\":1,\"userId\":2}");
  }

  @Test
  void jsonTakesTenThousandUnknownExtensions() throws Exception {
    ParsedSchema open = Protos.parse("message A { extensions 1 to max; }");
    WireWriter record = new WireWriter();
    for (int number = 1; number <= 10_000; number++) {
      record.bytes(number, new byte[0]);
    }
    assertThat(open.decode(record.toByteString(), List.of())).contains("@unknown");

    record.bytes(10_001, new byte[0]);

    assertThatThrownBy(() -> open.decode(record.toByteString(), List.of()))
        .hasMessageContaining("10,000 unknown");
  }

  /** Other bytes would send a key to another partition. */
  @Test
  void writesDefaultsOnlyInMapsAndPacksNumbers() throws Exception {
    ParsedSchema key =
        Protos.proto3(
            "message K { int32 a = 1; map<int32, string> b = 2; repeated bool c = 3; repeated bool d = 4; }");

    assertThat(
            key.encode("{\"a\":0,\"b\":{\"1\":\"\",\"0\":\"\"},\"c\":[],\"d\":[true]}", List.of()))
        .isEqualTo(Protos.hex("1204 0801 1200 1204 0800 1200 220101"));
  }

  @Test
  void theOrderOfKeysDoesNotChangeTheBytes() throws Exception {
    assertThat(schema.encode("{\"itemName\":\"a\",\"id\":1}", List.of()))
        .isEqualTo(Protos.hex("0801 120161"));
  }

  @Test
  void takesAHundredLevelsAndNoMore() throws Exception {
    String json = "{\"next\":".repeat(99) + "{}" + "}".repeat(99);
    ByteString deep = schema.encode(json, List.of());
    WireWriter deeper = new WireWriter();
    deeper.bytes(15, deep.toByteArray());

    assertThat(schema.decode(deep, List.of())).isEqualTo(json);
    assertThatThrownBy(() -> schema.check(deeper.toByteString(), List.of()))
        .hasMessageEndingWith("100 levels deep");
    assertThatThrownBy(() -> schema.encode("{\"next\":" + json + "}", List.of()))
        .hasMessageEndingWith("100 levels deep");
    assertThatThrownBy(() -> schema.encode("{\"value\":" + "[".repeat(100_000), List.of()))
        .hasMessageEndingWith("100 levels deep");
  }

  @Test
  void refusesJsonThatNamesMakeTooLarge() throws Exception {
    ParsedSchema named =
        Protos.proto3(
            "enum E { " + "X".repeat(100_000) + " = 0; } message A { repeated E e = 1; }");

    assertThatThrownBy(() -> named.decode(Protos.hex("0800".repeat(200)), List.of()))
        .hasMessage("the record has more than 16 MiB as JSON");
  }

  @Test
  void jsonTakesHalfAMillionValuesAndTheCheckTakesMore() throws Exception {
    ByteString many = Protos.hex("1a00".repeat(250_000));

    schema.check(many, List.of());
    assertThatThrownBy(() -> schema.decode(many, List.of())).hasMessageContaining("500,000 values");
    assertThatThrownBy(
            () -> schema.encode("{\"mask\":\"" + "a,".repeat(500_000) + "\"}", List.of()))
        .hasMessageContaining("500,000 values");
  }

  @Test
  void aStringMayLookLikeAHugeNumber() throws Exception {
    String json = "{\"itemName\":\"1e999999999\"}";

    assertThat(schema.decode(schema.encode(json, List.of()), List.of())).isEqualTo(json);
  }

  @Test
  void refusesRecordsThatHaveNoJson() {
    assertThatThrownBy(() -> schema.decode(Protos.hex("6206 10ffffffff07"), List.of()))
        .hasMessageStartingWith("/at: the Timestamp");
    assertThatThrownBy(() -> schema.decode(Protos.hex("5a09 11000000000000f87f"), List.of()))
        .isInstanceOf(MismatchException.class);
    assertThatThrownBy(
            () -> schema.decode(Protos.hex("5207 0a05782f702e41 5204 12020a00"), List.of()))
        .hasMessageStartingWith("/any/id: expected int32");
  }

  @Test
  void aMessageWithAWellKnownNameAndOtherFieldsIsPlain() throws Exception {
    ParsedSchema own = Protos.proto3("package google.protobuf; message Any { bool on = 1; }");

    assertThat(own.decode(Protos.hex("0801"), List.of())).isEqualTo("{\"on\":true}");
  }

  @Test
  void anIndexBehindAMapMayCountItsEntryTypeOrNot() throws Exception {
    for (int index : new int[] {0, 1}) {
      var reading =
          schema.readings(new Framed(Protos.hex("0801"), List.of(0, index), false)).get(0);
      assertThat(schema.decode(reading.payload(), reading.message())).isEqualTo("{\"on\":true}");
    }
    assertThatThrownBy(() -> schema.check(ByteString.EMPTY, List.of(0, 3)))
        .hasMessage("the schema has no message with the indexes [0, 3]");
    assertThatThrownBy(() -> schema.check(ByteString.EMPTY, List.of(-1)))
        .isInstanceOf(MismatchException.class);
  }

  @Test
  void findsTheIndexesOfAName() throws Exception {
    assertThat(schema.messageIndexes("")).isEmpty();
    assertThat(schema.messageIndexes("p.A")).isEmpty();
    assertThat(schema.messageIndexes("A.Needs")).containsExactly(0, 1);
    assertThat(schema.messageIndexes(".p.A.G")).containsExactly(0, 2);
    assertThat(Protos.proto3("message A {} message B { message C {} }").messageIndexes("B.C"))
        .containsExactly(1, 0);
    assertThatThrownBy(() -> schema.messageIndexes("B"))
        .hasMessage("the schema has no message 'B'; its first is 'p.A'");
  }
}
