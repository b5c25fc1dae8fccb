// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.lang.reflect.Type;

/** Passes text and bytes as they are, and leaves all other payloads to the converter. */
final class Payloads {
  private Payloads() {}

  static ByteString write(Object payload, PayloadConverter converter) throws IOException {
    if (payload instanceof String text) {
      return ByteString.copyFromUtf8(text);
    }
    if (payload instanceof byte[] bytes) {
      return ByteString.copyFrom(bytes);
    }
    return payload instanceof ByteString value ? value : converter.write(payload);
  }

  static PayloadConverter.ValueReader readerFor(Type type, PayloadConverter converter) {
    if (type.equals(String.class)) {
      return ByteString::toStringUtf8;
    }
    if (type.equals(byte[].class)) {
      return ByteString::toByteArray;
    }
    return type.equals(ByteString.class) ? value -> value : converter.readerFor(type);
  }
}
