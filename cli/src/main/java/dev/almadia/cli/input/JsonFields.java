// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TimestampParser;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.io.StringReader;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes the key and the timestamp of each record from fields of its JSON value. The value keeps its
 * bytes, and a number keeps its digits. One thread.
 */
public final class JsonFields implements RecordInput {
  /**
   * The fields to take. A dot leads into a nested object, or is part of a name.
   *
   * @param zone of timestamps that name none; null if they are refused
   * @param isKeyOptional whether a record without the field gets its key elsewhere
   * @param isKeyJson whether the key is to be encoded, so that a string keeps its quotes
   */
  public record Wanted(
      @Nullable String key,
      @Nullable String timestamp,
      @Nullable ZoneId zone,
      boolean isKeyOptional,
      boolean isKeyJson) {}

  private record Field(JsonToken type, String text) {}

  private final RecordInput source;
  private final Wanted wanted;
  private final List<String> paths;

  public JsonFields(RecordInput source, Wanted wanted) {
    this.source = source;
    this.wanted = wanted;
    this.paths = Stream.of(wanted.key(), wanted.timestamp()).flatMap(Stream::ofNullable).toList();
  }

  @Override
  public @Nullable Item next() throws IOException {
    Item item = source.next();
    if (item == null) {
      return null;
    }
    try {
      return item.with(completed(item.record()), item.partition());
    } catch (IllegalArgumentException e) {
      throw new BadInputException(item.number(), String.valueOf(e.getMessage()), item.isOpen());
    }
  }

  private Record completed(Record record) {
    Map<String, Field> fields = fieldsOf(record.getValue().toStringUtf8());
    Record.Builder completed = record.toBuilder();
    String key = wanted.key();
    if (key != null && (fields.containsKey(key) || !wanted.isKeyOptional())) {
      Field field = required(fields, key, "; check the name, or give such lines a key with -k KEY");
      boolean isQuoted = wanted.isKeyJson() && field.type() == JsonToken.STRING;
      completed.setKey(
          ByteString.copyFromUtf8(
              isQuoted ? new JsonPrimitive(field.text()).toString() : field.text()));
    }
    String timestamp = wanted.timestamp();
    if (timestamp != null) {
      completed.setTimestampMs(
          TimestampParser.ofField(required(fields, timestamp, "").text(), wanted.zone()));
    }
    return completed.build();
  }

  private static Field required(Map<String, Field> fields, String path, String advice) {
    Field field = fields.get(path);
    if (field == null) {
      throw new IllegalArgumentException("its field '" + path + "' is missing or null" + advice);
    }
    return field;
  }

  private Map<String, Field> fieldsOf(String value) {
    Map<String, Field> fields = new HashMap<>();
    try (JsonReader json = new JsonReader(new StringReader(value))) {
      json.setStrictness(Strictness.STRICT);
      collect(json, "", fields);
      // A strict reader throws here if anything follows the object.
      var _ = json.peek();
    } catch (IOException | IllegalStateException e) {
      throw new IllegalArgumentException(
          "it is not one JSON object, so it has no field '" + paths.getFirst() + "'", e);
    }
    return fields;
  }

  private void collect(JsonReader json, String prefix, Map<String, Field> fields)
      throws IOException {
    json.beginObject();
    while (json.hasNext()) {
      String path = prefix + json.nextName();
      JsonToken type = json.peek();
      if (paths.contains(path) && type != JsonToken.NULL) {
        if (fields.put(path, new Field(type, textOf(json, path))) != null) {
          throw new IllegalArgumentException("it has the field '" + path + "' twice");
        }
      } else if (type == JsonToken.BEGIN_OBJECT
          && paths.stream().anyMatch(one -> one.startsWith(path + "."))) {
        collect(json, path + ".", fields);
      } else {
        json.skipValue();
      }
    }
    json.endObject();
  }

  private static String textOf(JsonReader json, String path) throws IOException {
    return switch (json.peek()) {
      case STRING, NUMBER -> json.nextString();
      case BOOLEAN -> String.valueOf(json.nextBoolean());
      default ->
          throw new IllegalArgumentException(
              "its field '" + path + "' is an object or an array; name a string or a number");
    };
  }

  @Override
  public boolean hasBuffered() {
    return source.hasBuffered();
  }

  @Override
  public List<String> remarks() {
    return source.remarks();
  }
}
