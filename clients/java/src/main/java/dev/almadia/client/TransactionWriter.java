// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.Record;
import org.jspecify.annotations.Nullable;

/**
 * Adds records to a transaction. One thread at a time. Each partition gets them in the order of the
 * calls.
 *
 * <p>The methods return before the record is staged, and block while the topic's buffer is full. If
 * a record cannot be staged, the whole transaction fails: this call, a later one or the commit
 * throws an {@link AlmadiaException}.
 */
public interface TransactionWriter {
  /** Sends text, as UTF-8, to the partition of the key. Null means no key or no value. */
  default void send(String topic, @Nullable String key, @Nullable String value) {
    send(topic, KeyValues.record(key, value));
  }

  /** Sends bytes to the partition of the key. Null means no key or no value. */
  default void send(String topic, byte @Nullable [] key, byte @Nullable [] value) {
    send(topic, KeyValues.record(key, value));
  }

  /** Sends a record to the partition of its key. */
  default void send(String topic, Record record) {
    send(topic, record, null);
  }

  /** Sends a record to a partition; null chooses it by the key. */
  void send(String topic, Record record, @Nullable Integer partition);

  /** Sends a prepared batch as it is. */
  void sendBatch(String topic, PreparedBatch batch, int partition);
}
