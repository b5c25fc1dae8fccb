// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @ValueSource(
      strings = {
        "topic;partition;partitions;offset;appended;timestamp;key;value;headers\nt;2;3;7;5;5;k;a,b;",
        "partition\tpartitions\ttimestamp\tkey\tvalue\n2\t3\t5\tk\ta,b",
        "sep=;\npartition;partitions;appended;key;value\n2;3;5;k;a,b",
        ",value,key,note,timestamp,partitions,partition\n0,\"a,b\",k,seen,5,3,2"
      })
  void anExportThatWasSavedAgainIsStillOne(String table) throws IOException {
    RecordInput.Item item = first(table);

    assertThat(item.copiedFrom()).isEqualTo(new RecordInput.Origin(2, 3));
    assertThat(item.record())
        .isEqualTo(
            Record.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setValue(ByteString.copyFromUtf8("a,b"))
                .setTimestampMs(5)
                .build());
  }

  @Test
  void aColumnThatIsThereTwiceIsNotGuessed() {
    assertThatThrownBy(() -> first("partition,partitions,key,value,headers,value\n0,1,k,a,,b"))
        .hasMessageContaining("column 'value' twice");
  }

  @Test
  void theFirstRowMayBeLongerThanWhatIsLookedAt() throws IOException {
    String value = "a\tb\n".repeat(100_000);
    assertThat(row(START + "k,,\"" + value + "\",").record().getValue().toStringUtf8())
        .isEqualTo(value);
  }

  private static RecordInput.Item row(String row) throws IOException {
    return first(HEADER + row);
  }

  private static RecordInput.Item first(String table) throws IOException {
    CsvLayout.Overrides none = new CsvLayout.Overrides(null, 0, List.of());
    return Objects.requireNonNull(
        new CsvRecords(text(table + "\r\n"), none, null, null, _ -> {}).next());
  }

  private static TextReader text(String text) {
    return new TextReader(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
  }
}
