// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.FieldMask;
import dev.almadia.schemas.ParsedSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tries all short paths against the rule of Protobuf's JSON mapping. */
class FieldMasksTest {
  private static final String REFUSAL = "/mask: the FieldMask has the path";

  /** It has no capital and no comma, and a small letter follows each underscore. */
  private static final String SNAKE_CASE = "(_?a|[1.])+";

  private final ParsedSchema schema;

  FieldMasksTest() throws Exception {
    schema =
        Protos.proto3(
            """
            import "google/protobuf/field_mask.proto";
            message A { google.protobuf.FieldMask mask = 1; }
            """);
  }

  @Test
  void aRecordWhosePathJsonWouldChangeIsValidButNotDecoded() throws Exception {
    for (String path : shortTexts()) {
      ByteString record = record(path);

      schema.check(record, List.of());
      if (path.matches(SNAKE_CASE)) {
        assertThat(schema.encode(schema.decode(record, List.of()), List.of())).isEqualTo(record);
      } else {
        assertThatThrownBy(() -> schema.decode(record, List.of()), "%s", path)
            .hasMessageStartingWith(REFUSAL);
      }
    }
  }

  @Test
  void jsonSpellsEachPathInCamelCaseOrSnakeCase() throws Exception {
    for (String text : shortTexts()) {
      String json = "{\"mask\":\"" + text + "\"}";
      List<String> paths = Stream.of(text.split(",", -1)).filter(path -> !path.isEmpty()).toList();

      if (paths.stream().allMatch(path -> path.matches(SNAKE_CASE) || !path.contains("_"))) {
        assertThat(schema.decode(schema.encode(json, List.of()), List.of()))
            .isEqualTo("{\"mask\":\"" + String.join(",", paths).replace("_a", "A") + "\"}");
      } else {
        assertThatThrownBy(() -> schema.encode(json, List.of()), "%s", text)
            .hasMessageStartingWith(REFUSAL);
      }
    }
  }

  private static ByteString record(String path) throws Mismatch {
    WireWriter record = new WireWriter();
    record.bytes(1, FieldMask.newBuilder().addPaths(path).build().toByteArray());
    return record.toByteString();
  }

  /** All texts of up to four characters, with one character of each kind. */
  private static List<String> shortTexts() {
    List<String> texts = new ArrayList<>(List.of(""));
    for (int i = 0; texts.get(i).length() < 4; i++) {
      for (char next : "aB1_.,".toCharArray()) {
        texts.add(texts.get(i) + next);
      }
    }
    return texts;
  }
}
