// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import dev.almadia.cli.input.JsonRecords;
import dev.almadia.client.ReadRecord;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Records as JSON lines, as {@code consume} writes them; {@link JsonRecords} reads them. */
final class RecordJson {
  private RecordJson() {}

  /** Parses exactly one JSON value; null if the text is anything else. */
  static @Nullable JsonElement strict(String text) {
    try {
      JsonReader reader = new JsonReader(new StringReader(text));
      reader.setStrictness(Strictness.STRICT);
      JsonElement element = JsonParser.parseReader(reader);
      return reader.peek() == JsonToken.END_DOCUMENT ? element : null;
    } catch (JsonParseException | IOException e) {
      return null;
    }
  }

  /** A record that was read, as one line of JSON. */
  static JsonObject of(String topic, ReadRecord read) {
    JsonObject object = new JsonObject();
    object.addProperty("topic", topic);
    object.addProperty("partition", read.partition());
    object.addProperty("offset", read.offset());
    object.addProperty("timestamp", Instant.ofEpochMilli(read.timestampMs()).toString());
    Record record = read.record();
    put(object, "key", record.hasKey() ? record.getKey() : null);
    put(object, "value", record.hasValue() ? record.getValue() : null);
    if (!record.getRecordId().isEmpty()) {
      put(object, "recordId", record.getRecordId());
    }
    if (!read.transactionId().isEmpty()) {
      object.addProperty("transactionId", read.transactionId());
    }
    if (record.getHeadersCount() > 0) {
      JsonArray headers = new JsonArray();
      for (Header header : record.getHeadersList()) {
        JsonObject item = new JsonObject();
        item.addProperty("key", header.getKey());
        put(item, "value", header.getValue());
        headers.add(item);
      }
      object.add("headers", headers);
    }
    return object;
  }

  private static void put(JsonObject object, String field, @Nullable ByteString bytes) {
    if (bytes == null) {
      object.add(field, JsonNull.INSTANCE);
      return;
    }
    Optional<String> text = utf8(bytes);
    if (text.isPresent()) {
      object.addProperty(field, text.get());
    } else {
      object.addProperty(field + "Base64", Base64.getEncoder().encodeToString(bytes.toByteArray()));
    }
  }

  /** The text that the bytes are in UTF-8; empty if they are none. */
  static Optional<String> utf8(ByteString bytes) {
    try {
      ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
      return Optional.of(StandardCharsets.UTF_8.newDecoder().decode(buffer).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }
}
