// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.core.SafeText;
import dev.almadia.codec.text.Quantities;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.StagedRecords;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TransactionInfo;
import dev.almadia.v1.TransactionState;

/** Finds transactions that are stuck or have been open for long. */
final class TransactionRules {
  /** A healthy cluster holds nothing of a transaction this long after its deadline. */
  private static final long OVERDUE_MS = 30_000;

  /** Five times the default timeout. */
  private static final long OPEN_MS_MAX = 300_000;

  private final HealthFacts facts;
  private final long nowMs;
  private final FindingList found;

  TransactionRules(HealthFacts facts, long nowMs, FindingList found) {
    this.facts = facts;
    this.nowMs = nowMs;
    this.found = found;
  }

  /** Adds the warnings and returns the summary. */
  String check(ListTransactionsResponse listed) {
    for (TransactionInfo transaction : listed.getTransactionsList()) {
      if (transaction.getPendingCount() > 0) {
        checkPending(transaction);
      } else if (transaction.getStagedCount() > 0) {
        checkStaged(transaction);
      }
    }
    return (listed.getNextPageToken().isEmpty() ? "" : "more than ")
        + listed.getTransactionsCount()
        + " in progress"
        + (listed.getUnreachableBrokerIdsCount() == 0 ? "" : " on the brokers that answer");
  }

  /** Every commit is pending for a moment, so that alone is no finding. */
  private void checkPending(TransactionInfo transaction) {
    for (TopicPartition partition : transaction.getPendingList()) {
      String topic = partition.getTopic();
      int number = partition.getPartition();
      if (nowMs - transaction.getDeadlineMs() > OVERDUE_MS
          || facts.hasFinding("NO_LEADER", "topics/" + topic + "/partitions/" + number)) {
        warn(
            "TRANSACTION_PENDING",
            transaction,
            (transaction.getState() == TransactionState.TRANSACTION_STATE_ABORTED
                    ? "is aborted"
                    : "is committed")
                + " and waits for partition "
                + topic
                + "/"
                + number);
        return;
      }
    }
  }

  private void checkStaged(TransactionInfo transaction) {
    long overdueMs = nowMs - transaction.getDeadlineMs();
    long ageMs = nowMs - transaction.getBeginTimeMs();
    if (overdueMs > OVERDUE_MS) {
      warn(
          "TRANSACTION_OVERDUE",
          transaction,
          "passed its deadline "
              + Quantities.seconds(overdueMs / 1_000)
              + " ago and still "
              + holds(transaction));
    } else if (transaction.getState() == TransactionState.TRANSACTION_STATE_OPEN
        && ageMs > OPEN_MS_MAX) {
      warn(
          "TRANSACTION_LONG_RUNNING",
          transaction,
          "has been open for " + Quantities.seconds(ageMs / 1_000) + " and " + holds(transaction));
    }
  }

  private static String holds(TransactionInfo transaction) {
    long records = transaction.getStagedList().stream().mapToLong(StagedRecords::getRecords).sum();
    return (transaction.getKafka()
            ? "holds back the readers of "
            : "holds " + Quantities.count(records, "staged record") + " in ")
        + Quantities.count(transaction.getStagedCount(), "partition");
  }

  private void warn(String code, TransactionInfo transaction, String what) {
    String id = transaction.getTransactionId();
    found.add(
        code,
        "transactions/" + id,
        (transaction.getKafka() && !transaction.getProducerId().isEmpty()
                ? "the transaction of Kafka producer '"
                    + SafeText.of(transaction.getProducerId())
                    + "' "
                : "a transaction ")
            + what,
        "almadia transactions describe " + id);
  }
}
