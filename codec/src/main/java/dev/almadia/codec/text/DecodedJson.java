// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Record;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** Records as JSON lines whose keys and values were decoded by their schemas. */
public final class DecodedJson {
  private DecodedJson() {}

  /**
   * Writes the result of {@link RecordJson#of} with what Decode made of its record. A key or value
   * that could not be decoded is base64, and {@code decodeError} says why.
   */
  public static String line(JsonObject plain, Record record, DecodedRecord decoded) {
    if (!decoded.hasKey() && !decoded.hasValue()) {
      return plain.toString();
    }
    StringJoiner line = new StringJoiner(",", "{", "}");
    List<String> errors = new ArrayList<>();
    for (Map.Entry<String, JsonElement> field : plain.entrySet()) {
      String name = field.getKey();
      if (decoded.hasKey() && (name.equals("key") || name.equals("keyBase64"))) {
        line.add(fields("key", record.getKey(), decoded.getKey(), errors));
      } else if (decoded.hasValue() && (name.equals("value") || name.equals("valueBase64"))) {
        line.add(fields("value", record.getValue(), decoded.getValue(), errors));
      } else {
        line.add("\"" + name + "\":" + field.getValue());
      }
    }
    if (!errors.isEmpty()) {
      line.add("\"decodeError\":" + new JsonPrimitive(String.join("; ", errors)));
    }
    return line.toString();
  }

  /** The JSON is copied, because a tree of it may take 40 times its size. */
  private static String fields(
      String name, ByteString bytes, DecodedData data, List<String> errors) {
    boolean isKey = name.equals("key");
    String origin =
        data.getSchemaId() == 0
            ? ""
            : (isKey ? ",\"keySchemaId\":" : ",\"schemaId\":") + data.getSchemaId();
    if (data.getJson().isEmpty()) {
      errors.add((isKey ? "key: " : "") + data.getError());
      return "\"" + name + "Base64\":" + base64(bytes) + origin;
    }
    if (!data.getMessageName().isEmpty()) {
      origin +=
          (isKey ? ",\"keyMessageName\":" : ",\"messageName\":")
              + new JsonPrimitive(data.getMessageName());
    }
    if (isKey) {
      origin += ",\"storedKey\":" + base64(bytes);
    }
    // In JSON, a line break can only stand between tokens.
    return "\"" + name + "\":" + data.getJson().replace('\n', ' ').replace('\r', ' ') + origin;
  }

  private static String base64(ByteString bytes) {
    return "\"" + Base64.getEncoder().encodeToString(bytes.toByteArray()) + "\"";
  }
}
