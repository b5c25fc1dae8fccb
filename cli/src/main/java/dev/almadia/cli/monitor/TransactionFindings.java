// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import dev.almadia.cli.text.Units;
import dev.almadia.cli.transactions.TransactionView;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Severity;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TransactionInfo;
import dev.almadia.v1.TransactionState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The doctor's findings about transactions. Pure. */
final class TransactionFindings {
  /** A healthy cluster holds nothing of a transaction this long after its deadline. */
  private static final long OVERDUE_MS = 30_000;

  /** Five times the default timeout. */
  private static final long OPEN_MS_MAX = 300_000;

  private final long nowMs;
  private final Set<String> leaderless;

  /**
   * Judges transactions at one moment.
   *
   * @param nowMs the brokers' time
   * @param health the cluster's findings, which name the partitions without a leader
   */
  TransactionFindings(long nowMs, List<Finding> health) {
    this.nowMs = nowMs;
    this.leaderless =
        health.stream()
            .filter(finding -> finding.getCode().equals("NO_LEADER"))
            .map(Finding::getResource)
            .collect(Collectors.toSet());
  }

  /** Returns what is wrong with a listed transaction, if anything. */
  Optional<Finding> of(TransactionInfo transaction) {
    long overdueMs = nowMs - transaction.getDeadlineMs();
    long ageMs = nowMs - transaction.getBeginTimeMs();
    if (transaction.getPendingCount() > 0) {
      // Every commit is pending for a moment, so that alone is no finding.
      return transaction.getPendingList().stream()
          .filter(partition -> overdueMs > OVERDUE_MS || isLeaderless(partition))
          .findFirst()
          .flatMap(
              partition ->
                  warning(
                      "TRANSACTION_PENDING",
                      transaction,
                      "is committed and waits for partition " + TransactionView.name(partition)));
    }
    if (transaction.getStagedCount() == 0) {
      return Optional.empty();
    }
    String holds = "holds " + TransactionView.staged(transaction);
    if (overdueMs > OVERDUE_MS) {
      return warning(
          "TRANSACTION_OVERDUE",
          transaction,
          "passed its deadline " + Units.seconds(overdueMs / 1_000) + " ago and still " + holds);
    }
    if (transaction.getState() == TransactionState.TRANSACTION_STATE_OPEN && ageMs > OPEN_MS_MAX) {
      return warning(
          "TRANSACTION_LONG_RUNNING",
          transaction,
          "has been open for " + Units.seconds(ageMs / 1_000) + " and " + holds);
    }
    return Optional.empty();
  }

  private boolean isLeaderless(TopicPartition partition) {
    return leaderless.contains(
        "topics/" + partition.getTopic() + "/partitions/" + partition.getPartition());
  }

  private static Optional<Finding> warning(String code, TransactionInfo transaction, String what) {
    String id = transaction.getTransactionId();
    return Optional.of(
        Finding.newBuilder()
            .setSeverity(Severity.SEVERITY_WARNING)
            .setCode(code)
            .setResource("transactions/" + id)
            .setMessage("a transaction " + what)
            .setHint("almadia transactions describe " + id)
            .build());
  }
}
