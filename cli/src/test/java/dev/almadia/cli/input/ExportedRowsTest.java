// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.almadia.codec.text.JsonRecords;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import dev.almadia.v1.Record;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The exports of the console and of {@code consume} become their records again. */
class ExportedRowsTest {
  private static final Path CELLS = Path.of("../testing/acceptance/browser/csv-cells.json");
  private static final String HEADER =
      "\ufefftopic,partition,partitions,offset,appended,timestamp,key,\"value\",value,headers\r\n";
  private static final String START = "\"t\",2,3,7,1970-01-01T00:00:05Z,,";

  @Test
  void eachCellOfTheWritersIsReadAsItsText() throws IOException {
    for (JsonElement element : JsonParser.parseString(Files.readString(CELLS)).getAsJsonArray()) {
      JsonObject example = element.getAsJsonObject();
      String cell = example.get("cell").getAsString();
      Record.Builder expected = Record.newBuilder().setTimestampMs(5_000);
      if (example.has("base64")) {
        ByteString bytes =
            ByteString.copyFrom(Base64.getDecoder().decode(example.get("base64").getAsString()));
        expected.setKey(bytes).setValue(bytes);
      } else if (!example.get("text").isJsonNull()) {
        ByteString text = ByteString.copyFromUtf8(example.get("text").getAsString());
        expected.setKey(text).setValue(text);
      }
      assertThat(row(START + cell + ",12," + cell + ",").record())
          .as(cell)
          .isEqualTo(expected.build());
    }
  }

  @Test
  void aRowKeepsItsHeadersAndItsPlace() throws IOException {
    RecordInput.Item item =
        row(START + "\"base64:/w==\",,,\"[{\"\"key\"\":\"\"a\\u003b\"\",\"\"value\"\":null}]\"");

    assertThat(item.copiedFrom()).isEqualTo(new RecordInput.Origin(2, 3));
    assertThat(item.record().getKey().toByteArray()).containsExactly(0xff);
    assertThat(item.record().getHeaders(0).getKey()).isEqualTo("a;");
    assertThat(item.record().getHeaders(0).getValueIsNull()).isTrue();
  }

  @Test
  void theAppendTimeOfAJsonLineStandsInForAMissingTimestamp() throws IOException {
    RecordInput lines =
        new JsonRecords(
            text("{\"appended\":\"1970-01-01T00:00:05Z\"}{\"timestamp\":7,\"appended\":9}"));

    assertThat(Objects.requireNonNull(lines.next()).record().getTimestampMs()).isEqualTo(5_000);
    assertThat(Objects.requireNonNull(lines.next()).record().getTimestampMs()).isEqualTo(7);
  }

  private static RecordInput.Item row(String row) throws IOException {
    CsvLayout.Overrides none = new CsvLayout.Overrides(null, 0, List.of());
    return Objects.requireNonNull(
        new CsvRecords(text(HEADER + row + "\r\n"), none, null, null, _ -> {}).next());
  }

  private static TextReader text(String text) {
    return new TextReader(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
  }
}
