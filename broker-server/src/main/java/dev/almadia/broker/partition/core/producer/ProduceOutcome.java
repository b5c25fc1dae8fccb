// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.RetryClass;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides whether a unary Produce call fails, given the results of its parts. Any thread.
 *
 * <p>A call that fails although a part is stored has the reason OUTCOME_UNKNOWN. The failed part's
 * own reason would not do: clients conclude from it, from its gRPC code or from its HTTP status
 * that nothing was stored (G7). That reason goes into the metadata, and the retry class says
 * whether a resend can help.
 */
public final class ProduceOutcome {
  /** What the caller concludes from a successful call. */
  public enum Expectation {
    /** Some part is stored. The caller reads the results. */
    ANY_PART,
    /** No part needs a resend. The producer's next sequences would make that impossible. */
    NOTHING_TO_RESEND,
    /** All parts are stored. */
    ALL_PARTS,
    /** All parts are staged, and may be committed. */
    ALL_STAGED
  }

  private ProduceOutcome() {}

  /**
   * Returns the error of the call, or nothing if it succeeds.
   *
   * @param failures the errors of the parts that failed
   * @param isAnyStored whether another part was applied, staged or a duplicate
   */
  public static Optional<BrokerError> errorOf(
      Expectation expectation, List<BrokerError> failures, boolean isAnyStored) {
    if (failures.isEmpty()) {
      return Optional.empty();
    }
    Optional<BrokerError> inDoubt = first(failures, error -> !Failures.isNotApplied(error));
    BrokerError worst = inDoubt.orElse(failures.get(0));
    // A lasting failure comes first. Behind a temporary one, its caller would resend in vain.
    BrokerError cause = first(failures, error -> !isTemporary(error)).orElse(worst);
    if (!isAnyStored) {
      BrokerError error = expectation == Expectation.ALL_PARTS ? cause : worst;
      boolean hidesDoubt = inDoubt.isPresent() && Failures.isNotApplied(error);
      return Optional.of(hidesDoubt ? incomplete("may have been", error) : error);
    }
    return switch (expectation) {
      case ANY_PART -> Optional.empty();
      case NOTHING_TO_RESEND ->
          failures.stream().anyMatch(ProduceOutcome::isTemporary)
              ? Optional.of(incomplete("was", cause))
              : Optional.empty();
      case ALL_PARTS -> Optional.of(incomplete("was", cause));
      // The staged parts never appear, because their receipts are not sent.
      case ALL_STAGED -> Optional.of(worst);
    };
  }

  private static Optional<BrokerError> first(
      List<BrokerError> errors, Predicate<BrokerError> matches) {
    return errors.stream().filter(matches).findFirst();
  }

  /**
   * Whether a resend can succeed. After a redirect it cannot: the caller forbade forwarding, and
   * the other broker would refuse the parts that this one leads.
   */
  private static boolean isTemporary(BrokerError error) {
    RetryClass retry = Failures.retryClassOf(error);
    return retry == RetryClass.RETRY_CLASS_BACKOFF || retry == RetryClass.RETRY_CLASS_IF_IDEMPOTENT;
  }

  private static BrokerError incomplete(String verb, BrokerError cause) {
    Map<String, String> metadata = new HashMap<>(cause.metadata());
    metadata.put("part_reason", Failures.nameOf(cause));
    // The error of a forwarded part has brought its own values for these two.
    metadata.put(Failures.OUTCOME, "UNKNOWN");
    metadata.put(Failures.RETRY_CLASS, retryClassAfter(cause));
    return new BrokerError(
        ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
        "The batch " + verb + " applied in part; the rest failed: " + cause.message(),
        metadata,
        cause.retryAfterMs(),
        null);
  }

  /** Never BACKOFF or REDIRECT, which say that nothing was done. */
  private static String retryClassAfter(BrokerError cause) {
    return switch (Failures.retryClassOf(cause)) {
      case RETRY_CLASS_BACKOFF, RETRY_CLASS_IF_IDEMPOTENT -> "IF_IDEMPOTENT";
      case RETRY_CLASS_OPERATOR -> "OPERATOR";
      case RETRY_CLASS_REREAD -> "REREAD";
      case RETRY_CLASS_NO, RETRY_CLASS_REDIRECT, RETRY_CLASS_UNSPECIFIED, UNRECOGNIZED -> "NO";
    };
  }
}
