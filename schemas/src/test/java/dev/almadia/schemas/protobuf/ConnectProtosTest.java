// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.schemas.ParsedSchema;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Texts that Connect's converter writes or Confluent's registry takes, and protoc refuses. */
class ConnectProtosTest {
  /** Debezium's envelope around a table, with its package and further columns. */
  private static final String ENVELOPE =
      """
      package %1$s;
      import "confluent/type/decimal.proto";
      import "confluent/type/variant.proto";
      message Envelope {
        Value before = 1;
        .%1$s.Envelope.Value after = 2;
        block transaction = 3;
        message Value {
          int32 shelf = 1 [(confluent.field_meta) = {
            params: [ { key: "connect.type", value: "int16" } ]
          }];
          %2$s
        }
        message block { string id = 1; }
      }
      """;

  private static final String SCALE = "message A { int32 a = 1 [(confluent.field_meta) = %s]; }";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "shop-db.public.items",
        "shop.public.2024_orders",
        "10.0.0.1.db.1e",
        "1e-5.0x.08",
        "-a..b-",
        "io.confluent.orders"
      })
  void takesEveryTopicPrefixAndTableAsAPackage(String name) throws Exception {
    ParsedSchema schema = assertEvolves(name, "string note = 2;");

    assertThat(Protos.descriptor(schema).getPackage()).isEqualTo(name);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "confluent.type.Decimal price = 2; confluent.type.Variant doc = 3; bool confluent = 4;",
        "int32 user_id = 2; int32 userId = 3;",
        "optional int32 id = 2; optional int32 _id = 3; string __deleted = 4; bool _ = 5;",
        "bool message = 2; bool option = 3; bool group = 4; bool reserved = 5; bool map = 6;",
        "string snapshot = 2 [default = \"false\"];",
        "E e = 2; F f = 3; enum E { NEW = 1; OLD = 1; } enum F { NEW = 0; e = 1; }",
        "oneof kind { string kind = 2; } oneof none {}",
        "repeated ConnectDefault1Entry m = 2; message ConnectDefault1Entry { double key = 1; }",
        "reserved 2 to 4, 4; reserved \"a\"; bool a = 2; bool b = 19000;"
      })
  void takesEveryColumn(String columns) throws Exception {
    assertEvolves("shop", columns);
  }

  @Test
  void columnsWithOneJsonNameKeepTheirValues() throws Exception {
    ParsedSchema schema = Protos.proto3("message A { int32 user_id = 1; int32 userId = 2; }");
    String json = "{\"user_id\":1,\"userId\":2}";

    assertThat(schema.decode(Protos.hex("08011002"), List.of())).isEqualTo(json);
    assertThat(schema.encode(json, List.of())).isEqualTo(Protos.hex("08011002"));
  }

  @Test
  void importsNamesThatOnlyConfluentsParserTakes() throws Exception {
    ParsedSchema schema = Protos.parseExisting(Protos.PROTO3 + "message 1A { int32 a-b = 1; }");

    assertThat(schema.decode(Protos.hex("0807"), List.of())).isEqualTo("{\"a-b\":7}");
  }

  @Test
  void servesAnOptionWithoutAnImportInTheDescriptor() throws Exception {
    String text = SCALE.formatted("{ tags: 'PII' }");
    ParsedSchema imported = Protos.proto3("import 'confluent/meta.proto';" + text);

    assertThat(Protos.descriptor(Protos.proto3(text)).getMessageType(0))
        .isEqualTo(Protos.descriptor(imported).getMessageType(0));
  }

  @Test
  void theNormalIdentityCountsAnOptionsValueAndNotItsSpelling() throws Exception {
    ParsedSchema sent = Protos.proto3(SCALE.formatted("{ params: [{ value: '2', key: 's' }] }"));
    String normalized = SCALE.formatted("{ params: { key: 's', value: '2' } }");

    assertThat(sent.normalIdentity())
        .isEqualTo(Protos.proto3(normalized).normalIdentity())
        .isNotEqualTo(Protos.proto3(normalized.replace("'2'", "'3'")).normalIdentity());
  }

  @ParameterizedTest
  @CsvSource({"cpp, string_type = VIEW", "go, api_level = API_OPAQUE"})
  void theFeaturesOfALanguageNeedNoReference(String language, String feature) throws Exception {
    String option = "option features.(pb." + language + ")." + feature + ";";
    ParsedSchema schema =
        Protos.parse(
            "edition = '2023'; import 'google/protobuf/" + language + "_features.proto';" + option);
    ParsedSchema printed = Protos.parse(schema.serialized());

    assertThat(printed.text()).contains(option);
    assertThat(printed.identity()).isEqualTo(schema.identity());
  }

  /** Release 0.4.0 stored these hashes when it imported the texts. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          da137a3c01fed8ea | option (confluent.file_meta) = { doc: "a" };
          38a0a228e84e1f4d | import "google/protobuf/cpp_features.proto"; option features.(pb.cpp).string_type = VIEW;
          """)
  void anImplicitOptionKeepsItsStoredIdentity(String hash, String body) throws Exception {
    assertThat(Protos.parse("edition = '2023';" + body).identity().substring(0, 8))
        .isEqualTo(Protos.hex(hash));
  }

  private static ParsedSchema assertEvolves(String name, String columns) throws Exception {
    ParsedSchema imported = Protos.parseExisting(Protos.PROTO3 + ENVELOPE.formatted(name, ""));
    ParsedSchema schema = Protos.proto3(ENVELOPE.formatted(name, columns));
    String json = "{\"after\":{\"shelf\":7}}";

    assertThat(schema.read(imported, false).conflicts()).isEmpty();
    assertThat(Protos.parse(schema.serialized()).normalIdentity())
        .isEqualTo(schema.normalIdentity());
    schema.check(Protos.hex("12020807"), List.of());
    assertThat(schema.decode(Protos.hex("12020807"), List.of())).isEqualTo(json);
    assertThat(schema.encode(json, List.of())).isEqualTo(Protos.hex("12020807"));
    return schema;
  }
}
