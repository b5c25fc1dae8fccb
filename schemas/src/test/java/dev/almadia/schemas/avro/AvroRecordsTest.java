// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import static dev.almadia.schemas.avro.AvroTexts.bytes;
import static dev.almadia.schemas.avro.AvroTexts.existing;
import static dev.almadia.schemas.avro.AvroTexts.field;
import static dev.almadia.schemas.avro.AvroTexts.hex;
import static dev.almadia.schemas.avro.AvroTexts.json;
import static dev.almadia.schemas.avro.AvroTexts.parse;
import static dev.almadia.schemas.avro.AvroTexts.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AvroRecordsTest {
  private static final String ORDER =
      record(
          "Order",
          field("id", "'long'"),
          field("tags", "{'type':'map','values':{'type':'array','items':'boolean'}}", "{}"));

  /** Expands {@code long:date} and {@code @A}, which is a record with the field a. */
  private static ParsedSchema schema(String text) throws Exception {
    return parse(
        text.replaceAll("(int|long|bytes):([a-z-]+)", "{'type':'$1','logicalType':'$2'}")
            .replace("MONEY", "{'type':'bytes','logicalType':'decimal','precision':5,'scale':2}")
            .replace("@A", record("A", field("a", "'int'")))
            .replace("@B", record("x.B", field("b", "'int'")))
            .replace("INTS", "{'type':'map','values':'int'}")
            .replace("ORDER", ORDER));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'long'                        | feffffffffffffffff01 | 9223372036854775807
          'float'                       | cdcccc3d             | 0.1
          'double'                      | 0000000000000080     | -0.0
          'double'                      | 000000000000f0ff     | '-Infinity'
          'bytes'                       | 04 fbff              | '+/8='
          'string'                      | 0a c3a9 0a 22 01     | 'é\\n\\'\\u0001'
          ORDER                         | 0e 02 026b 020100 00 | {'id':7,'tags':{'k':[true]}}
          ['null','string']             | 02 0278              | 'x'
          ['null',@A]                   | 02 02                | {'a':1}
          ['null','int','long']         | 00                   | null
          ['null','int','long']         | 04 02                | {'long':1}
          [@A,@B]                       | 02 02                | {'x.B':{'b':1}}
          ['int',INTS]                  | 02 02 06696e74 02 00 | {'int':1}
          ['int','long',INTS]           | 04 02 06696e74 02 00 | {'map':{'int':1}}
          ['null','double']             | 02 000000000000f87f  | 'NaN'
          ['string','double']           | 02 000000000000f87f  | {'double':'NaN'}
          ['string','double']           | 00 064e614e          | 'NaN'
          ['string',int:date]           | 02 02                | {'int':'1970-01-02'}
          MONEY                         | 04 ff6a              | '-1.50'
          bytes:big-decimal             | 06 02 0f 02          | '1.5'
          int:time-millis               | 02                   | '00:00:00.001'
          int:time-millis               | 80f0b252             | '24:00:00'
          long:time-micros              | 01                   | '-00:00:00.000001'
          long:timestamp-millis         | 01                   | '1969-12-31T23:59:59.999Z'
          long:timestamp-nanos          | ffffffffffffffffff01 | '1677-09-21T00:12:43.145224192Z'
          long:local-timestamp-micros   | 00                   | '1970-01-01T00:00:00'
          int:timestamp-millis          | 02                   | 1
          bytes:decimal                 | 02 01                | 'AQ=='
          {'type':'fixed','name':'F','size':3,'logicalType':'decimal','precision':6} | ffffff | '-1'
          {'type':'fixed','name':'F','size':12,'logicalType':'duration'} | 01000000 02000000 bc0b0000 | 'P1M2DT3.004S'
          {'type':'fixed','name':'F','size':16,'logicalType':'uuid'} | 123e4567e89b12d3a456426614174000 | '123e4567-e89b-12d3-a456-426614174000'
          """)
  void aRecordAndItsJsonGiveEachOther(String type, String payload, String text) throws Exception {
    ParsedSchema schema = schema(type);

    schema.check(bytes(payload), List.of());
    assertThat(schema.decode(bytes(payload), List.of())).isEqualTo(json(text));
    assertThat(hex(schema.encode(json(text), List.of()))).isEqualTo(hex(bytes(payload)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ORDER                 | {'id':7}                    | {'id':7,'tags':{}}
          ORDER                 | {'tags':{},'id':7.0}        | {'id':7,'tags':{}}
          'int'                 | 1e3                         | 1000
          'bytes'               | '-_8'                       | '+/8='
          ['null','string']     | {'string':'x'}              | 'x'
          ['null',@B]           | {'x.B':{'b':1}}             | {'b':1}
          ['null',INTS]         | {'map':{'k':1}}             | {'k':1}
          ['null',INTS]         | {'map':1}                   | {'map':1}
          [@A,@B]               | {'b':1}                     | {'x.B':{'b':1}}
          ['int','long']        | 3000000000                  | {'long':3000000000}
          ['null',MONEY]        | 1.5                         | '1.50'
          MONEY                 | '0e999999999'               | '0.00'
          long:timestamp-millis | 1000                        | '1970-01-01T00:00:01Z'
          long:timestamp-millis | '1970-01-01T02:00:00+01:00' | '1970-01-01T01:00:00Z'
          int:time-millis       | '12:30'                     | '12:30:00'
          """)
  void theEncoderTakesOtherSpellings(String type, String text, String plain) throws Exception {
    ParsedSchema schema = schema(type);

    assertThat(schema.decode(schema.encode(json(text), List.of()), List.of()))
        .isEqualTo(json(plain));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ORDER                 | {'id':'x'}                   | /id: expected long
          ORDER                 | {}                           | /id: the field is missing and has no default
          ORDER                 | {'id':1,'note':1}            | /note: the schema has no such field
          ORDER                 | {'id':1,'id':1}              | /id: the field appears twice
          ORDER                 | {'id':1,'tags':{'a/b':[0]}}  | /tags/a~1b/0: expected boolean
          ORDER                 | {'id':1} {}                  | it is not JSON: more follows after the first value (column 10)
          ORDER                 | {'id':1 /* no */}            | it is not JSON: Unexpected character ('/' (code 47)): maybe a (non-standard) comment? (column 9)
          INTS                  | {'k':1,'k':2}                | /k: the key appears twice
          'int'                 | 2147483648                   | it is outside the range of int
          'long'                | 9223372036854775808          | expected long
          'long'                | 1.5                          | expected long
          'long'                | 1e999999999                  | expected long
          'long'                | 1e99999999999                | expected long
          'float'               | 1e39                         | the number is out of the range of float
          'float'               | 3.402824e38                  | the number is out of the range of float
          'float'               | 1e-50                        | the number is out of the range of float
          'double'              | 1e-400                       | the number is out of the range of double
          'double'              | 9007199254740993             | a double would change this whole number
          'string'              | '\\ud800'                    | the string has half of a surrogate pair
          'bytes'               | '!'                          | expected bytes in base64
          ['null','long']       | 'x'                          | expected null or long
          ['null',@A]           | {'a':'x'}                    | /a: expected int
          ['int','long']        | 1                            | it fits both int and long; write {"int": ...}
          [@A,@B]               | {'A':{'a':'x'}}              | /A/a: expected int
          [@A,@B]               | {'c':1}                      | expected A or x.B; write
          MONEY                 | '1.505'                      | expected decimal with at most 3 digits before the point and 2 after it
          MONEY                 | 1e-999999999                 | expected decimal with at most
          MONEY                 | '1e999999999'                | expected decimal with at most
          int:date              | 'today'                      | expected date, such as "2026-01-31"
          long:timestamp-millis | '1970-01-01T00:00:00.0001Z'  | it is more precise than timestamp-millis
          long:timestamp-nanos  | '9999-01-01T00:00:00Z'       | it is outside the range of timestamp-nanos
          {'type':'enum','name':'E','symbols':['A','B']} | 'C' | expected A or B
          {'type':'fixed','name':'F','size':2} | 'AQ=='        | expected 2 bytes, not 1
          """)
  void theEncoderSaysWhereAndWhyItRefuses(String type, String text, String problem)
      throws Exception {
    ParsedSchema schema = schema(type);

    assertThatThrownBy(() -> schema.encode(json(text), List.of()))
        .isInstanceOf(MismatchException.class)
        .hasMessageStartingWith(problem);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ORDER           | ``                    | /id: the record ends too early
          ORDER           | 02 00 00              | 1 byte follows the record
          ORDER           | 02 02 026b 0202 00 00 | /tags/k/0: expected boolean, but the byte is 2
          'int'           | 8080808010            | expected int, but the number has more than 32 bits
          'long'          | ffffffffffffffffff02  | the number has more than 64 bits
          'string'        | 02 ff                 | the string is not UTF-8
          'string'        | feffffff0f            | the length is 2147483647, but 0 bytes follow
          'bytes'         | 01                    | the length is -1, but 0 bytes follow
          ['null','int']  | 04                    | there is no branch with the index 2
          INTS            | 01 02 026b 02 00      | a block does not have the 1 bytes that it declares
          {'type':'enum','name':'E','symbols':['A']}    | 02 | there is no symbol with the index 1
          {'type':'fixed','name':'F','size':2000000000} | 00 | the record ends too early
          """)
  void checkAndDecodeRefuseAlike(String type, String payload, String problem) throws Exception {
    ParsedSchema schema = schema(type);

    assertThatThrownBy(() -> schema.check(bytes(payload), List.of())).hasMessage(problem);
    assertThatThrownBy(() -> schema.decode(bytes(payload), List.of())).hasMessage(problem);
  }

  @Test
  void readsSeveralBlocksWithAndWithoutSizes() throws Exception {
    ParsedSchema schema = parse("{'type':'array','items':'int'}");

    assertThat(schema.decode(bytes("03 04 0204 02 06 00"), List.of())).isEqualTo("[1,2,3]");
  }

  @Test
  void defaultsAreReadInAvrosOwnForm() throws Exception {
    ParsedSchema schema =
        schema(
            record(
                "R",
                field("b", "'bytes'", "'\\u00ff'"),
                field("m", "MONEY", "'d'"),
                field("d", "int:date", "1"),
                field("u", "['null','long','double']", "1.5"),
                field("n", "'float'", "'NaN'"),
                field("o", "ORDER", "{'id':1}")));

    assertThat(schema.decode(schema.encode("\uFEFF{}\r\n", List.of()), List.of()))
        .isEqualTo(
            json(
                "{'b':'/w==','m':'1.00','d':'1970-01-02','u':{'double':1.5},'n':'NaN',"
                    + "'o':{'id':1,'tags':{}}}"));
  }

  @Test
  void aWrongDefaultMattersOnlyIfItsFieldIsMissing() throws Exception {
    ParsedSchema schema = existing(record("R", field("f", "'int'", "null")));

    assertThat(hex(schema.encode("{\"f\":1}", List.of()))).isEqualTo("02");
    assertThatThrownBy(() -> schema.encode("{}", List.of()))
        .hasMessage("/f: the field is missing, and its default does not fit its type");
  }

  @Test
  void aWholeDefaultIsRoundedAsReadersRoundIt() throws Exception {
    ParsedSchema schema = parse(record("R", field("f", "'float'", "16777217")));

    assertThat(hex(schema.encode("{}", List.of()))).isEqualTo("0000804b");
  }
}
