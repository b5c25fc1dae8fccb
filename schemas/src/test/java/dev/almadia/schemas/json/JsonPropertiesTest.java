// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import static dev.almadia.schemas.json.Texts.imported;
import static dev.almadia.schemas.json.Texts.mismatch;
import static dev.almadia.schemas.json.Texts.schema;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import com.networknt.schema.Schema;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Seeded searches. {@code -Djson.seeds=N} makes them longer. */
class JsonPropertiesTest {
  private static final int SEEDS = Integer.getInteger("json.seeds", 300);

  private static List<JsonNode> documents(RandomSchemas random, int count) {
    return Stream.iterate(0, i -> i + 1)
        .limit(count)
        .map(i -> random.document(i % 4))
        .distinct()
        .toList();
  }

  @Test
  @Tag("integration")
  void anAcceptedChangeRefusesNoOldDocument() {
    List<String> documents =
        documents(new RandomSchemas(-1), 400).stream().map(JsonNode::toString).toList();
    int accepted = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      RandomSchemas random = new RandomSchemas(seed);
      ObjectNode tree = random.schema();
      ParsedSchema first = schema(tree.toString());
      for (int i = seed % 3; i >= 0; i--) {
        random.change();
      }
      ParsedSchema second = schema(tree.toString());
      for (ParsedSchema[] pair : new ParsedSchema[][] {{first, second}, {second, first}}) {
        if (!first.identity().equals(second.identity())
            && pair[1].read(pair[0], false).conflicts().isEmpty()) {
          accepted++;
          for (String document : documents) {
            if (!mismatch(pair[1], document).isEmpty() && mismatch(pair[0], document).isEmpty()) {
              throw new AssertionError(
                  "seed "
                      + seed
                      + ": "
                      + pair[0].text()
                      + " to "
                      + pair[1].text()
                      + " refuses "
                      + document);
            }
          }
        }
      }
    }
    assertThat(accepted).isGreaterThan(SEEDS / 2);
  }

  @Test
  void theLibraryAloneAcceptsTheSameDocuments() {
    for (int seed = 0; seed < SEEDS / 2; seed++) {
      RandomSchemas random = new RandomSchemas(seed);
      ObjectNode tree = random.schema();
      ParsedSchema ours = schema(tree.toString());
      Schema twin = Twin.schema(tree);
      for (JsonNode document : documents(random, 30)) {
        String mismatch = mismatch(ours, document.toString());
        if (mismatch.isEmpty() != Twin.accepts(twin, document)) {
          throw new AssertionError(
              "seed " + seed + ": " + tree + " on " + document + ": " + mismatch);
        }
      }
    }
  }

  @Test
  @Tag("integration")
  void mutatedInputsAreAcceptedOrRefusedButNeverCrash() throws Exception {
    for (int seed = 0; seed < 2 * SEEDS; seed++) {
      RandomSchemas schemas = new RandomSchemas(seed);
      Random random = new Random(seed * 7_919L);
      String text = schemas.schema().toString();
      ParsedSchema original = schema(text);
      ParsedSchema changed = original;
      try {
        changed = imported(mutate(text, random));
        assertThat(imported(changed.text()).identity()).isEqualTo(changed.identity());
        changed.read(original, seed % 2 == 0);
      } catch (InvalidSchemaException e) {
        assertThat(e.getMessage()).hasLineCount(1);
      }
      String record = mutate(schemas.document(3).toString(), random);
      try {
        ByteString payload = changed.encode(record, List.of());
        assertThat(Twin.MAPPER.readTree(changed.decode(payload, List.of())))
            .isEqualTo(Twin.MAPPER.readTree(record));
      } catch (MismatchException e) {
        assertThat(e.getMessage()).hasLineCount(1);
      }
    }
  }

  private static String mutate(String text, Random random) {
    String[] pieces = {
      "", "\"", "\\", "[", "}", ",", ":", "-", "e9", "0", ".", " ", "/*", "//", "\n", "é", "("
    };
    int from = random.nextInt(text.length());
    int to = Math.min(text.length(), from + random.nextInt(3));
    return text.substring(0, from) + pieces[random.nextInt(pieces.length)] + text.substring(to);
  }
}
