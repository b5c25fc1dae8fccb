// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ErrorsProto;
import dev.almadia.v1.ReasonInfo;
import dev.almadia.v1.RetryClass;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Looks up the name, retry class and outcome of an {@link ErrorReason}. Stateless and thread-safe.
 */
public final class Reasons {
  private static final String PREFIX = "ERROR_REASON_";
  private static final String RETRY_PREFIX = "RETRY_CLASS_";
  private static final String RETRY_CLASS = "retry_class";
  private static final String OUTCOME = "outcome";

  private Reasons() {}

  /** The wire name of a reason, such as {@code NO_LEADER}. */
  public static String name(ErrorReason reason) {
    return reason.name().substring(PREFIX.length());
  }

  /** The reason with this wire name; empty if this client does not know it. */
  public static Optional<ErrorReason> find(String name) {
    for (ErrorReason reason : ErrorReason.values()) {
      if (reason != ErrorReason.UNRECOGNIZED
          && reason != ErrorReason.ERROR_REASON_UNSPECIFIED
          && name(reason).equals(name)) {
        return Optional.of(reason);
      }
    }
    return Optional.empty();
  }

  /** The annotation of a reason: its gRPC code, retry class and write outcome. */
  public static ReasonInfo info(ErrorReason reason) {
    return reason.getValueDescriptor().getOptions().getExtension(ErrorsProto.reason);
  }

  /** The retry class of a reason; unspecified if this client does not know it. */
  private static RetryClass retryClass(String name) {
    return find(name).map(r -> info(r).getRetry()).orElse(RetryClass.RETRY_CLASS_UNSPECIFIED);
  }

  /**
   * The retry class from the error's metadata, or else from this client's table. A newer broker may
   * have new reasons, or classify old ones differently.
   */
  static RetryClass retryClass(String name, Map<String, String> metadata) {
    String told = metadata.get(RETRY_CLASS);
    for (RetryClass retry : RetryClass.values()) {
      if (retry != RetryClass.UNRECOGNIZED && retry.name().equals(RETRY_PREFIX + told)) {
        return retry;
      }
    }
    return retryClass(name);
  }

  /** Returns the metadata with the retry class that allows a retry after a backoff. */
  static Map<String, String> withBackoff(Map<String, String> metadata) {
    Map<String, String> changed = new HashMap<>(metadata);
    changed.put(RETRY_CLASS, "BACKOFF");
    return Map.copyOf(changed);
  }

  /** The write outcome from the error's metadata, or else from this client's table. */
  static Outcome outcome(String name, Map<String, String> metadata) {
    String told = metadata.get(OUTCOME);
    return told == null
        ? outcome(name)
        : told.equals(Outcome.NOT_APPLIED.name()) ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
  }

  /** The outcome of a write that failed with this reason; UNKNOWN for unknown reasons. */
  private static Outcome outcome(String name) {
    return find(name)
        .filter(r -> info(r).getOutcome().equals("NOT_APPLIED"))
        .map(r -> Outcome.NOT_APPLIED)
        .orElse(Outcome.UNKNOWN);
  }
}
