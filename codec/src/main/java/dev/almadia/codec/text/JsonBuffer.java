// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.UnaryOperator;

/**
 * Collects JSON in UTF-8. It copies printable ASCII without making a string of it, and leaves all
 * other text to Gson. One thread.
 */
public final class JsonBuffer {
  private static final int KEPT_BYTES = 1 << 10;
  private static final byte DEL = 0x7f;

  private final UnaryOperator<String> escape;

  /** A larger array is dropped after use, because many idle readers may each hold a buffer. */
  private final byte[] kept = new byte[KEPT_BYTES];

  private byte[] bytes = kept;
  private int size;

  public JsonBuffer() {
    this(UnaryOperator.identity());
  }

  /** The escape may change any character but printable ASCII. */
  JsonBuffer(UnaryOperator<String> escape) {
    this.escape = escape;
  }

  /** Appends ASCII that needs no escape, such as syntax, names and digits. */
  @SuppressWarnings("deprecation") // The method is exact for ASCII, and allocates nothing.
  JsonBuffer ascii(String text) {
    reserve(text.length());
    text.getBytes(0, text.length(), bytes, size);
    size += text.length();
    return this;
  }

  /** Appends a bracket, a colon or a comma. */
  public JsonBuffer syntax(char mark) {
    reserve(1);
    bytes[size++] = (byte) mark;
    return this;
  }

  JsonBuffer number(long number) {
    return ascii(Long.toString(number));
  }

  /** Appends text that is JSON already. */
  public JsonBuffer json(String json) {
    byte[] encoded = escape.apply(json).getBytes(StandardCharsets.UTF_8);
    reserve(encoded.length);
    System.arraycopy(encoded, 0, bytes, size, encoded.length);
    size += encoded.length;
    return this;
  }

  /** A long text goes to Gson at once, because a failed attempt would hold three more copies. */
  public JsonBuffer string(String text) {
    return text.length() <= KEPT_BYTES && maybeAsciiString(text.getBytes(StandardCharsets.UTF_8))
        ? this
        : json(new JsonPrimitive(text).toString());
  }

  /** Appends the bytes as a string. If they are not UTF-8, appends nothing and returns false. */
  boolean maybeString(ByteString text) {
    if (maybeAsciiString(text.toByteArray())) {
      return true;
    }
    if (!text.isValidUtf8()) {
      return false;
    }
    json(new JsonPrimitive(text.toStringUtf8()).toString());
    return true;
  }

  private boolean maybeAsciiString(byte[] text) {
    reserve(2 * text.length + 2);
    byte[] out = bytes;
    int end = size;
    out[end++] = '"';
    for (byte b : text) {
      if (b < ' ' || b == DEL) {
        return false;
      }
      if (b == '"' || b == '\\') {
        out[end++] = '\\';
      }
      out[end++] = b;
    }
    out[end++] = '"';
    size = end;
    return true;
  }

  /** Appends a closing bracket. It takes the place of a comma behind the last member. */
  public JsonBuffer close(char bracket) {
    return drop(bytes[size - 1] == ',' ? 1 : 0).syntax(bracket);
  }

  /** Removes the last bytes. */
  JsonBuffer drop(int count) {
    size -= count;
    return this;
  }

  /** Returns what was appended, and empties the buffer. */
  byte[] take() {
    byte[] taken = Arrays.copyOf(bytes, size);
    bytes = kept;
    size = 0;
    return taken;
  }

  /** As {@link #take}. */
  public ByteString takeByteString() {
    return UnsafeByteOperations.unsafeWrap(take());
  }

  private void reserve(int count) {
    if (count > bytes.length - size) {
      bytes = Arrays.copyOf(bytes, size + count + KEPT_BYTES + size / 2);
    }
  }
}
