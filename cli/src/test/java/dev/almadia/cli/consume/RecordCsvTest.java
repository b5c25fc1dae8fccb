// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.client.ReadRecord;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import org.junit.jupiter.api.Test;

/** Checks the CSV that {@code consume} writes. */
class RecordCsvTest {
  private static final Path CELLS = Path.of("../testing/acceptance/browser/csv-cells.json");
  private static final String HEAD =
      "\uFEFFtopic,partition,partitions,offset,appended,timestamp,key,value,headers\r\n";
  private static final String START =
      "\"t\",2,4,7,1970-01-01T00:00:01.000Z,1970-01-01T00:00:01.000Z,";

  private final RecordCsv csv = new RecordCsv((_, _) -> 4);

  private String line(Record.Builder record, DecodedRecord decoded) {
    byte[] bytes = csv.format("t", new ReadRecord(2, 7, 1000, record.build()), decoded);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  @Test
  void keysAndValuesHaveTheCellsThatTheConsoleWrites() throws IOException {
    for (JsonElement element : JsonParser.parseString(Files.readString(CELLS)).getAsJsonArray()) {
      JsonObject example = element.getAsJsonObject();
      Record.Builder record = Record.newBuilder();
      if (example.has("base64")) {
        record.setKey(
            ByteString.copyFrom(Base64.getDecoder().decode(example.get("base64").getAsString())));
      } else if (!example.get("text").isJsonNull()) {
        record.setKey(ByteString.copyFromUtf8(example.get("text").getAsString()));
      }
      if (record.hasKey()) {
        record.setValue(record.getKey());
      }
      String cell = example.get("cell").getAsString();
      assertThat(line(record, DecodedRecord.getDefaultInstance()))
          .as(example.toString())
          .isEqualTo(START + cell + "," + cell + ",\r\n");
    }
  }

  @Test
  void headersAreJsonWithoutASemicolon() {
    Record.Builder record = Record.newBuilder();
    record.addHeadersBuilder().setKey("h").setValue(ByteString.copyFromUtf8("a;=1"));
    assertThat(line(record, DecodedRecord.getDefaultInstance()))
        .isEqualTo(START + ",,\"[{\"\"key\"\":\"\"h\"\",\"\"value\"\":\"\"a\\u003b=1\"\"}]\"\r\n");
  }

  @Test
  void aDecodedValueIsItsJson() {
    DecodedRecord decoded =
        DecodedRecord.newBuilder().setValue(DecodedData.newBuilder().setJson("[1]")).build();
    assertThat(line(Record.newBuilder().setValue(ByteString.fromHex("00")), decoded))
        .isEqualTo(START + ",\"[1]\",\r\n");
  }

  @Test
  void everyReadThatSucceedsHasOneHeader() throws Exception {
    try (FakeCluster cluster = new FakeCluster()) {
      Cli cli = new Cli(cluster);
      assertThat(cli.run("consume orders --until-end -o csv").out()).isEmpty();
      cli.run("topics create orders --partitions 1").succeeds();
      assertThat(cli.run("consume orders --until-end -o csv").succeeds().out()).isEqualTo(HEAD);
      cli.input = "4.10\nb\n";
      cli.run("produce orders").succeeds();
      assertThat(cli.run("consume orders --until-end -o csv").succeeds().out())
          .matches(
              HEAD + "\"orders\",0,1,0,\\S+Z,,\"'4.10\",\r\n\"orders\",0,1,1,\\S+Z,,\"b\",\r\n");
    }
  }

  @Test
  void otherCommandsRefuseCsvBeforeTheyAct() throws Exception {
    try (FakeCluster cluster = new FakeCluster()) {
      Cli cli = new Cli(cluster);
      cli.run("topics create orders -o csv").refuses(ExitCode.USAGE, "only consume and get");
      assertThat(cli.run("topics list").succeeds().out()).doesNotContain("orders");
    }
  }
}
