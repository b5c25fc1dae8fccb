// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.partition.core.transaction.Outcomes;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.partition.log.PartitionTransactions;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.internal.v1.TransactionStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Partitions as the deciding logs of transactions that write nowhere else. */
record DecidingPartitions(BrokerContext broker, PartitionTransactions partitions)
    implements DecidingLog {
  @Override
  public <R> CompletableFuture<R> read(long log, Function<State, R> step) {
    return partitions.read(log, table -> step.apply(stateOf(table.outcomes())));
  }

  private static State stateOf(Outcomes outcomes) {
    return new State(
        outcomes,
        id ->
            TransactionStatus.newBuilder()
                .setState(outcomes.stateOf(TransactionId.of(id)))
                .build());
  }

  @Override
  public CompletableFuture<DecideResponse> begin(long log, TransactionHandle like) {
    return read(
        log, state -> withHandle(log, like, DecidingLog.nowMs(broker, state.outcomes())).build());
  }

  @Override
  public CompletableFuture<DecideResponse> commit(long log, TransactionCommit commit, long waitMs) {
    return partitions
        .commit(log, commit)
        .thenApply(verdict ->
            verdict.isRefused()
                ? DecidingLog.refusal(verdict.error())
                : withHandle(log, commit.getHandle(), verdict.value().timeMs())
                    .addAllReleased(verdict.value().released())
                    .build());
  }

  private DecideResponse.Builder withHandle(long log, TransactionHandle like, long nowMs) {
    return DecideResponse.newBuilder().setHandle(DecidingLog.newHandle(broker, log, like, nowMs));
  }

  @Override
  public CompletableFuture<?> close(long log, List<String> abortIds) {
    return partitions.close(log, abortIds);
  }
}
