// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client.opentelemetry;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapSetter;
import org.jspecify.annotations.Nullable;

/** Lets propagators read and write the headers of records. */
enum TraceHeaders implements TextMapGetter<Record>, TextMapSetter<Record.Builder> {
  INSTANCE;

  @Override
  @SuppressWarnings("deprecation") // An application's OpenTelemetry may still call it.
  public Iterable<String> keys(Record record) {
    return record.getHeadersList().stream().map(Header::getKey).toList();
  }

  /** If a header is repeated, the last one counts. */
  @Override
  public @Nullable String get(@Nullable Record record, String key) {
    if (record == null) {
      return null;
    }
    for (int i = record.getHeadersCount() - 1; i >= 0; i--) {
      if (record.getHeaders(i).getKey().equals(key)) {
        return record.getHeaders(i).getValue().toStringUtf8();
      }
    }
    return null;
  }

  @Override
  public void set(Record.@Nullable Builder record, String key, String value) {
    if (record == null) {
      return;
    }
    for (int i = record.getHeadersCount() - 1; i >= 0; i--) {
      if (record.getHeaders(i).getKey().equals(key)) {
        record.removeHeaders(i);
      }
    }
    record.addHeaders(Header.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value)));
  }
}
