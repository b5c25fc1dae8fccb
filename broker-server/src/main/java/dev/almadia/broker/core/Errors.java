// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import dev.almadia.v1.ErrorReason;

/** Errors that several parts of the broker share, so that their wording is the same. */
public final class Errors {
  /** Pause that a caller is asked to make before a retry, in milliseconds. */
  public static final long RETRY_AFTER_MS = 50;

  private static final String MISSED_REVOCATION = "missed_revocation";

  private Errors() {}

  /** A field has a value that the rule does not allow. */
  public static BrokerError invalid(String field, String value, String rule) {
    String shown = SafeText.of(value);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_INVALID_ARGUMENT,
        field + " is '" + shown + "': " + rule,
        "field",
        field,
        "value",
        shown,
        "rule",
        rule);
  }

  /** The partition has no leader at the moment. */
  public static BrokerError noLeader(String topic, int partition) {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_NO_LEADER,
            "Partition " + partition + " of topic '" + topic + "' has no leader at the moment",
            "topic",
            topic,
            "partition",
            partition)
        .retryAfter(RETRY_AFTER_MS);
  }

  /** A queue or buffer is full. The limit is 0 if the caller does not know it. */
  public static BrokerError throttled(String resource, long limit) {
    String named = limit > 0 ? " (limit " + limit + ")" : "";
    return BrokerError.of(
            ErrorReason.ERROR_REASON_THROTTLED,
            "The broker's " + resource + " is full" + named + "; retry after a pause",
            "resource",
            resource,
            "limit",
            limit)
        .retryAfter(RETRY_AFTER_MS);
  }

  /** Too few replicas have room for records. */
  public static BrokerError disksFull(String topic, int partition) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_DISK_FULL,
        ("The disks under most replicas of partition " + partition + " of topic '" + topic)
            + "' are nearly full; 'almadia brokers list' shows which",
        "topic",
        topic,
        "partition",
        partition);
  }

  public static BrokerError stopping(int brokerId) {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_BROKER_STOPPING,
            "Broker " + brokerId + " is stopping; use another one",
            "broker_id",
            brokerId)
        .retryAfter(RETRY_AFTER_MS);
  }

  /** An internal error; the broker's log has the details. */
  public static BrokerError internal(int brokerId) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_INTERNAL,
        "Internal error of broker " + brokerId + "; see its log",
        "broker_id",
        brokerId);
  }

  /** The topic has no such partition. */
  public static BrokerError partitionNotFound(String topic, int partition, int partitions) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND,
        "Topic '" + topic + "' has no partition " + partition + "; it has 0 to " + (partitions - 1),
        "topic",
        topic,
        "partition",
        partition,
        "partitions",
        partitions);
  }

  /**
   * An offset is not from the log start to the end.
   *
   * @param start first offset that is kept
   * @param end high watermark
   */
  public static BrokerError offsetOutOfRange(
      String topic, int partition, long offset, long start, long end) {
    long lost = Math.max(0, start - offset);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE,
        "Offset "
            + offset
            + " of partition "
            + partition
            + " of topic '"
            + topic
            + "' is "
            + (lost > 0
                ? "below the log start "
                    + start
                    + ": "
                    + (lost == 1
                        ? "1 record was removed before it was"
                        : lost + " records were removed before they were")
                    + " read; go on at "
                    + start
                : "above the end " + end),
        "topic",
        topic,
        "partition",
        partition,
        "requested",
        offset,
        "log_start_offset",
        start,
        "high_watermark",
        end,
        "lost_records",
        lost);
  }

  /** A request is larger than any message that the broker accepts. */
  public static BrokerError messageTooLarge(long bytes, int bytesMax) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_BATCH_TOO_LARGE,
        "The request has "
            + bytes
            + " bytes; this server takes "
            + bytesMax
            + " in a message: send less at once",
        "size",
        bytes,
        "limit",
        bytesMax,
        "setting",
        "max_message_bytes");
  }

  /** This broker refuses a request because the broker that forwarded it has missed a revocation. */
  public static BrokerError missedRevocation(int brokerId) {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_NO_LEADER,
            "Broker "
                + brokerId
                + " has newer permissions than the broker that forwarded this request; retry, or use another broker",
            "broker_id",
            brokerId,
            "cause",
            MISSED_REVOCATION)
        .retryAfter(RETRY_AFTER_MS);
  }

  public static boolean isMissedRevocation(BrokerError error) {
    return MISSED_REVOCATION.equals(error.metadata().get("cause"));
  }
}
