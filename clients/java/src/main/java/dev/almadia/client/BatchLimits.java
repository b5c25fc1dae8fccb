// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.CodedOutputStream;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Failure;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.ServerLimits;
import io.grpc.Status;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A producer's limits for records and batches. Sizes are the configured size, capped by the
 * brokers' limits. It learns those when a stream opens, from GetServerInfo, and from refusals, such
 * as after a topic change. A refusal also tells that the topic needs keys. Under the producer's
 * lock.
 */
final class BatchLimits {
  private static final long UNKNOWN = Long.MAX_VALUE;
  private static final String TOPIC_SETTING = "max.batch.bytes";

  /** Space reserved in a message for fields other than the records. */
  private static final int FRAME_BYTES = 1024;

  private static final String RECORD_SETTING = "max.record.bytes";

  private static final int RECORD_ID_BYTES_MAX = 128;

  private static final Set<String> ABOUT_RECORDS =
      Set.of(
          "KEY_REQUIRED",
          "RECORD_ID_TOO_LONG",
          "RECORD_IDS_OFF",
          "RECORD_TOO_LARGE",
          "BATCH_TOO_LARGE",
          "SCHEMA_MISMATCH");

  private final String topic;
  private final int chosenBytes;
  private final TimeoutClock clock;

  /**
   * How long the topic's limit is trusted. Brokers do not announce a raised limit, so after this
   * time an oversized record is sent as a probe.
   */
  private static final long TRUSTED_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The topic's max.batch.bytes, and when a broker said it. */
  private long batchBytes = UNKNOWN;

  private long batchBytesNanos;

  /** Largest record that the brokers take. */
  private long recordBytes = UNKNOWN;

  /** Largest message that they take. */
  private long messageBytes = UNKNOWN;

  /** When a broker last refused a record for its missing key; null if none has. */
  private @Nullable Long keyRequiredNanos;

  /** Whether a record without a key was acknowledged since. */
  private boolean takesKeyless;

  /**
   * Starts with the brokers' limits unknown.
   *
   * @param chosenBytes the configured batch size
   */
  BatchLimits(String topic, int chosenBytes, TimeoutClock clock) {
    this.topic = topic;
    this.chosenBytes = chosenBytes;
    this.clock = clock;
  }

  /** The size at which a batch is full. */
  long batchBytes() {
    return Math.min(chosenBytes, batchBytes);
  }

  /** A stream is open; 0 if the broker did not say what the topic takes. */
  void opened(long topicBatchBytes) {
    if (topicBatchBytes > 0) {
      topicTakes(topicBatchBytes);
    }
  }

  private void topicTakes(long bytes) {
    batchBytes = bytes;
    batchBytesNanos = System.nanoTime();
  }

  /** A broker said what it takes. */
  void learn(ServerLimits limits) {
    if (limits.getMaxRecordBytes() > 0) {
      recordBytes = limits.getMaxRecordBytes();
    }
    if (limits.getMaxBatchBytes() > 0) {
      batchBytes = Math.min(batchBytes, limits.getMaxBatchBytes());
    }
    if (limits.getMaxMessageBytes() > 0) {
      messageBytes = limits.getMaxMessageBytes();
    }
  }

  /** A batch was refused; remembers the limit, if that is what it was refused for. */
  void learn(AlmadiaException refusal) {
    if (refusal.reason().equals(Reasons.name(ErrorReason.ERROR_REASON_KEY_REQUIRED))) {
      keyRequiredNanos = System.nanoTime();
      takesKeyless = false;
    }
    String limit = refusal.metadata().getOrDefault("limit", "");
    if (!limit.matches("[1-9][0-9]{0,17}")) {
      return;
    }
    if (refusal.reason().equals(Reasons.name(ErrorReason.ERROR_REASON_BATCH_TOO_LARGE))) {
      topicTakes(Long.parseLong(limit));
    } else if (refusal.reason().equals(Reasons.name(ErrorReason.ERROR_REASON_RECORD_TOO_LARGE))) {
      recordBytes = Long.parseLong(limit);
    }
  }

  /** Whether a broker has refused a batch for what it holds. */
  static boolean isAboutRecords(AlmadiaException refusal) {
    return ABOUT_RECORDS.contains(refusal.reason());
  }

  void acknowledged(PendingBatch batch) {
    takesKeyless |= batch.hasKeyless();
  }

  /** Whether the topic is not known to take all records of the batch without their keys. */
  boolean mayLackKeys(PendingBatch batch) {
    return batch.hasKeyless() && !takesKeyless;
  }

  private boolean needsKeys() {
    return keyRequiredNanos != null && clock.nanosSince(keyRequiredNanos) < TRUSTED_NANOS;
  }

  private AlmadiaException keyRequired() {
    return ProducerErrors.refusal(
        ErrorReason.ERROR_REASON_KEY_REQUIRED,
        "The record has no key, and topic '" + topic + "' is compacted",
        Map.of("topic", topic));
  }

  /** Whether a batch that the producer made can be sent as it is. */
  boolean fits(PendingBatch batch) {
    // A single record is judged exactly: to cut it would not help.
    return batch.mismatch() == null
        && batch.largestRecordBytes() <= recordBytes
        && !(batch.hasKeyless() && needsKeys())
        && (batch.count() == 1 ? batch.largestSetBytes() : batch.bytes()) <= batchBytes;
  }

  /** Why a record cannot be sent, whatever it is sent with; null if it can. */
  @Nullable AlmadiaException refusalOf(Record record) {
    int idBytes = record.getRecordId().size();
    if (idBytes > RECORD_ID_BYTES_MAX) {
      return ProducerErrors.refusal(
          ErrorReason.ERROR_REASON_RECORD_ID_TOO_LONG,
          "The record has a record_id of "
              + idBytes
              + " bytes; the limit is "
              + RECORD_ID_BYTES_MAX
              + ". Send a hash of it",
          Map.of("size", String.valueOf(idBytes), "limit", String.valueOf(RECORD_ID_BYTES_MAX)));
    }
    return !record.hasKey() && needsKeys()
        ? keyRequired()
        : refusalOf(record.getSerializedSize(), setBytes(record.getSerializedSize()));
  }

  /** Why a batch cannot be sent, though it is not divisible; null if it can. */
  @Nullable AlmadiaException refusalOf(PendingBatch batch) {
    if (batch.mismatch() != null) {
      return batch.mismatch();
    }
    if (batch.hasKeyless() && batch.count() == 1 && needsKeys()) {
      return keyRequired();
    }
    // The broker judges one that came ready made, if it can read it.
    return batch.largestRecordBytes() == 0 && batch.bytes() > messageBytes - FRAME_BYTES
        ? messageTooLarge(batch.bytes(), messageBytes, "ProduceStream", "")
        : refusalOf(batch.largestRecordBytes(), batch.largestSetBytes());
  }

  /** A request that no broker would read. */
  static AlmadiaException messageTooLarge(long size, long limit, String operation, String where) {
    Failure failure =
        Failure.newBuilder()
            .setCode(Status.Code.INVALID_ARGUMENT.value())
            .setReason(Reasons.name(ErrorReason.ERROR_REASON_BATCH_TOO_LARGE))
            .setMessage(
                "The request has "
                    + size
                    + " bytes; the broker accepts at most "
                    + limit
                    + " in a message: send less at once")
            .putAllMetadata(
                Map.of(
                    "size", String.valueOf(size),
                    "limit", String.valueOf(limit),
                    "setting", "max_message_bytes"))
            .build();
    return AlmadiaException.ofPart(failure, Outcome.NOT_APPLIED, operation, where);
  }

  /** Bytes of a set that has only one record of this size. */
  static int setBytes(int recordBytes) {
    return CodedOutputStream.computeUInt32Size(RecordSet.RECORDS_FIELD_NUMBER, recordBytes)
        + recordBytes;
  }

  private @Nullable AlmadiaException refusalOf(long size, long setSize) {
    if (size > recordBytes) {
      return tooLarge(size, recordBytes, RECORD_SETTING, "the brokers' limit is ");
    }
    return setSize > batchBytes && clock.nanosSince(batchBytesNanos) < TRUSTED_NANOS
        ? tooLarge(setSize, batchBytes, TOPIC_SETTING, TOPIC_SETTING + " of the topic is ")
        : null;
  }

  private AlmadiaException tooLarge(long size, long limit, String setting, String rule) {
    Failure failure =
        Failure.newBuilder()
            .setCode(Status.Code.INVALID_ARGUMENT.value())
            .setReason(Reasons.name(ErrorReason.ERROR_REASON_RECORD_TOO_LARGE))
            .setMessage(
                "The record for topic '" + topic + "' has " + size + " bytes; " + rule + limit)
            .putAllMetadata(
                Map.of(
                    "topic",
                    topic,
                    "size",
                    String.valueOf(size),
                    "limit",
                    String.valueOf(limit),
                    "setting",
                    setting))
            .build();
    return AlmadiaException.ofPart(failure, Outcome.NOT_APPLIED, "ProduceStream", "");
  }
}
