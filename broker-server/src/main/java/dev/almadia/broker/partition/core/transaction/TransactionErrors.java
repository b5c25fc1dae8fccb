// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.codec.text.Quantities;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.ErrorReason;

/** The errors about transactions. Each says what happened and what to do next. */
public final class TransactionErrors {
  private static final String ID = "transaction_id";

  private TransactionErrors() {}

  static BrokerError expired(TransactionId id) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TRANSACTION_EXPIRED,
        "Transaction "
            + id
            + " passed its deadline, and nothing of it counts. Do the work again in a new"
            + " transaction, with a longer timeout if it needs more time",
        ID,
        id,
        "deadline_ms",
        id.deadlineMs());
  }

  /** The transaction is committed, and the call asks for something else. */
  public static BrokerError committed(TransactionId id) {
    return over(
        id,
        "committed",
        "that commit stands. Only the same commit can be repeated; begin a new transaction");
  }

  /** Whether an error is {@link #committed}. */
  public static boolean isCommitted(BrokerError error) {
    return error.reason() == ErrorReason.ERROR_REASON_TRANSACTION_OVER
        && "committed".equals(error.metadata().get("state"));
  }

  static BrokerError aborted(TransactionId id) {
    return over(id, "aborted", "nothing of it counts. Do the work again in a new transaction");
  }

  private static BrokerError over(TransactionId id, String state, String advice) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TRANSACTION_OVER,
        "Transaction " + id + " is already " + state + ", and " + advice,
        ID,
        id,
        "state",
        state);
  }

  /** The deciding log no longer knows the outcome. */
  public static BrokerError forgotten(TransactionId id) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
        "Transaction "
            + id
            + " ended too long ago, and its outcome is no longer kept. Look at the group's"
            + " offsets, the producer's commit metadata (note) or the records",
        ID,
        id,
        "state",
        "forgotten");
  }

  /** An answer of the deciding log was lost. */
  public static BrokerError unanswered(String id, BrokerError cause) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
        "The outcome of transaction "
            + id
            + " is not known yet. Repeat the request with the same handle, or abort the transaction by"
            + " its id. Cause: "
            + cause.message(),
        ID,
        id);
  }

  /** The producer's epoch is another one. */
  public static BrokerError fenced(TransactionHandle handle, long currentEpoch) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TRANSACTION_FENCED,
        ("Producer '" + SafeText.of(handle.getProducerId()) + "' has epoch " + currentEpoch)
            + (", not " + handle.getProducerEpoch())
            + ", so this instance cannot commit. Stop it, or take the producer over with epoch 0",
        "producer_id",
        handle.getProducerId(),
        "your_epoch",
        handle.getProducerEpoch(),
        "current_epoch",
        currentEpoch);
  }

  /** One transaction has more than it may have. */
  public static BrokerError tooLarge(String resource, long actual, long limit) {
    return limit(
        "The transaction has " + actual + " " + resource,
        resource,
        limit,
        "Split the work into smaller transactions");
  }

  /** A log holds as much as it may. */
  public static BrokerError full(String resource, long limit, String advice) {
    return limit("There are too many " + resource, resource, limit, advice);
  }

  private static BrokerError limit(String what, String resource, long limit, String advice) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TRANSACTION_LIMIT,
        what + "; the limit is " + limit + ". " + advice,
        "resource",
        resource,
        "limit",
        limit);
  }

  static BrokerError countMismatch(long expected, long actual) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_COUNT_MISMATCH,
        ("The receipts cover "
                + Quantities.count(actual, "record")
                + ", but record_count is "
                + expected)
            + ". Commit again with one receipt for each result of each write",
        "expected",
        expected,
        "actual",
        actual);
  }

  /** A topic of the transaction was deleted. */
  public static BrokerError topicDeleted(String id) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND,
        "A topic that transaction "
            + id
            + " wrote to was deleted. Do the work again in a new transaction",
        ID,
        id);
  }

  /** The one partition of a transaction was deleted, and the outcome with it. */
  public static BrokerError logDeleted() {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND,
        "The transaction's only partition was deleted, with all its records");
  }

  /** A handle or a receipt names a Raft group that this broker has not heard of. */
  public static BrokerError unknownLog() {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_NO_LEADER,
            "This broker does not know the transaction's partitions yet. Try again, and check that"
                + " the transaction is one of this cluster")
        .retryAfter(Errors.RETRY_AFTER_MS);
  }

  /** A final refusal of a Kafka producer's batch, with the name of Kafka's error code. */
  public static BrokerError kafka(String code, String message) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TRANSACTION_FENCED, message, KafkaChecks.FAULT, code);
  }

  /** A refusal after which a Kafka producer sends its batch again. */
  public static BrokerError kafkaRetriable(String message) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_THROTTLED, message, KafkaChecks.FAULT, "NOT_ENOUGH_REPLICAS");
  }

  static BrokerError afterUncommitted(TransactionId id) {
    return over(
        id, "aborted", "the cause is that the one named in 'after' is not known to be committed");
  }

  static BrokerError early(String afterId) {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_THROTTLED,
            "Transaction " + afterId + " is still open. Commit it, then send this commit again",
            "resource",
            "after",
            "limit",
            0)
        .retryAfter(Errors.RETRY_AFTER_MS);
  }
}
