// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.transactions;

import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.PartitionName;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.StagedRecords;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TransactionInfo;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Formats transactions for people. */
public final class TransactionView {
  private TransactionView() {}

  static Table list(List<TransactionInfo> transactions) {
    Table table =
        new Table("TRANSACTION", "STATE", "OWNER", "PARTITIONS", "RECORDS", "SIZE", "DEADLINE");
    for (TransactionInfo one : transactions) {
      table.row(
          one.getTransactionId(),
          state(one),
          owner(one),
          partitions(one).size(),
          Units.count(records(one)),
          Units.bytes(one.getStagedList().stream().mapToLong(StagedRecords::getBytes).sum()),
          time(one.getDeadlineMs()));
    }
    return table.withOptional("PARTITIONS", "SIZE", "RECORDS", "OWNER");
  }

  /** The fields of a transaction, then one row for each of its partitions. */
  static String describe(TransactionInfo transaction, int columnsMax) {
    Table fields =
        new Table("FIELD", "VALUE")
            .row("transaction", transaction.getTransactionId())
            .row("state", state(transaction))
            .row("owner", owner(transaction));
    if (!transaction.getProducerId().isEmpty()) {
      fields.row("epoch", transaction.getProducerEpoch());
    }
    fields
        .row("begun", time(transaction.getBeginTimeMs()))
        .row("deadline", time(transaction.getDeadlineMs()));
    Map<TopicPartition, StagedRecords> staged = new HashMap<>();
    transaction.getStagedList().forEach(one -> staged.put(one.getSource(), one));
    Set<TopicPartition> partitions = partitions(transaction);
    Table table =
        transaction.getKafka()
            ? new Table("PARTITION", "RECORDS", "SIZE", "MARKER")
            : new Table("PARTITION", "STAGED", "SIZE", "RELEASE");
    for (TopicPartition partition : partitions) {
      StagedRecords one = staged.get(partition);
      table.row(
          name(partition),
          one == null ? "-" : Units.count(one.getRecords()),
          one == null ? "-" : Units.bytes(one.getBytes()),
          transaction.getPendingList().contains(partition) ? "pending" : "-");
    }
    return fields.render(columnsMax)
        + (partitions.isEmpty() ? "" : "\n" + table.withOptional("SIZE").render(columnsMax));
  }

  /**
   * A paragraph with the transactions that a partition has staged, the oldest first; or nothing.
   */
  public static String stagedIn(
      TopicPartition partition, List<TransactionInfo> transactions, int columnsMax) {
    List<TransactionInfo> holders =
        transactions.stream()
            .filter(one ->
                one.getStagedList().stream()
                    .map(StagedRecords::getSource)
                    .anyMatch(partition::equals))
            .sorted(Comparator.comparingLong(TransactionInfo::getBeginTimeMs))
            .toList();
    if (holders.isEmpty()) {
      return "";
    }
    Table table = new Table("TRANSACTION", "STATE", "OWNER", "SINCE", "DEADLINE");
    for (TransactionInfo one : holders) {
      table.row(
          one.getTransactionId(),
          state(one),
          owner(one),
          time(one.getBeginTimeMs()),
          time(one.getDeadlineMs()));
    }
    return "\nThese transactions keep the log on disk from their first staged record on:\n"
        + table.withOptional("OWNER", "STATE").render(columnsMax);
  }

  /** Such as {@code 3 staged records in 2 partitions}. */
  public static String staged(TransactionInfo transaction) {
    String noun = transaction.getKafka() ? "record" : "staged record";
    return transaction.getStagedCount() == 0
        ? "no " + noun + "s"
        : Units.count(records(transaction), noun)
            + " in "
            + Units.count(transaction.getStagedCount(), "partition");
  }

  /** Such as {@code orders/3}. */
  public static String name(TopicPartition partition) {
    return new PartitionName(partition.getTopic(), partition.getPartition()).toString();
  }

  static String state(TransactionInfo transaction) {
    return switch (transaction.getState()) {
      case TRANSACTION_STATE_OPEN -> "open";
      case TRANSACTION_STATE_COMMITTED -> "committed";
      case TRANSACTION_STATE_RELEASED -> "released";
      case TRANSACTION_STATE_ABORTED -> "aborted";
      case TRANSACTION_STATE_EXPIRED -> "expired";
      case TRANSACTION_STATE_FORGOTTEN -> "forgotten";
      case TRANSACTION_STATE_UNSPECIFIED, UNRECOGNIZED -> "unknown";
    };
  }

  private static String owner(TransactionInfo transaction) {
    if (!transaction.getGroup().isEmpty()) {
      return "group " + transaction.getGroup();
    }
    return transaction.getProducerId().isEmpty()
        ? "-"
        : (transaction.getKafka() ? "Kafka producer " : "producer ")
            + Errors.oneLine(transaction.getProducerId());
  }

  /** A pending partition without a leader cannot report what it has staged. */
  private static Set<TopicPartition> partitions(TransactionInfo transaction) {
    Set<TopicPartition> partitions = new LinkedHashSet<>(transaction.getPendingList());
    transaction.getStagedList().forEach(one -> partitions.add(one.getSource()));
    return partitions;
  }

  private static long records(TransactionInfo transaction) {
    return transaction.getStagedList().stream().mapToLong(StagedRecords::getRecords).sum();
  }

  /** Without milliseconds, an id and two times fit into 80 columns. */
  private static String time(long epochMs) {
    return Units.instant(epochMs - epochMs % 1_000);
  }
}
