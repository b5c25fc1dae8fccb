// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.v1.ErrorReason;

/** Decides which errors are transient, by the retry class that errors.proto gives each reason. */
public final class Retryable {
  private Retryable() {}

  /** Whether the call had no effect and a retry may succeed. */
  public static boolean is(BrokerError error) {
    return switch (Failures.retryClassOf(error)) {
      case RETRY_CLASS_BACKOFF, RETRY_CLASS_REDIRECT -> true;
      default -> false;
    };
  }

  /**
   * Tells whether a forwarded call may be retried. The other broker may not know a new topic yet.
   */
  public static boolean isAtOther(BrokerError error) {
    return is(error) || isUnknownPartition(error);
  }

  private static boolean isUnknownPartition(BrokerError error) {
    return error.reason() == ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND
        || error.reason() == ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND;
  }

  /**
   * The error for the caller if no time is left to retry a forwarded call. This broker knows the
   * partition, so "not found" may mean that the other one lags.
   */
  static BrokerError lastAtOther(BrokerError error) {
    return isUnknownPartition(error) ? metadataBehind() : error;
  }

  /** The error that replaces "not found" while a broker's metadata may be outdated. */
  public static BrokerError metadataBehind() {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_NO_LEADER,
            "A broker has not caught up with the metadata leader, so it cannot tell whether what"
                + " the call names exists; retry, or use another broker",
            "topic",
            Router.METADATA,
            "partition",
            0)
        .retryAfter(Errors.RETRY_AFTER_MS);
  }

  /** Tells whether an idempotent call may be retried, which includes an unknown outcome. */
  public static boolean isForRepeatable(BrokerError error) {
    return isAtOther(error) || error.reason() == ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
  }

  /** Whether the object store has failed. That may last long, so a reader is told at once. */
  public static boolean isOfObjectStore(BrokerError error) {
    return error.reason() == ErrorReason.ERROR_REASON_OBJECT_STORE_UNAVAILABLE;
  }

  /** Whether a queue was full. Passing this error on slows the caller down. */
  public static boolean isOverload(BrokerError error) {
    return error.reason() == ErrorReason.ERROR_REASON_THROTTLED;
  }
}
