// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.protobuf.ByteString;
import dev.almadia.v1.DocumentOrigin;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.io.StringReader;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Takes the JSON keys and values of an input to Encode and back, for HTTP and the command. */
public final class Documents {
  /** The origin of a document that no decoded line has brought. */
  public static final DocumentOrigin NEW = DocumentOrigin.getDefaultInstance();

  private static final int KEYS_MAX = 1_000;

  private Documents() {}

  /** Adds a document to a call. A version that the user has named replaces the origin's schema. */
  public static void add(
      EncodeRequest.Builder call, ByteString json, DocumentOrigin origin, boolean isVersionNamed) {
    call.addJsonBytes(json)
        .getOriginsBuilder()
        .addItems(isVersionNamed ? origin.toBuilder().clearSchemaId().build() : origin);
  }

  /**
   * Sets a key or value. New bytes lose the header of the old schema, which readers would prefer.
   */
  public static void store(
      Record.Builder record, boolean isKey, ByteString data, DocumentOrigin origin) {
    if (isKey) {
      record.setKey(data);
    } else {
      record.setValue(data);
    }
    if (!origin.hasStored() || !origin.getStored().getKey().equals(data)) {
      List<Header> kept =
          record.getHeadersList().stream().filter(one -> !namesSchema(one, isKey)).toList();
      record.clearHeaders().addAllHeaders(kept);
    }
  }

  static boolean namesSchema(Header header, boolean isKey) {
    return header.getKey().equals(isKey ? "__key_schema_id" : "__value_schema_id");
  }

  /** Whether two texts are JSON, and differ only in spaces and escapes. */
  public static boolean areEqual(String first, String second) {
    try {
      return compact(first).equals(compact(second));
    } catch (IOException e) {
      return false;
    }
  }

  /** The first keys of a JSON object; none if the text is no object. */
  public static Set<String> keysOf(String text) {
    JsonReader json = new JsonReader(new StringReader(text));
    Set<String> keys = new HashSet<>();
    try {
      json.beginObject();
      while (keys.size() < KEYS_MAX && json.hasNext()) {
        keys.add(json.nextName());
        json.skipValue();
      }
      return Collections.unmodifiableSet(keys);
    } catch (IOException | IllegalStateException e) {
      return Set.of();
    }
  }

  private static ByteString compact(String text) throws IOException {
    JsonReader json = new JsonReader(new StringReader(text));
    json.setStrictness(Strictness.STRICT);
    ByteString compact = JsonRecords.compact(json, new JsonBuffer());
    // A strict reader throws here if anything follows the value.
    var unused = json.peek();
    return compact;
  }
}
