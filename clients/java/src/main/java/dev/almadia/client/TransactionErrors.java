// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Failure;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Builds the errors of transactions that originate in the client. Stateless and thread-safe. */
final class TransactionErrors {
  private static final String OPERATION = "Transaction";

  private TransactionErrors() {}

  /** Restores the thread's interrupt flag, and returns the error. */
  static AlmadiaException interrupted(Outcome outcome) {
    Thread.currentThread().interrupt();
    return AlmadiaException.local(Status.Code.CANCELLED, "interrupted", outcome, OPERATION, "");
  }

  static AlmadiaException clientClosed() {
    return notApplied(Status.Code.CANCELLED, "the client is closed");
  }

  static AlmadiaException aborted() {
    return notApplied(Status.Code.ABORTED, "the transaction was aborted");
  }

  static AlmadiaException tooManyBatches(int limit) {
    Failure failure =
        Failure.newBuilder()
            .setCode(Status.Code.RESOURCE_EXHAUSTED.value())
            .setReason(Reasons.name(ErrorReason.ERROR_REASON_TRANSACTION_LIMIT))
            .setMessage(
                "a transaction may have "
                    + limit
                    + " batches. Commit more often, or send larger batches")
            .putMetadata("resource", "receipts")
            .putMetadata("limit", String.valueOf(limit))
            .build();
    return AlmadiaException.ofPart(failure, Outcome.NOT_APPLIED, OPERATION, "");
  }

  /** Waits for a future, and throws its {@link AlmadiaException} with the caller's stack trace. */
  static <T> T await(CompletableFuture<T> future) {
    try {
      return future.get();
    } catch (InterruptedException e) {
      throw interrupted(Outcome.UNKNOWN);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof AlmadiaException failure) {
        throw failure.withOutcome(failure.outcome());
      }
      throw new IllegalStateException("a transaction failed unexpectedly", e);
    }
  }

  private static AlmadiaException notApplied(Status.Code code, String message) {
    return AlmadiaException.local(code, message, Outcome.NOT_APPLIED, OPERATION, "");
  }
}
