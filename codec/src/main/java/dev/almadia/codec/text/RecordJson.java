// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What the readers and the {@link RecordWriter} of JSON lines share. */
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
