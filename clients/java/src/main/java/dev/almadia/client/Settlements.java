// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.Failure;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleResponse;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import dev.almadia.v1.WriteOutcome;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/** Builds settlements, and reads their results. Stateless and thread-safe. */
final class Settlements {
  private static final String OPERATION = "Settle";
  private static final Duration DELAY_MAX = Duration.ofDays(7);

  private Settlements() {}

  static Settlement accept(String lease) {
    return of(lease, SettleAction.SETTLE_ACTION_ACCEPT, "");
  }

  /** Whether the job never comes again after it. Such a settlement waits for the job's output. */
  static boolean isFinal(Settlement settlement) {
    return settlement.getAction() == SettleAction.SETTLE_ACTION_ACCEPT
        || settlement.getAction() == SettleAction.SETTLE_ACTION_REJECT;
  }

  static Settlement release(String lease, String reason) {
    return of(lease, SettleAction.SETTLE_ACTION_RELEASE, reason);
  }

  static Settlement delay(String lease, Duration delay) {
    if (delay.isNegative() || delay.compareTo(DELAY_MAX) > 0) {
      throw new IllegalArgumentException("delay: 0 to 7 days");
    }
    return release(lease, "").toBuilder().setDelayMs(delay.toMillis()).build();
  }

  static Settlement postpone(String lease, Duration delay) {
    return delay(lease, delay).toBuilder().setAction(SettleAction.SETTLE_ACTION_POSTPONE).build();
  }

  static Settlement reject(String lease, String reason) {
    return of(lease, SettleAction.SETTLE_ACTION_REJECT, reason);
  }

  static Settlement renew(String lease) {
    return of(lease, SettleAction.SETTLE_ACTION_RENEW, "");
  }

  static Settlement giveBack(String lease) {
    return of(lease, SettleAction.SETTLE_ACTION_RETURN, "");
  }

  private static Settlement of(String lease, SettleAction action, String reason) {
    return Settlement.newBuilder()
        .setLease(lease)
        .setAction(action)
        .setReason(FailureText.cut(reason, FailureText.CHARS_MAX))
        .build();
  }

  /** Throws the result's failure, if it has one. */
  static void check(SettleResult result) {
    if (result.hasFailure()) {
      throw failureOf(result);
    }
  }

  static boolean isTransient(SettleResult result) {
    return result.hasFailure() && failureOf(result).isTransient();
  }

  static AlmadiaException failureOf(SettleResult result) {
    boolean isRefused = result.getOutcome() == WriteOutcome.WRITE_OUTCOME_NOT_APPLIED;
    return AlmadiaException.ofPart(
        result.getFailure(), isRefused ? Outcome.NOT_APPLIED : Outcome.UNKNOWN, OPERATION, "");
  }

  /** The result of two tries. A refusal of the second leaves a doubt about the first. */
  static SettleResult combine(SettleResult first, SettleResult second) {
    return second.hasFailure() && first.getOutcome() == WriteOutcome.WRITE_OUTCOME_UNKNOWN
        ? second.toBuilder().setOutcome(first.getOutcome()).build()
        : second;
  }

  /** Exactly one result for each settlement. */
  static List<SettleResult> resultsOf(SettleResponse answer, int count) {
    if (answer.getResultsCount() == count) {
      return answer.getResultsList();
    }
    String message =
        "the response has " + answer.getResultsCount() + " results in place of " + count;
    return Collections.nCopies(
        count, resultOf(Status.INTERNAL.withDescription(message).asException()));
  }

  /** The result of a settlement whose call failed. */
  static SettleResult resultOf(Throwable error) {
    AlmadiaException failure =
        error instanceof AlmadiaException known
            ? known
            : AlmadiaException.ofWrite(error, true, OPERATION, "");
    return SettleResult.newBuilder()
        .setOutcome(
            failure.outcome() == Outcome.NOT_APPLIED
                ? WriteOutcome.WRITE_OUTCOME_NOT_APPLIED
                : WriteOutcome.WRITE_OUTCOME_UNKNOWN)
        .setFailure(
            Failure.newBuilder()
                .setCode(failure.code().value())
                .setReason(failure.reason())
                .setMessage(String.valueOf(failure.getMessage()))
                .putAllMetadata(failure.metadata()))
        .build();
  }
}
