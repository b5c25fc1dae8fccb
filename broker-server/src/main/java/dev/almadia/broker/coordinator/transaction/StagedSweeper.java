// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.transaction.StagedTransaction;
import dev.almadia.broker.partition.log.PartitionTransactions;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.internal.v1.TransactionStatus;
import dev.almadia.v1.TransactionState;
import io.micrometer.core.instrument.Counter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Drops what the partitions led here have staged for transactions that are over. It drops only on
 * the word of the transaction's deciding log: a partition that went by its own clock could drop its
 * half of a committed transaction.
 */
final class StagedSweeper implements TransactionSweeper.Kind<TransactionHandle> {
  private static final long TURN_MS = 1_000;

  /** A transaction that is staged for so much longer than its timeout has a wrong deadline. */
  private static final long OVERDUE_MS = 15_000;

  /** Transactions in one question; the answer may name 1,000 partitions for each. */
  private static final int ASKED_MAX = 1_000;

  private final BrokerContext broker;
  private final PartitionTransactions partitions;
  private final Counter expired;

  StagedSweeper(BrokerContext broker, PartitionTransactions partitions) {
    this.broker = broker;
    this.partitions = partitions;
    this.expired = Metric.TRANSACTION_EXPIRED.counter(broker.meters());
  }

  @Override
  public long intervalMs() {
    return TURN_MS;
  }

  @Override
  public int askedMax() {
    return ASKED_MAX;
  }

  @Override
  public boolean hasOpen(long partition) {
    return partitions.summary(partition).entries() > 0;
  }

  @Override
  public CompletableFuture<List<TransactionHandle>> readOpen(long partition) {
    return partitions.read(
        partition, table -> table.transactions().stream().map(StagedTransaction::handle).toList());
  }

  @Override
  public String idOf(TransactionHandle handle) {
    return handle.getId();
  }

  @Override
  public boolean isOverdue(TransactionHandle handle, long ageMs) {
    return ageMs > handle.getTimeoutMs() + OVERDUE_MS;
  }

  /** Moves the partition's time, so that it forgets old outcomes. */
  @Override
  public @Nullable CompletableFuture<?> cleanUp(long partition) {
    return partitions.summary(partition).outcomesObsoleteMs() < broker.wallMillis()
        ? partitions.close(partition, List.of())
        : null;
  }

  @Override
  public CompletableFuture<?> endIfOver(
      long partition, List<TransactionHandle> asked, List<TransactionStatus> statuses) {
    List<String> over = new ArrayList<>();
    for (int i = 0; i < statuses.size(); i++) {
      TransactionStatus status = statuses.get(i);
      if (mayDrop(status, partition)) {
        over.add(asked.get(i).getId());
      }
      if (status.getState() == TransactionState.TRANSACTION_STATE_EXPIRED) {
        expired.increment();
      }
    }
    return over.isEmpty()
        ? CompletableFuture.completedFuture(Decision.Ok.OK)
        : partitions.drop(partition, over);
  }

  private static boolean mayDrop(TransactionStatus status, long partition) {
    return switch (status.getState()) {
      case TRANSACTION_STATE_OPEN, TRANSACTION_STATE_UNSPECIFIED, UNRECOGNIZED -> false;
      case TRANSACTION_STATE_COMMITTED -> !status.getPendingList().contains(partition);
      case TRANSACTION_STATE_RELEASED,
          TRANSACTION_STATE_ABORTED,
          TRANSACTION_STATE_EXPIRED,
          TRANSACTION_STATE_FORGOTTEN ->
          true;
    };
  }
}
