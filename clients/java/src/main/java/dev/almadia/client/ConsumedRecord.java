// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.Record;
import dev.almadia.v1.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A record delivered to a member of a consumer group.
 *
 * @param topic its topic
 * @param partition its partition
 * @param offset its offset
 * @param appendTimeMs when the leader appended it, in milliseconds since 1970
 * @param assignment identifies the partition assignment that delivered it; commits are checked
 *     against it
 * @param record the record as it was produced
 * @param transactionId id of the transaction that committed it; empty if there was none
 */
public record ConsumedRecord(
    String topic,
    int partition,
    long offset,
    long appendTimeMs,
    long assignment,
    Record record,
    String transactionId) {
  TopicPartition source() {
    return TopicPartition.newBuilder().setTopic(topic).setPartition(partition).build();
  }

  /** The record's own time, or the append time if it has none; milliseconds since 1970. */
  public long timestampMs() {
    return record.getTimestampMs() != 0 ? record.getTimestampMs() : appendTimeMs;
  }

  /** The key as text; null if the record has none. */
  public @Nullable String keyText() {
    return record.hasKey() ? record.getKey().toStringUtf8() : null;
  }

  /** The value as text; null if the record has none. */
  public @Nullable String valueText() {
    return record.hasValue() ? record.getValue().toStringUtf8() : null;
  }

  /** The key; null if the record has none. */
  public byte @Nullable [] keyBytes() {
    return record.hasKey() ? record.getKey().toByteArray() : null;
  }

  /** The value; null if the record has none. */
  public byte @Nullable [] valueBytes() {
    return record.hasValue() ? record.getValue().toByteArray() : null;
  }

  /** The record id as text; null if the record has none. */
  public @Nullable String recordIdText() {
    return record.getRecordId().isEmpty() ? null : record.getRecordId().toStringUtf8();
  }

  /** The record id; null if the record has none. */
  public byte @Nullable [] recordIdBytes() {
    return record.getRecordId().isEmpty() ? null : record.getRecordId().toByteArray();
  }
}
