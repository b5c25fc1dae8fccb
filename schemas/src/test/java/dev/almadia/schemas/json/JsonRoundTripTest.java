// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.ByteString;
import dev.almadia.schemas.EdgeValues;
import dev.almadia.schemas.ParsedSchema;
import java.math.BigDecimal;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Jackson writes the records. {@code -Djson.seeds=N} runs more. */
class JsonRoundTripTest {
  private static final int SEEDS = Integer.getInteger("json.seeds", 100);
  private static final int RECORDS = 8;

  @Test
  void aRecordThatMatchesItsSchemaComesBackWithEveryDigit() throws Exception {
    int copied = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      RandomSchemas random = new RandomSchemas(seed);
      EdgeValues edges = new EdgeValues(seed);
      ParsedSchema schema = Texts.schema(random.schema().toString());
      for (int i = 0; i < RECORDS; i++) {
        ArrayNode values = JsonNodeFactory.instance.arrayNode();
        values.add(edges.anyDouble()).add(edges.anyLong()).add(edges.anyText());
        values.add(BigDecimal.valueOf(edges.anyLong(), edges.below(400) - 200).pow(2));
        values.addObject().put(edges.anyText(), edges.anyFloat()).set("a", random.document(2));
        JsonNode document = i < values.size() ? values.get(i) : values;

        String json = schema.decode(ByteString.copyFromUtf8(document.toPrettyString()), List.of());

        if (Texts.mismatch(schema, document.toString()).isEmpty()) {
          assertThat(schema.encode(json, List.of()).toStringUtf8())
              .as("seed %d", seed)
              .isEqualTo(document.toString());
          copied++;
        }
      }
    }
    // The documents are made without regard to the schemas.
    assertThat(copied).isGreaterThan(SEEDS * RECORDS / 5);
  }
}
