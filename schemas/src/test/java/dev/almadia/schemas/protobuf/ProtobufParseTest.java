// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.Strictness;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtobufParseTest {
  private static final String MONEY = "package common; message Money { int32 cents = 1; }";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          message {                                          | column 9: expected the message's name, found '{'
          message A { int32 a = 1 }                          | column 25: expected ';', found '}'
          message A {                                        | column 12: expected '}', found the end
          message A { B b = 1; }                             | column 13: the type 'B' is unknown
          message A { int32 a = 1; bool b = 1; }             | column 26: two fields have the number 1
          message A { int32 a = 1; bool a = 2; }             | column 26: 'A.a' is declared twice
          message A { int32 a = 0; }                         | column 13: a field number is between
          message A { int32 a = 99999999999999999999999; }   | column 23: '99999999999999999999999' is no integer
          message A { required int32 a = 1; }                | column 13: proto3 has no required fields
          message A { map<float, A> a = 1; }                 | column 13: the map 'A.AEntry' needs a key
          message A { string a = 1 [packed = true]; }        | column 13: only repeated numbers can be packed
          message A { int32 a = 1 [(x) = 1]; }               | column 26: the option 'x' is unknown
          message A { A a = 1 [default = X]; }               | column 13: a message or a repeated field has no default
          message A { int32 a-b = 1; }                       | column 13: 'a-b' is no name
          message A { int32 a = 1x; }                        | column 23: expected an integer, found '1x'
          message A { oneof o {} oneof o {} }                | column 24: 'A.o' is declared twice
          enum E {}                                          | column 1: an enum needs a value
          package .a;                                        | column 1: '.a' is no name of a package
          option (confluent.file_meta).tag = "a";            | column 30: confluent.Meta has no field 'tag'
          import "google/protobuf/time.proto";               | column 1: the import 'google/protobuf/time.proto' is unknown
          import "a.proto";                                  | column 1: the import 'a.proto' is unknown; add a reference
          option go_package = "a"; option go_package = "b";  | column 33: the option 'go_package' is set twice
          option go_package = "a                             | column 21: the string is not closed
          option go_package = "\\q";                         | column 22: the string has an unknown escape
          /* open                                            | column 1: the comment is not closed
          message É {}                                       | column 9: the character U+00C9 is not allowed
          """)
  void namesThePlaceOfAnError(String body, String error) {
    assertThatThrownBy(() -> Protos.proto3(body))
        .isInstanceOf(InvalidSchemaException.class)
        .hasMessageStartingWith("line 2, " + error);
  }

  @Test
  void takesAsExistingWhatOtherRegistriesStored() throws Exception {
    String text =
        Protos.PROTO3 + "import 'gone.proto'; message A { reserved 1; int32 a = 1 [(x).y = 1]; }";
    ParsedSchema schema = Protos.parseExisting(text);

    assertThat(schema.decode(Protos.hex("0805"), List.of())).isEqualTo("{\"a\":5}");
    assertThat(schema.identity())
        .isNotEqualTo(Protos.parseExisting(text.replace("y = 1", "y = 2")).identity());
  }

  @Test
  void linksEveryBuiltInFileWithoutAReference() throws Exception {
    StringBuilder imports = new StringBuilder();
    BuiltIns.names().forEach(name -> imports.append("import '").append(name).append("';\n"));
    ParsedSchema schema =
        Protos.proto3(
            imports
                + "message A { google.type.Date day = 1; confluent.type.Decimal sum = 2"
                + " [(confluent.field_meta) = { params: [{ key: 'scale', value: '2' }] }]; }");

    assertThat(Protos.parse(schema.serialized()).text())
        .contains("[(confluent.field_meta) = { params: { key: \"scale\", value: \"2\" } }]");
  }

  @Test
  void aBuiltInFileMayAlsoBeAReference() throws Exception {
    String name = "google/protobuf/timestamp.proto";
    ParsedSchema copy =
        Protos.parse(Protos.base64(com.google.protobuf.TimestampProto.getDescriptor().toProto()));
    ParsedSchema other = Protos.proto3("import public '" + name + "';");
    ParsedSchema schema =
        Protos.parse(
            Protos.PROTO3
                + "import 'other'; import '"
                + name
                + "'; message A { google.protobuf.Timestamp at = 1; }",
            Map.of(name, copy, "other", other));

    assertThat(schema.decode(Protos.hex("0a020801"), List.of()))
        .isEqualTo("{\"at\":\"1970-01-01T00:00:01Z\"}");
  }

  @Test
  void oneFileMayArriveByTwoPathsAndNames() throws Exception {
    Map<String, ParsedSchema> references = new HashMap<>();
    for (String name : List.of("a", "b")) {
      references.put(
          name,
          Protos.parse(
              "import public '" + name + "/money';",
              Map.of(name + "/money", Protos.proto3(MONEY))));
    }
    ParsedSchema schema =
        Protos.parse(
            "import 'a'; import 'b'; message A { optional common.Money m = 1; }", references);

    assertThat(schema.encode("{\"m\":{\"cents\":1}}", List.of())).isEqualTo(Protos.hex("0a020801"));
  }

  @Test
  void doesNotSeeThePrivateImportsOfAnImport() throws Exception {
    ParsedSchema middle = Protos.parse("import 'money';", Map.of("money", Protos.proto3(MONEY)));

    assertThatThrownBy(() ->
            Protos.parse(
                "import 'a'; message A { optional common.Money m = 1; }", Map.of("a", middle)))
        .hasMessageContaining("the type 'common.Money' is unknown");
  }

  @Test
  @Tag("integration")
  void followsAThousandReferencesThatEachImportTheTwoBefore() throws Exception {
    Map<String, ParsedSchema> references =
        Map.of("0", Protos.proto3("message M0 {}"), "-1", Protos.proto3(""));
    ParsedSchema last = null;
    for (int i = 1; i <= 1_000; i++) {
      String text =
          "import public '%d'; import '%d'; message M%d { M0 first = 1; }"
              .formatted(i - 1, i - 2, i);
      last = Protos.parse(Protos.PROTO3 + text, references);
      references = Map.of("" + i, last, "" + (i - 1), references.get("" + (i - 1)));
    }

    assertThat(last.decode(Protos.hex("0a00"), List.of())).isEqualTo("{\"first\":{}}");
  }

  @Test
  void servesADescriptorWithAFileNameResolvedTypesAndJsonNames() throws Exception {
    FileDescriptorProto file =
        Protos.descriptor(Protos.proto3("package p; message A { A next_one = 1; }"));

    assertThat(file.getName()).matches("[0-9a-f]{16}\\.proto");
    assertThat(file.getMessageType(0).getField(0).getTypeName()).isEqualTo(".p.A");
    assertThat(file.getMessageType(0).getField(0).getJsonName()).isEqualTo("nextOne");
  }

  @Test
  void aDescriptorCannotAddStatementsToItsPrint() throws Exception {
    FileDescriptorProto.Builder file =
        Protos.descriptor(Protos.parse("message A { optional int32 a = 1; }")).toBuilder();
    FieldDescriptorProto.Builder field = file.getMessageTypeBuilder(0).getFieldBuilder(0);

    field.setDefaultValue("1]; optional int32 b = 2 [default = 1");
    assertThatThrownBy(() -> Protos.parse(Protos.base64(file.build())))
        .hasMessageContaining("invalid default value");
    field.clearDefaultValue().setName("b = 2; optional int32 a");
    assertThatThrownBy(() -> Protos.parse(Protos.base64(file.build())))
        .hasMessageContaining("is no name");
    assertThatThrownBy(() -> Protos.parseExisting(Protos.base64(file.build())))
        .hasMessageContaining("is no name");
    file.setPackage("a; option go_package = 'b'");
    assertThatThrownBy(() -> Protos.parse(Protos.base64(file.build())))
        .hasMessageContaining("is no name of a package");
  }

  @Test
  void refusesAWordThatIsNoDescriptor() {
    assertThatThrownBy(() -> Protos.parse("nonsense"))
        .hasMessageContaining("neither a .proto text nor");
  }

  @Test
  void takesAHundredLevelsAndNoMore() throws Exception {
    ParsedSchema deep =
        Protos.proto3("message A {".repeat(100) + "map<bool, A> m = 1;" + "}".repeat(100));

    assertThat(Protos.parse(deep.serialized()).identity()).isEqualTo(deep.identity());
    assertThatThrownBy(() -> Protos.proto3("message A {".repeat(90_000)))
        .hasMessageContaining("100 levels");
    String option =
        "import 'google/protobuf/descriptor.proto'; message A { A a = 1; }"
            + " extend google.protobuf.FileOptions { A o = 5000; } option (o)";
    assertThatThrownBy(
            () -> Protos.proto3(option + " = {" + "a {".repeat(50_000) + "}".repeat(50_001) + ";"))
        .hasMessageContaining("100 levels");
    assertThatThrownBy(() -> Protos.proto3(option + ".a".repeat(50_000) + " = {};"))
        .hasMessageContaining("100 levels");
  }

  @Test
  void refusesMoreThan200000Declarations() {
    assertThatThrownBy(
            () -> Protos.parseExisting("message A { reserved 1" + ",1".repeat(200_000) + "; }"))
        .hasMessageContaining("200,000 declarations");
  }

  @Test
  void refusesNamesThatMultiply() {
    String members =
        IntStream.range(0, 100)
            .mapToObj(i -> "message B" + i + " {}")
            .collect(Collectors.joining());

    assertThatThrownBy(() -> Protos.proto3("message " + "A".repeat(200_000) + "{" + members + "}"))
        .hasMessageContaining("more than 8 MiB");
  }

  @Test
  @Tag("integration")
  void aMutatedTextOrDescriptorIsRefusedOrSurvivesItsPrint() throws Exception {
    Map<String, ParsedSchema> references =
        Map.of("options.proto", Protos.parse(Protos.resource("options.proto")));
    int seeds = Integer.getInteger("protobuf.seeds", 30);
    for (String name : List.of("options.proto", "proto2.proto", "proto3.proto", "editions.proto")) {
      byte[] text = Protos.resource(name).getBytes(StandardCharsets.UTF_8);
      byte[] descriptor =
          Base64.getDecoder().decode(Protos.parse(Protos.resource(name), references).serialized());
      for (int seed = 0; seed < 4 * seeds; seed++) {
        Random random = new Random(seed);
        refuseOrReprint(
            new String(Protos.mutate(text, random), StandardCharsets.UTF_8), references);
        refuseOrReprint(
            Base64.getEncoder().encodeToString(Protos.mutate(descriptor, random)), references);
      }
    }
  }

  private static void refuseOrReprint(String input, Map<String, ParsedSchema> references)
      throws Exception {
    ParsedSchema existing = null;
    ParsedSchema schema;
    try {
      existing = ProtobufSchema.parse(input, references, Strictness.EXISTING);
      schema = Protos.parse(input, references);
    } catch (InvalidSchemaException e) {
      assertThat(e.getMessage()).doesNotContain("\n");
      return;
    }
    assertThat(existing.identity()).as(input).isEqualTo(schema.identity());
    assertThat(Protos.parse(schema.serialized(), references).identity())
        .as(input)
        .isEqualTo(schema.identity());
  }
}
