// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import dev.almadia.schemas.JsonSyntax;
import dev.almadia.schemas.SchemaLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A JSON value that keeps the text of its numbers, and repeated keys.
 *
 * @param key its name in the object around it
 * @param text empty for an object or an array
 */
record JsonValue(String key, JsonToken token, String text, List<JsonValue> members) {
  private static final JsonFactory JSON = JsonSyntax.factory(JsonNumbers.NUMBER_CHARS);

  private static final Pattern PADDING = Pattern.compile("(?<!=)=++\\z");

  static JsonValue parse(String json) throws Mismatch {
    if (json.length() > SchemaLimits.RESULT_SIZE) {
      throw new Mismatch("the JSON has more than 16 MiB");
    }
    try (JsonParser in = JSON.createParser(json)) {
      if (in.nextToken() == null) {
        throw new Mismatch("it is not JSON: it ends too early");
      }
      JsonValue root = read(in, "", 1, new RecordBudget());
      if (in.nextToken() != null) {
        throw new Mismatch("more text follows the JSON document");
      }
      return root;
    } catch (JsonProcessingException e) {
      throw new Mismatch(JsonSyntax.problem(e, Source::shorten));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static JsonValue read(JsonParser in, String key, int depth, RecordBudget budget)
      throws Mismatch, IOException {
    // A level is an object, and the array around it.
    Mismatch.checkLevel(depth / 2);
    budget.addValues(1);
    JsonToken token = in.currentToken();
    if (!token.isStructStart()) {
      return new JsonValue(key, token, in.getText(), List.of());
    }
    List<JsonValue> members = new ArrayList<>();
    while (!in.nextValue().isStructEnd()) {
      String name = token == JsonToken.START_OBJECT ? in.currentName() : "";
      members.add(read(in, name, depth + 1, budget));
    }
    return new JsonValue(key, token, "", members);
  }

  void require(JsonToken expected, String what) throws Mismatch {
    if (token != expected) {
      throw new Mismatch("expected " + what);
    }
  }

  String string() throws Mismatch {
    require(JsonToken.VALUE_STRING, "string");
    // UTF-8 would have a question mark instead.
    if (text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
      throw new Mismatch("the string has half of a surrogate pair");
    }
    return text;
  }

  /** Takes both alphabets of base64, with any padding. */
  byte[] bytes() throws Mismatch {
    require(JsonToken.VALUE_STRING, "bytes");
    String digits = PADDING.matcher(text).replaceFirst("");
    try {
      return Base64.getDecoder().decode(digits.replace('-', '+').replace('_', '/'));
    } catch (IllegalArgumentException e) {
      throw new Mismatch("expected bytes in base64");
    }
  }
}
