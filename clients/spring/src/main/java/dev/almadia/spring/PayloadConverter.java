// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/**
 * Converts between payloads and the values of records. It must be thread-safe.
 *
 * <p>The default one writes Protobuf messages in their binary form, and all other objects as JSON
 * with the application's Jackson mapper. A bean of this type replaces it. No converter sees {@code
 * String}, which is UTF-8, nor {@code byte[]}, {@code ByteString} or null.
 */
public interface PayloadConverter {
  /** Returns the value for a payload. */
  ByteString write(Object payload) throws IOException;

  /**
   * Returns the reader for a method's parameter. It is called once, when the application starts. An
   * exception fails that start.
   */
  ValueReader readerFor(Type type);

  /** Reads payloads of one type. */
  @FunctionalInterface
  interface ValueReader {
    /** Returns the payload. An exception counts as a failure of the method. */
    @Nullable Object read(ByteString value) throws IOException;
  }
}
