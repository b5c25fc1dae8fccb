// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.protobuf.ByteString;
import dev.almadia.codec.text.JsonBuffer;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.schemas.FieldType;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.Schemas;
import dev.almadia.schemas.Strictness;
import dev.almadia.v1.SchemaType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Reads tables and documents for real schemas. Texts have ' for the quotes of JSON. */
class SchemaInputTest {
  private static ParsedSchema schema(SchemaType type, String text) throws Exception {
    return Schemas.parse(type, text.replace('\'', '"'), Map.of(), Strictness.NEW);
  }

  private static ParsedSchema avro(String type) throws Exception {
    return schema(
        SchemaType.SCHEMA_TYPE_AVRO,
        "{'type':'record','name':'R','fields':[{'name':'v','type':" + type + "}]}");
  }

  private static ParsedSchema proto(String type) throws Exception {
    return schema(
        SchemaType.SCHEMA_TYPE_PROTOBUF, "syntax = 'proto3'; message R { " + type + " v = 1; }");
  }

  private static ParsedSchema json(String type) throws Exception {
    return schema(
        SchemaType.SCHEMA_TYPE_JSON,
        "{'type':'object','properties':{'v':{'$ref':'#/definitions/v'}},'definitions':{'v':"
            + type
            + "}}");
  }

  private static InputSchema types(ParsedSchema schema) {
    return new InputSchema() {
      @Override
      public FieldType typeOf(String field) {
        return assertDoesNotThrow(() -> schema.typeOf(field, List.of()));
      }

      @Override
      public List<String> fieldNames() {
        return assertDoesNotThrow(() -> schema.fieldNames(List.of()));
      }
    };
  }

  /** What a reader gets for a cell. */
  private static String stored(ParsedSchema schema, String cell) throws Exception {
    String json = object(new CsvCells(null, types(schema), false), cell);
    return schema.decode(schema.encode(json, List.of()), List.of()).replace('"', '\'');
  }

  private static String object(CsvCells cells, String cell) {
    JsonBuffer object = new JsonBuffer().syntax('{');
    cells.addField("v", cell, object);
    return object.close('}').takeByteString().toStringUtf8();
  }

  private static List<String> documents(ParsedSchema schema, String text) throws IOException {
    RecordInput input =
        new JsonDocuments(
            ByteString.copyFromUtf8(text.replace('\'', '"')).newInput(), types(schema), note -> {});
    List<String> all = new ArrayList<>();
    for (RecordInput.Item item = input.next(); item != null; item = input.next()) {
      all.add(
          item.number() + "=" + item.record().getValue().toStringUtf8().replace('"', '\'').strip());
    }
    return all;
  }

  @Test
  void aCellStaysTextWhereverTheSchemaTakesAString() throws Exception {
    for (ParsedSchema schema :
        List.of(avro("['null','long','string']"), proto("optional string"), json("{}"))) {
      for (String cell : List.of("007", "1e3", "true", "null", " [1] ", "")) {
        assertThat(stored(schema, cell)).isEqualTo("{'v':'" + cell + "'}");
      }
    }
  }

  @Test
  void numbersKeepAllTheirDigits() throws Exception {
    for (ParsedSchema schema :
        List.of(avro("'long'"), proto("int64"), json("{'type':'integer'}"))) {
      assertThat(stored(schema, " +09007199254740993")).matches("\\{'v':'?9007199254740993'?}");
      for (String cell : List.of("1.5", "1.000", "1,000", "1.234,5", "1,\"w\":2")) {
        assertThatThrownBy(() -> stored(schema, cell)).hasMessageContaining("not a whole number");
      }
    }
    assertThat(stored(json("{'type':'number'}"), "0.12345678901234567890"))
        .isEqualTo("{'v':0.12345678901234567890}");
    assertThat(
            stored(
                avro("['null',{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}]"),
                "12.5"))
        .isEqualTo("{'v':'12.50'}");
  }

  @Test
  void floatingTypesRoundOnlyFractions() throws Exception {
    assertThat(stored(proto("float"), "48.8583701")).isEqualTo("{'v':48.85837}");
    assertThat(stored(avro("'float'"), "0.1")).isEqualTo("{'v':0.1}");
    assertThat(stored(avro("'double'"), "0.10000000000000001")).isEqualTo("{'v':0.1}");
    assertThatThrownBy(() -> stored(proto("float"), "16777217"))
        .hasMessageContaining("would become");
    for (String cell : List.of("9007199254740993", "900719925474099301.0", "1e-400", "1e400")) {
      assertThatThrownBy(() -> stored(avro("'double'"), cell)).hasMessageContaining("would become");
    }
  }

  @Test
  void aDecimalCommaIsAdvisedOnlyWhereItWouldHelp() {
    for (String cell : List.of("n/a", "1,234.5", "1,234,567")) {
      assertThatThrownBy(() -> stored(avro("'double'"), cell))
          .hasMessageEndingWith("a number such as 1234.5");
    }
  }

  @Test
  void aDecimalCommaIsNeverGuessed() throws Exception {
    CsvCells commas = new CsvCells(null, types(avro("'double'")), true);
    assertThat(object(commas, "1,234")).isEqualTo("{\"v\":1.234}");
    assertThatThrownBy(() -> object(commas, "1.234")).hasMessageContaining("1234,5");
    assertThatThrownBy(() -> stored(avro("'double'"), "1,234"))
        .hasMessageContaining("--decimal-comma");
  }

  @Test
  void anEmptyCellIsNullOrTheDefault() throws Exception {
    assertThat(stored(avro("['null','int']"), "")).isEqualTo("{'v':null}");
    assertThat(stored(avro("'int','default':5"), "")).isEqualTo("{'v':5}");
    assertThat(stored(proto("optional int32"), "")).isEqualTo("{}");
    assertThat(stored(json("{'enum':['a']}"), "")).isEqualTo("{}");
    assertThatThrownBy(() -> stored(avro("'int'"), "")).hasMessageContaining("no default");
  }

  @Test
  void booleansTimesAndListsHaveTheirTypes() throws Exception {
    assertThat(stored(proto("bool"), "TRUE")).isEqualTo("{'v':true}");
    assertThat(stored(json("{'anyOf':[{'type':'null'},{'type':'boolean'}]}"), "0"))
        .isEqualTo("{'v':false}");
    assertThat(stored(proto("repeated int32"), "[1, 2]")).isEqualTo("{'v':[1,2]}");
    assertThat(stored(avro("{'type':'long','logicalType':'timestamp-millis'}"), "1000"))
        .contains("1970-01-01T00:00:01Z");
    assertThatThrownBy(() -> stored(avro("{'type':'int','logicalType':'date'}"), "20260131"))
        .hasMessageContaining("2026-01-31");
  }

  @Test
  void aKeyColumnHoldsTheKeyOrItsJson() throws Exception {
    CsvCells cells =
        new CsvCells(types(schema(SchemaType.SCHEMA_TYPE_AVRO, "'string'")), null, false);
    assertThat(cells.key("7")).isEqualTo(cells.key("\"7\"")).isEqualTo("\"7\"");
  }

  @Test
  void documentsMaySpanLinesAndBeInAnArray() throws Exception {
    assertThat(
            documents(
                avro("'string'"), "{\r\n'v':'}\\''\n}\n\n[{'v':'],'},\n\n{'v':'\\\\'}\n]\n[]"))
        .containsExactly("1={\r\n'v':'}\\''\n}", "5={'v':'],'}", "7={'v':'\\\\'}");
  }

  @Test
  void anArrayIsOneRecordIfTheSchemaTakesArrays() throws Exception {
    assertThat(
            documents(
                schema(SchemaType.SCHEMA_TYPE_AVRO, "{'type':'array','items':'int'}"), "[1,2]\n[]"))
        .containsExactly("1=[1,2]", "2=[]");
  }

  @Test
  void anArrayThatIsCutOffIsRefused() {
    for (String text : List.of("[12", "[{},\n")) {
      assertThatThrownBy(() -> documents(avro("'int'"), text))
          .hasMessageContaining("ends within an array");
    }
  }

  @Test
  void aColumnMayHaveAnotherCaseThanItsField() throws Exception {
    ParsedSchema closed =
        schema(SchemaType.SCHEMA_TYPE_JSON, "{'properties':{'v':{}},'additionalProperties':false}");
    for (ParsedSchema schema : List.of(avro("'int'"), proto("int32"), closed)) {
      assertThat(new CsvCells(null, types(schema), false).fieldOf("V")).isEqualTo("v");
    }
    assertThat(new CsvCells(null, types(json("{}")), false).fieldOf("V"))
        .as("an open object")
        .isEqualTo("V");
  }
}
