// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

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
import dev.almadia.codec.Murmur2;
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
public final class RecordJson {
  private RecordJson() {}

  /** Parses exactly one JSON value; null if the text is anything else. */
  public static @Nullable JsonElement strict(String text) {
    try {
      JsonReader reader = new JsonReader(new StringReader(text));
      reader.setStrictness(Strictness.STRICT);
      JsonElement element = JsonParser.parseReader(reader);
      return reader.peek() == JsonToken.END_DOCUMENT ? element : null;
    } catch (JsonParseException | IOException e) {
      return null;
    }
  }

  /**
   * Where and when a record was stored.
   *
   * @param appendTimeMs shown for a record without a timestamp
   * @param transactionId empty if no transaction committed it
   */
  public record Source(
      String topic, int partition, long offset, long appendTimeMs, String transactionId) {}

  /** A record that was read, as one line of JSON. */
  public static JsonObject of(Source source, Record record) {
    JsonObject object = new JsonObject();
    object.addProperty("topic", source.topic());
    object.addProperty("partition", source.partition());
    object.addProperty("offset", source.offset());
    long timestampMs =
        record.getTimestampMs() != 0 ? record.getTimestampMs() : source.appendTimeMs();
    object.addProperty("timestamp", Instant.ofEpochMilli(timestampMs).toString());
    put(object, "key", record.hasKey() ? record.getKey() : null);
    put(object, "value", record.hasValue() ? record.getValue() : null);
    if (!record.getRecordId().isEmpty()) {
      put(object, "recordId", record.getRecordId());
    }
    if (!source.transactionId().isEmpty()) {
      object.addProperty("transactionId", source.transactionId());
    }
    if (record.getHeadersCount() > 0) {
      object.add("headers", headers(record));
    }
    return object;
  }

  /**
   * Adds the topic's number of partitions to the line of a record that produce would place
   * elsewhere. With it, produce keeps the partition if the numbers agree.
   *
   * @param partitions 0 if it is unknown
   */
  public static JsonObject of(Source source, Record record, int partitions) {
    JsonObject object = of(source, record);
    if (record.hasKey()
        && partitions > 0
        && Murmur2.partition(record.getKey(), partitions) != source.partition()) {
      object.addProperty("partitions", partitions);
    }
    return object;
  }

  /** The member {@code headers} of a record's line. */
  public static JsonArray headers(Record record) {
    JsonArray headers = new JsonArray();
    for (Header header : record.getHeadersList()) {
      JsonObject item = new JsonObject();
      item.addProperty("key", header.getKey());
      boolean isNull = header.getValueIsNull() && header.getValue().isEmpty();
      put(item, "value", isNull ? null : header.getValue());
      headers.add(item);
    }
    return headers;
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
  public static Optional<String> utf8(ByteString bytes) {
    try {
      ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
      return Optional.of(StandardCharsets.UTF_8.newDecoder().decode(buffer).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }
}
