// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import com.google.protobuf.ByteString;
import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends payloads; see {@link PayloadConverter}. Thread-safe. The class is not final, so that Spring
 * can make proxies of it.
 */
public class AlmadiaTemplate {
  private final AlmadiaClient client;
  private final PayloadConverter converter;

  /** Creates a template that sends with this client. */
  public AlmadiaTemplate(AlmadiaClient client, PayloadConverter converter) {
    this.client = client;
    this.converter = converter;
  }

  /**
   * Sends a payload, as {@link AlmadiaClient#send(String, Record)} does. The record is no part of a
   * transaction, also within {@code @Transactional}.
   *
   * @param key null for none
   * @param payload null for a tombstone
   * @throws PayloadConversionException if the payload cannot be converted
   */
  public CompletableFuture<Acknowledged> send(
      String topic, @Nullable String key, @Nullable Object payload) {
    return client.send(topic, record(key, payload));
  }

  /**
   * Returns the record for a payload, and sends nothing. Use it for transactions, delays and
   * headers.
   *
   * @param key null for none
   * @param payload null for a tombstone
   * @throws PayloadConversionException if the payload cannot be converted
   */
  public Record record(@Nullable String key, @Nullable Object payload) {
    Record.Builder record = Record.newBuilder();
    if (key != null) {
      record.setKey(ByteString.copyFromUtf8(key));
    }
    if (payload != null) {
      try {
        record.setValue(Payloads.write(payload, converter));
      } catch (IOException | RuntimeException e) {
        throw new PayloadConversionException(
            "cannot write a " + payload.getClass().getName() + ": " + e.getMessage(), e);
      }
    }
    return record.build();
  }
}
