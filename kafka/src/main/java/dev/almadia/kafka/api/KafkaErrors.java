// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.api;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.topics.UnmetConfigs;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.RetryClass;
import java.util.Locale;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Translates the broker's errors to Kafka's. Any thread. */
public final class KafkaErrors {
  private KafkaErrors() {}

  /**
   * The code for a request about a partition or topic. Coordinators have their own codes for a
   * missing leader.
   */
  public static Errors of(BrokerError error) {
    return switch (error.reason()) {
      case ERROR_REASON_NOT_LEADER,
          ERROR_REASON_NO_LEADER,
          ERROR_REASON_QUORUM_LOST,
          ERROR_REASON_BROKER_STOPPING,
          ERROR_REASON_BROKER_STARTING,
          ERROR_REASON_BROKER_DECOMMISSIONED ->
          Errors.NOT_LEADER_OR_FOLLOWER;
      case ERROR_REASON_TOPIC_NOT_FOUND, ERROR_REASON_PARTITION_NOT_FOUND ->
          Errors.UNKNOWN_TOPIC_OR_PARTITION;
      case ERROR_REASON_TOPIC_EXISTS -> Errors.TOPIC_ALREADY_EXISTS;
      case ERROR_REASON_OFFSET_OUT_OF_RANGE -> Errors.OFFSET_OUT_OF_RANGE;
      case ERROR_REASON_OUTCOME_UNKNOWN,
          ERROR_REASON_READ_TIMEOUT,
          ERROR_REASON_THROTTLED,
          ERROR_REASON_ETAG_MISMATCH ->
          Errors.REQUEST_TIMED_OUT;
      case ERROR_REASON_RECORD_TOO_LARGE, ERROR_REASON_BATCH_TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
      case ERROR_REASON_CHECKSUM_MISMATCH -> Errors.CORRUPT_MESSAGE;
      case ERROR_REASON_COUNT_MISMATCH,
          ERROR_REASON_MALFORMED_RECORDS,
          ERROR_REASON_SCHEMA_MISMATCH,
          ERROR_REASON_SIZE_MISMATCH ->
          Errors.INVALID_RECORD;
      case ERROR_REASON_INVALID_ARGUMENT ->
          error.metadata().containsKey(UnmetConfigs.CONFIG_KEY)
              ? Errors.INVALID_CONFIG
              : Errors.INVALID_REQUEST;
      case ERROR_REASON_OBJECT_STORE_UNUSABLE -> Errors.INVALID_CONFIG;
      case ERROR_REASON_DISK_FULL,
          ERROR_REASON_DATA_CORRUPTION,
          ERROR_REASON_OBJECT_STORE_UNAVAILABLE,
          ERROR_REASON_SEGMENT_PENDING ->
          Errors.KAFKA_STORAGE_ERROR;
      case ERROR_REASON_PARTITION_LIMIT,
          ERROR_REASON_QUOTA_EXCEEDED,
          ERROR_REASON_PRODUCER_LIMIT,
          ERROR_REASON_QUORUM_AT_RISK,
          ERROR_REASON_BROKER_DRAINING,
          ERROR_REASON_CONFIRMATION_NEEDED ->
          Errors.POLICY_VIOLATION;
      case ERROR_REASON_ACCESS_CHANGE_REFUSED, ERROR_REASON_TOPIC_MIRRORED ->
          Errors.POLICY_VIOLATION;
      case ERROR_REASON_TOPIC_PROMOTING -> Errors.NOT_ENOUGH_REPLICAS;
      case ERROR_REASON_NOT_ENOUGH_BROKERS -> Errors.INVALID_REPLICATION_FACTOR;
      case ERROR_REASON_FEATURE_NOT_ENABLED -> Errors.UNSUPPORTED_VERSION;
      case ERROR_REASON_BROKER_NOT_FOUND -> Errors.BROKER_NOT_AVAILABLE;
      case ERROR_REASON_OPERATION_IN_PROGRESS -> Errors.REASSIGNMENT_IN_PROGRESS;
      case ERROR_REASON_OPERATION_NOT_FOUND -> Errors.NO_REASSIGNMENT_IN_PROGRESS;
      case ERROR_REASON_PRODUCER_FENCED, ERROR_REASON_UNKNOWN_PRODUCER_EPOCH ->
          Errors.INVALID_PRODUCER_EPOCH;
      case ERROR_REASON_SEQUENCE_GAP, ERROR_REASON_SEQUENCE_REGRESSED ->
          Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
      case ERROR_REASON_CODEC_NOT_ALLOWED -> Errors.UNSUPPORTED_COMPRESSION_TYPE;
      case ERROR_REASON_LEASE_LOST -> Errors.INVALID_RECORD_STATE;
      case ERROR_REASON_GROUP_NOT_FOUND, ERROR_REASON_QUEUE_NOT_FOUND -> Errors.GROUP_ID_NOT_FOUND;
      case ERROR_REASON_GROUP_NOT_EMPTY -> Errors.NON_EMPTY_GROUP;
      case ERROR_REASON_MEMBER_NOT_FOUND -> Errors.UNKNOWN_MEMBER_ID;
      case ERROR_REASON_GROUP_LIMIT -> Errors.GROUP_MAX_SIZE_REACHED;
      case ERROR_REASON_UNAUTHENTICATED,
          ERROR_REASON_CREDENTIALS_EXPIRED,
          ERROR_REASON_TLS_REQUIRED ->
          Errors.SASL_AUTHENTICATION_FAILED;
      case ERROR_REASON_ACCESS_DENIED -> denied(error.metadata().getOrDefault("permission", ""));
      default ->
          Failures.retryClassOf(error) == RetryClass.RETRY_CLASS_BACKOFF
              ? Errors.REQUEST_TIMED_OUT
              : Errors.UNKNOWN_SERVER_ERROR;
    };
  }

  /**
   * The code and message for a failed future. A defect is reported, and its message is withheld.
   */
  public static ApiError of(Throwable thrown) {
    BrokerError error = Statuses.errorOf(thrown);
    if (error != null) {
      return new ApiError(of(error), Failures.oneLine(error.message()));
    }
    if (Statuses.unwrap(thrown) instanceof ApiException refusal) {
      return new ApiError(
          Errors.forException(refusal), Failures.oneLine(String.valueOf(refusal.getMessage())));
    }
    var _ = Defects.current().internalError("a Kafka request", thrown);
    return new ApiError(Errors.UNKNOWN_SERVER_ERROR);
  }

  /** Every expected failure to reach a coordinator gets the given retriable error. */
  public static Errors ofCoordinator(Throwable thrown, Errors retriable) {
    return Statuses.errorOf(thrown) == null ? of(thrown).error() : retriable;
  }

  private static Errors denied(String permission) {
    String name = permission.toLowerCase(Locale.ROOT);
    if (name.contains("topic")) {
      return Errors.TOPIC_AUTHORIZATION_FAILED;
    }
    return name.contains("group")
        ? Errors.GROUP_AUTHORIZATION_FAILED
        : Errors.CLUSTER_AUTHORIZATION_FAILED;
  }
}
