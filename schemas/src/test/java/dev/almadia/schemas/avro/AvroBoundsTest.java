// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import static dev.almadia.schemas.avro.AvroTexts.bytes;
import static dev.almadia.schemas.avro.AvroTexts.existing;
import static dev.almadia.schemas.avro.AvroTexts.field;
import static dev.almadia.schemas.avro.AvroTexts.parse;
import static dev.almadia.schemas.avro.AvroTexts.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.SchemaLimits;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Without its bound, each of these inputs would overflow the stack or the heap, or never end. */
@Tag("integration")
class AvroBoundsTest {
  private static final String LIST = record("Node", field("next", "['null','Node']"));

  private static String joined(int count, IntFunction<String> part) {
    return IntStream.range(0, count).mapToObj(part).collect(Collectors.joining(","));
  }

  private static String nested(int levels) {
    String text = "'int'";
    for (int i = 0; i < levels; i++) {
      text = "['null'," + record("R" + i, field("f", text)) + "]";
    }
    return text;
  }

  /** Each of 60 records holds the one before it twice, and none takes a byte. */
  private static String doubling(String ending) {
    String text = record("R0");
    for (int i = 1; i < 60; i++) {
      text = record("R" + i, field("a", text + ending), field("b", "'R" + (i - 1) + "'" + ending));
    }
    return text;
  }

  /** Each link refers to the two before it, so the number of paths is exponential. */
  private static ParsedSchema chain(String firstType) throws Exception {
    ParsedSchema before = parse(record("R0", field("x", firstType)));
    ParsedSchema last = parse(record("R1", field("a", "'R0'")), before);
    for (int i = 2; i <= SchemaLimits.REFERENCES; i++) {
      String a = field("a", "['null','R" + (i - 1) + "']");
      String b = field("b", "['null','R" + (i - 2) + "']");
      ParsedSchema next = existing(record("R" + i, a, b), last, before);
      before = last;
      last = next;
    }
    return last;
  }

  @Test
  void aSchemaHasAHundredLevels() throws Exception {
    assertThat(parse(parse(nested(100)).text()).identity()).isNotNull();

    for (String text :
        List.of(
            nested(101),
            "[".repeat(500_000),
            "{'type':'int','p':" + "[".repeat(101) + "]".repeat(101) + "}",
            "["
                + joined(5_000, i -> record("R" + i, field("f", "'R" + (i + 1) % 5_000 + "'")))
                + "]")) {
      assertThatThrownBy(() -> existing(text)).hasMessage("it is nested more than 100 levels deep");
    }
  }

  @Test
  void aLongNamespaceIsNotMultiplied() {
    String aliases = joined(50_000, i -> "'a" + i + "'");
    String template = "{'type':'fixed','name':'%s.F','size':1,'aliases':[%s]}";

    assertThatThrownBy(() -> parse(template.formatted("n".repeat(1_000), "")))
        .hasMessageContaining("at most 1,000 characters");
    assertThatThrownBy(() -> parse(template.formatted("n".repeat(900), aliases)))
        .hasMessageContaining("shorten a namespace");
  }

  @Test
  void aChainOfAThousandReferencesIsHashedAndCompared() throws Exception {
    ParsedSchema ints = chain("'int'");
    ParsedSchema longs = chain("'long'");

    assertThat(ints.identity()).isEqualTo(longs.identity());
    assertThat(ints.lookupIdentity()).isNotEqualTo(longs.lookupIdentity());
    assertThatThrownBy(ints::resolved).hasMessageContaining("100 levels");
    assertThat(ints.weight()).isLessThan(5_000);
    assertThat(longs.read(ints, false).conflicts()).isEmpty();
    assertThat(ints.read(longs, false).conflicts())
        .singleElement()
        .asString()
        .startsWith("/.../b/b/")
        .endsWith("/x: the reader's int cannot read the writer's long");
  }

  @Test
  void aComparisonOfMillionsOfPairsEndsWithAConflict() throws Exception {
    String text = "[" + joined(3_000, i -> record("n" + i + ".R")) + "]";

    assertThat(parse(text).read(parse(text), false).conflicts())
        .containsExactly("/: the reader and the writer are too complex to compare");
  }

  @Test
  void theWidestOrdinarySchemasAreComparedAndEncoded() throws Exception {
    String union = "[" + joined(12_000, i -> record("R" + i, field("f", "'int'"))) + "]";
    ParsedSchema wide =
        parse(record("R", joined(18_000, i -> field("f" + i, "['null','int']", "null"))));

    assertThat(parse(union).read(parse(union), false).conflicts()).isEmpty();
    assertThat(wide.encode("{}", List.of()).size()).isEqualTo(18_000);
  }

  @Test
  void aRecordHasAHundredLevels() throws Exception {
    ParsedSchema schema = parse(LIST);
    ByteString deepest = bytes("02".repeat(99) + "00");

    String text = schema.decode(deepest, List.of());

    assertThat(schema.encode(text, List.of())).isEqualTo(deepest);
    assertThatThrownBy(() -> schema.check(bytes("02".repeat(100) + "00"), List.of()))
        .hasMessageContaining("100 levels");
    assertThatThrownBy(() -> schema.encode("{\"next\":" + text + "}", List.of()))
        .hasMessageContaining("100 levels");
    assertThatThrownBy(() -> schema.encode("[".repeat(1_000_000), List.of()))
        .hasMessageContaining("100 levels");
    assertThatThrownBy(() -> parse(record("R", field("r", "'R'"))).check(bytes(""), List.of()))
        .hasMessageContaining("100 levels");
  }

  @Test
  void valuesWithoutBytesAreCounted() throws Exception {
    ParsedSchema nulls = parse("{'type':'array','items':'null'}");

    nulls.check(bytes("d00f 00"), List.of());
    for (String payload : List.of("80a8d6b907 00", "ffffffffffffffffff01 00 00")) {
      assertThatThrownBy(() -> nulls.check(bytes(payload), List.of()))
          .hasMessage("it has too many values for its size");
    }
    assertThatThrownBy(() -> parse(doubling("")).decode(bytes(""), List.of()))
        .hasMessage("it has too many values for its size");
  }

  @Test
  void defaultsThatDoubleAreStopped() throws Exception {
    String text = doubling(",'default':{}");

    assertThatThrownBy(() -> parse(text)).hasMessageContaining("too many steps");
    assertThatThrownBy(() -> existing(text).encode("{}", List.of()))
        .hasMessageContaining("too many steps");
  }

  @Test
  void theSearchForBranchesIsStopped() throws Exception {
    String next = field("n", "['null','A','B']");
    ParsedSchema schema = parse("[" + record("A", next) + "," + record("B", next) + "]");

    assertThatThrownBy(() -> schema.encode("{\"n\":".repeat(60) + 1 + "}".repeat(60), List.of()))
        .hasMessageContaining("too many steps");
  }

  @Test
  void aHugeNumberIsNotConverted() throws Exception {
    ParsedSchema decimal =
        parse("{'type':'bytes','logicalType':'decimal','precision':2000000000,'scale':2}");
    String digits = "9".repeat(1_000_000);

    assertThatThrownBy(() -> decimal.decode(bytes("8208" + "01".repeat(513)), List.of()))
        .hasMessage("the decimal has more than 512 bytes");
    for (String text : List.of(digits, '"' + digits + '"', "1e1999999990")) {
      assertThatThrownBy(() -> decimal.encode(text, List.of()))
          .isInstanceOf(MismatchException.class);
    }
  }

  @Test
  void resultsHaveAtMost16MiB() throws Exception {
    String item = record("R", field("f".repeat(1_000), "'string'", "'" + "x".repeat(9_000) + "'"));
    ParsedSchema schema = parse("{'type':'array','items':" + item + "}");
    ByteString many = bytes("c0b802" + "00".repeat(20_000) + "00");

    schema.check(many, List.of());
    assertThatThrownBy(() -> schema.decode(many, List.of()))
        .hasMessage("its JSON would have more than 16 MiB");
    assertThatThrownBy(() -> schema.encode("[" + joined(30_000, i -> "{}") + "]", List.of()))
        .hasMessage("the record would have more than 16 MiB");
  }
}
