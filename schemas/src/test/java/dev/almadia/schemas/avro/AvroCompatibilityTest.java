// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import static dev.almadia.schemas.avro.AvroTexts.field;
import static dev.almadia.schemas.avro.AvroTexts.parse;
import static dev.almadia.schemas.avro.AvroTexts.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.almadia.schemas.Comparison;
import dev.almadia.schemas.SchemaLimits;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.DecoderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AvroCompatibilityTest {
  private static final String ID = field("id", "'int'");

  private static Comparison read(String reader, String writer) throws Exception {
    return parse(reader).read(parse(writer), false);
  }

  private static String decimal(int precision, int scale) {
    return "{'type':'bytes','logicalType':'decimal','precision':%d,'scale':%d}"
        .formatted(precision, scale);
  }

  @Test
  void acceptsPromotionsDefaultsAliasesAndAnotherNamespace() throws Exception {
    String reader =
        record(
            "b.Order",
            field("key", "['null','double'],'aliases':['id']"),
            field("note", "'string'", "''"));

    assertThat(read(reader, record("a.Order", ID, field("gone", "'bytes'"))))
        .isEqualTo(new Comparison(List.of(), List.of()));
  }

  @Test
  void namesEachConflictWithItsPath() throws Exception {
    String template =
        record(
            "Order",
            field("id", "%s"),
            field("lines", "{'type':'array','items':['null'," + record("Line", "%s") + "]}"),
            field("state", "{'type':'enum','name':'State','symbols':[%s]}"),
            field("hash", "{'type':'fixed','name':%s}"),
            field("payer", "%s"));
    String reader = template.formatted("'int'", ID, "'A'", "'G','size':1", "['null','int']");
    String writer = template.formatted("'long'", "", "'A','B','C'", "'F','size':2", "'string'");

    assertThat(read(reader, writer).conflicts())
        .containsExactlyInAnyOrder(
            "/id: the reader's int cannot read the writer's long",
            "/lines/*/id: the writer lacks this field, and the reader has no default",
            "/state: the reader's enum has no default and lacks the writer's B and C",
            "/hash: the reader's fixed G needs the alias 'F', which is the writer's name",
            "/hash: the reader has 1 bytes, the writer 2",
            "/payer: the reader's union has no branch for the writer's string");
  }

  @Test
  void aConflictOfTheWholeSchemaHasTheRootAsItsPath() throws Exception {
    assertThat(read("'int'", "['null','int']").conflicts())
        .containsExactly("/: the reader's int cannot read the writer's null");
  }

  @Test
  void oneOfSeveralBranchesWithTheWritersNameIsEnough() throws Exception {
    String strict = record("a.R", ID);

    assertThat(read("[" + strict + "," + record("b.R") + "]", record("a.R")).conflicts()).isEmpty();
    assertThat(read("[" + record("b.R", field("x", "'int'")) + "," + strict + "]", record("a.R")))
        .extracting(Comparison::conflicts)
        .isEqualTo(List.of("/id: the writer lacks this field, and the reader has no default"));
  }

  @Test
  void aFieldMustNotMatchTwoOfTheWriter() throws Exception {
    String reader = record("R", field("id", "'int','aliases':['key']"));

    assertThat(read(reader, record("R", ID, field("key", "'int'"))).conflicts())
        .containsExactly("/id: the reader's aliases match several of the writer's fields");
  }

  @Test
  void anotherScaleOrUnitIsAConflictUnlessThePolicyIsLenient() throws Exception {
    String template =
        record(
            "R",
            field("price", "['null',%s]"),
            field("tax", "%s"),
            field("at", "{'type':'long','logicalType':'timestamp-%s'}"));

    String reader = template.formatted(decimal(9, 3), decimal(12, 2), "micros");
    String writer = template.formatted(decimal(9, 2), decimal(9, 2), "millis");

    Comparison found = parse(reader).read(parse(writer), true);

    assertThat(read(reader, writer).conflicts())
        .containsExactlyElementsOf(
            found.warnings().stream()
                .map(text -> text + "; add a new field, or set the policy LENIENT")
                .toList());
    assertThat(found.conflicts()).isEmpty();
    assertThat(found.warnings())
        .containsExactly(
            "/price: the writer stores a decimal with scale 2, the reader takes it as a decimal"
                + " with scale 3",
            "/at: the writer stores timestamp-millis, the reader takes it as timestamp-micros");
  }

  @Test
  void aReaderMayNotDropADecimalsScale() throws Exception {
    assertThat(read("'bytes'", decimal(9, 2)).conflicts()).hasSize(1);
  }

  @Test
  void listsAtMostAHundredConflicts() throws Exception {
    String[] fields =
        IntStream.range(0, 150).mapToObj(i -> field("f" + i, "'int'")).toArray(String[]::new);

    assertThat(read(record("R", fields), record("R")).conflicts()).hasSize(SchemaLimits.FINDINGS);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ENUM                                 | 'A'       | true
          ENUM                                 | 'a'       | false
          [ENUM,'null']                        | 'a'       | false
          [ENUM,'string']                      | 'a'       | false
          ['null',ENUM]                        | 'A'       | true
          {'type':'array','items':ENUM}        | ['A','a'] | false
          {'type':'map','values':ENUM}         | {'k':'a'} | false
          'int'                                | '1'       | false
          'string'                             | null      | false
          'double'                             | 'NaN'     | true
          ['double','null']                    | 'NaN'     | false
          {'type':'fixed','name':'F','size':2} | ''        | true
          {'type':'record','name':'I','fields':[{'name':'e','type':ENUM,'default':'a'}]} | {} | false
          """)
  void aNewFieldNeedsADefaultThatAvrosReaderCanUse(String type, String value, boolean isUsable)
      throws Exception {
    String writer = AvroTexts.json(record("R"));
    String reader =
        record("R", field("f", type, value))
            .replace("ENUM", "{'type':'enum','name':'E','symbols':['A']}");
    GenericDatumReader<Object> avro =
        new GenericDatumReader<>(
            new Schema.Parser().parse(writer),
            new Schema.Parser().setValidateDefaults(false).parse(AvroTexts.json(reader)),
            new GenericData().setFastReaderEnabled(false));

    Throwable failure =
        catchThrowable(
            () -> avro.read(null, DecoderFactory.get().binaryDecoder(new byte[0], null)));

    assertThat(failure == null).isEqualTo(isUsable);
    assertThat(AvroTexts.existing(reader).read(parse(writer), false).conflicts())
        .hasSize(isUsable ? 0 : 1);
  }

  @Test
  void aTableOfDebeziumTakesAColumnWhateverItsNamespaceAndOlderDefaults() throws Exception {
    String name = "shop-db.public.2024_orders$.Value";
    String rate = field("rate", "['double','null']", "'NaN'");
    String state = field("state", "{'type':'enum','name':'E','symbols':['A']}", "''");
    String price = field("price", "[" + decimal(9, 2) + ",'null']", "'\\u0000'");

    assertThat(read(record(name, rate, state, price), record(name, rate, state)).conflicts())
        .isEmpty();
  }
}
