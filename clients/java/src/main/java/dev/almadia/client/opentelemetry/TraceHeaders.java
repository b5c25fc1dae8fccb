// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client.opentelemetry;

import dev.almadia.client.Headers;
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

  @Override
  public @Nullable String get(@Nullable Record record, String key) {
    return record == null ? null : Headers.text(record, key);
  }

  @Override
  public void set(Record.@Nullable Builder record, String key, String value) {
    if (record != null) {
      Headers.set(record, key, value);
    }
  }
}
