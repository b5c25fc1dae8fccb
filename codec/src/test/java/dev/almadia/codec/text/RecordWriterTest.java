// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.time.Instant;
import java.util.Base64;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecordWriterTest {
  private static final DecodedRecord STORED = DecodedRecord.getDefaultInstance();
  private static final int[] RARE = {
    0, '\n', '\t', 0x1b, 0x1f, 0x7f, 0x85, 0xfc, 0x61c, 0x2028, 0x202e, 0xfffd, 0x1f600
  };

  @Test
  void aParserReadsBackEveryRecordAndGsonWouldWriteTheSameLine() {
    Random random = new Random(1);
    RecordWriter plain = RecordWriter.plain();
    RecordWriter forTerminal = RecordWriter.forTerminal();
    for (int i = 0; i < 3_000; i++) {
      long timeMs = random.nextInt(4) == 0 ? random.nextLong() : random.nextInt(-2_000, 2_000);
      var source = new RecordJson.Source(text(random), i, random.nextLong(), timeMs, text(random));
      Record record = record(random);
      JsonObject expected = tree(source, record);

      String line = plain.begin(source, record, 0, STORED).endAsText();
      String escaped = forTerminal.begin(source, record, 0, STORED).endAsText();

      assertThat(line).isEqualTo(expected.toString());
      assertThat(escaped).isEqualTo(Terminal.escape(line));
      assertThat(String.valueOf(RecordJson.strict(escaped))).isEqualTo(line);
    }
  }

  @Test
  void aDecodeErrorStandsLastAndOnlyInItsOwnLine() {
    var source = new RecordJson.Source("t", 0, 1, 0, "");
    Record record = Record.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    DecodedRecord decoded =
        DecodedRecord.newBuilder()
            .setKey(DecodedData.newBuilder().setJson("[\n1]").setSchemaId(7).setMessageName("M"))
            .setValue(DecodedData.newBuilder().setError("bad").setSchemaId(8))
            .build();
    RecordWriter writer = RecordWriter.plain();

    assertThat(
            writer.begin(source, record, 0, decoded).flag("a", true).flag("b", false).endAsText())
        .endsWith(
            """
            Z","key":[ 1],"keySchemaId":7,"keyMessageName":"M","storedKey":"aw==",\
            "valueBase64":"","schemaId":8,"a":true,"decodeError":"bad"}\
            """);
    assertThat(writer.begin(source, record, 0, STORED).endAsText()).endsWith("\"value\":null}");
  }

  private static JsonObject tree(RecordJson.Source source, Record record) {
    JsonObject tree = new JsonObject();
    tree.addProperty("topic", source.topic());
    tree.addProperty("partition", source.partition());
    tree.addProperty("offset", source.offset());
    tree.addProperty("timestamp", Instant.ofEpochMilli(source.appendTimeMs()).toString());
    put(tree, "key", record.hasKey() ? record.getKey() : null);
    put(tree, "value", record.hasValue() ? record.getValue() : null);
    if (!record.getRecordId().isEmpty()) {
      put(tree, "recordId", record.getRecordId());
    }
    if (!source.transactionId().isEmpty()) {
      tree.addProperty("transactionId", source.transactionId());
    }
    JsonArray headers = new JsonArray();
    for (Header header : record.getHeadersList()) {
      JsonObject item = new JsonObject();
      item.addProperty("key", header.getKey());
      put(item, "value", header.getValueIsNull() ? null : header.getValue());
      headers.add(item);
    }
    if (!headers.isEmpty()) {
      tree.add("headers", headers);
    }
    return tree;
  }

  private static void put(JsonObject tree, String name, @Nullable ByteString bytes) {
    if (bytes == null) {
      tree.add(name, JsonNull.INSTANCE);
      return;
    }
    RecordJson.utf8(bytes)
        .ifPresentOrElse(
            text -> tree.addProperty(name, text),
            () ->
                tree.addProperty(
                    name + "Base64", Base64.getEncoder().encodeToString(bytes.toByteArray())));
  }

  private static Record record(Random random) {
    Record.Builder record = Record.newBuilder().setRecordId(bytes(random));
    if (random.nextBoolean()) {
      record.setKey(bytes(random));
    }
    if (random.nextBoolean()) {
      record.setValue(bytes(random));
    }
    for (int i = random.nextInt(3); i > 0; i--) {
      Header.Builder header = Header.newBuilder().setKey(text(random));
      record.addHeaders(
          random.nextBoolean() ? header.setValue(bytes(random)) : header.setValueIsNull(true));
    }
    return record.build();
  }

  private static ByteString bytes(Random random) {
    byte[] noise = new byte[random.nextBoolean() ? 0 : random.nextInt(4)];
    random.nextBytes(noise);
    return ByteString.copyFromUtf8(text(random)).concat(ByteString.copyFrom(noise));
  }

  private static String text(Random random) {
    StringBuilder text = new StringBuilder();
    boolean isAscii = random.nextBoolean();
    for (int i = random.nextInt(random.nextInt(20) == 0 ? 2_000 : 8); i > 0; i--) {
      boolean isRare = !isAscii && random.nextInt(4) == 0;
      text.appendCodePoint(isRare ? RARE[random.nextInt(RARE.length)] : random.nextInt(' ', 0x7f));
    }
    return text.toString();
  }
}
