// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.schemas.Comparison;
import dev.almadia.schemas.ParsedSchema;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtobufCompatibilityTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          int32 a = 1;                            | int32 a = 1; bool b = 2;                |
          int32 a = 1; bool b = 2;                | int64 renamed = 1;                      |
          int32 a = 1;                            | enum E { X = 0; } E a = 1;              |
          sint32 a = 1; fixed32 b = 2;            | sint64 a = 1; sfixed32 b = 2;           |
          string a = 1; A b = 2;                  | repeated bytes a = 1; repeated A b = 2; |
          int32 a = 1;                            | oneof o { int32 a = 1; bool b = 2; }    |
          oneof o { bool a = 1; bool b = 2; }     | oneof n { bool a = 1; bool b = 2; }     |
          int32 a = 1;                            | optional int32 a = 1;                   |
          optional int32 a = 1;                   | ``                                      |
          map<bool, int32> a = 1;                 | map<bool, int64> renamed = 1;           |
          map<bool, int32> a = 1;                 | ``                                      |
          oneof o { bool a = 1; bool b = 2; }     | ``                                      |
          oneof o { bool a = 1; bool b = 2; }     | oneof n { bool a = 1; }                 | A.b (2): the reader lacks this field of the writer's oneof 'o'
          oneof o { bool a = 1; }                 | oneof o { bool b = 2; }                 | A.a (1): the reader lacks this field of the writer's oneof 'o'
          int32 a = 1;                            | string a = 1;                           | A.a (1): the reader has string, and the writer int32
          int32 a = 1;                            | sint32 a = 1;                           | A.a (1): the reader has sint32, and the writer int32
          float a = 1;                            | fixed32 a = 1;                          | A.a (1): the reader has fixed32, and the writer float
          A a = 1;                                | bytes a = 1;                            | A.a (1): the reader has bytes, and the writer A
          A a = 1;                                | message B {} B a = 1;                   | A.a (1): the reader has A.B, and the writer A
          repeated int32 a = 1;                   | int32 a = 1;                            | A.a (1): the reader has int32, and the writer repeated int32
          bool a = 1;                             | repeated bool a = 1;                    | A.a (1): the reader has repeated bool, and the writer bool
          map<bool, int32> a = 1;                 | map<bool, string> a = 1;                | A.a (1).value (2): the reader has string, and the writer int32
          message B {}                            | ``                                      | A.B: the reader lacks this message of the writer
          message B { bool a = 1; }               | message B { double a = 1; }             | A.B.a (1): the reader has double, and the writer bool
          oneof o { bool a = 1; bool b = 2; }     | oneof o { bool a = 1; }                 | A.b (2): the reader lacks this field of the writer's oneof 'o'
          oneof o { bool a = 1; } bool b = 2;     | oneof o { bool a = 1; bool b = 2; }     | A.b (2): the writer can set it together with 'a', and the reader has both in the oneof 'o'
          bool a = 1; bool b = 2;                 | oneof o { bool a = 1; bool b = 2; }     | A.b (2): the writer can set it together with 'a', and the reader has both in the oneof 'o'
          """)
  void judgesAChange(String writer, String reader, String conflict) throws Exception {
    Comparison comparison =
        Protos.proto3("message A {" + reader + "}")
            .read(Protos.proto3("message A {" + writer + "}"), false);

    assertThat(comparison.conflicts()).isEqualTo(conflict == null ? List.of() : List.of(conflict));
  }

  @Test
  void refusesAnotherPackage() throws Exception {
    assertThat(Protos.proto3("package a;").read(Protos.proto3("package b;"), false).conflicts())
        .containsExactly("package: the reader has 'a', and the writer 'b'");
  }

  @Test
  void refusesAnAddedOrRemovedRequiredField() throws Exception {
    ParsedSchema with = Protos.parse("message A { required bool a = 1; }");
    ParsedSchema without = Protos.parse("message A {}");

    assertThat(with.read(without, false).conflicts())
        .containsExactly("A.a (1): the reader requires this field, and the writer does not");
    assertThat(without.read(with, false).conflicts())
        .containsExactly("A.a (1): the reader lacks this required field of the writer");
  }

  @Test
  void comparesTheImportedMessagesThatFieldsUse() throws Exception {
    String text = Protos.PROTO3 + "import 'm'; message A { M m = 1; }";
    ParsedSchema writer =
        Protos.parse(
            text,
            Map.of("m", Protos.proto3("message M { M m = 1; int32 a = 2; } message Unused {}")));
    ParsedSchema reader =
        Protos.parse(text, Map.of("m", Protos.proto3("message M { M m = 1; string a = 2; }")));

    assertThat(reader.read(writer, false).conflicts())
        .containsExactly("M.a (2): the reader has string, and the writer int32");
  }

  @Test
  void warnsOfANarrowerType() throws Exception {
    ParsedSchema narrow = Protos.proto3("message A { int32 a = 1; }");
    ParsedSchema wide = Protos.proto3("message A { int64 a = 1; }");

    assertThat(wide.read(narrow, false).warnings()).isEmpty();
    assertThat(narrow.read(wide, false).warnings())
        .containsExactly(
            "A.a (1): the reader has int32, and the writer int64, so some values do not fit");
  }

  @Test
  void namesAtMostAHundredConflicts() throws Exception {
    String messages =
        IntStream.range(0, 150)
            .mapToObj(i -> "message M" + i + " {}")
            .collect(Collectors.joining());

    assertThat(Protos.proto3("").read(Protos.proto3(messages), false).conflicts()).hasSize(100);
  }
}
