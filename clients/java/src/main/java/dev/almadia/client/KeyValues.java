// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Record;
import org.jspecify.annotations.Nullable;

/** Builds records from a key and a value; null means none. Stateless and thread-safe. */
final class KeyValues {
  private KeyValues() {}

  static Record record(@Nullable String key, @Nullable String value) {
    return record(
        key == null ? null : ByteString.copyFromUtf8(key),
        value == null ? null : ByteString.copyFromUtf8(value));
  }

  static Record record(byte @Nullable [] key, byte @Nullable [] value) {
    return record(
        key == null ? null : ByteString.copyFrom(key),
        value == null ? null : ByteString.copyFrom(value));
  }

  private static Record record(@Nullable ByteString key, @Nullable ByteString value) {
    Record.Builder record = Record.newBuilder();
    if (key != null) {
      record.setKey(key);
    }
    if (value != null) {
      record.setValue(value);
    }
    return record.build();
  }
}
