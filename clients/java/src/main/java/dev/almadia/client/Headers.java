// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import org.jspecify.annotations.Nullable;

/** Reads and writes the headers of a record as text. */
public final class Headers {
  private Headers() {}

  /** The value of the last header with this name; null if there is none. */
  public static @Nullable String text(Record record, String name) {
    for (int i = record.getHeadersCount() - 1; i >= 0; i--) {
      if (record.getHeaders(i).getKey().equals(name)) {
        return record.getHeaders(i).getValue().toStringUtf8();
      }
    }
    return null;
  }

  /** Adds a header, in place of all earlier ones with this name. */
  public static void set(Record.Builder record, String name, String value) {
    for (int i = record.getHeadersCount() - 1; i >= 0; i--) {
      if (record.getHeaders(i).getKey().equals(name)) {
        record.removeHeaders(i);
      }
    }
    record.addHeaders(Header.newBuilder().setKey(name).setValue(ByteString.copyFromUtf8(value)));
  }
}
