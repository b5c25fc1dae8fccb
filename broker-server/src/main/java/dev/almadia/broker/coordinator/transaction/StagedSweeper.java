// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.transaction.StagedTable;
import dev.almadia.broker.partition.core.transaction.StagedTransaction;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.partition.log.PartitionTransactions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReplicaSweep;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.Inquiry;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.internal.v1.TransactionStatus;
import dev.almadia.v1.TransactionState;
import io.grpc.Context;
import io.micrometer.core.instrument.Counter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Drops what the partitions led here have staged for transactions that are over. It asks each
 * transaction's deciding log, and drops only on that log's word: a partition that went by its own
 * clock could drop its half of a committed transaction.
 *
 * <p>Each partition has one sweep at a time, so a log without a leader delays no other partition.
 */
final class StagedSweeper {
  private static final long TURN_MS = 1_000;

  /** A transaction that is staged for so much longer than its timeout has a wrong deadline. */
  private static final long OVERDUE_MS = 15_000;

  /** Transactions in one question; the answer may name 1,000 partitions for each. */
  private static final int ASKED_MAX = 1_000;

  private final BrokerContext broker;
  private final PartitionTransactions partitions;
  private final DecisionCalls calls;
  private final ReplicaSweep replicas;

  /** The partitions that had staged entries in the last turn. */
  private Set<Long> staging = Set.of();

  private final Counter expired;
  private final Set<Long> sweeping = ConcurrentHashMap.newKeySet();

  /** For each partition: when a sweep first saw each transaction, in monotonic nanoseconds. */
  private final Map<Long, Map<String, Long>> seen = new ConcurrentHashMap<>();

  StagedSweeper(BrokerContext broker, PartitionTransactions partitions, DecisionCalls calls) {
    this.broker = broker;
    this.partitions = partitions;
    this.calls = calls;
    this.replicas = new ReplicaSweep(broker.raft());
    this.expired = Metric.TRANSACTION_EXPIRED.counter(broker.meters());
  }

  /** Takes turns until the broker's timers end. */
  void start() {
    Async.schedule(broker, this::turn, TURN_MS);
  }

  /** For how long the oldest transaction has been staged in a partition led here. */
  double oldestSeconds() {
    long nowNanos = broker.nanoTime();
    return (double)
        seen.values().stream()
            .flatMap(since -> since.values().stream())
            .mapToLong(nanos -> TimeUnit.NANOSECONDS.toSeconds(nowNanos - nanos))
            .max()
            .orElse(0);
  }

  private void turn() {
    start();
    List<Long> led = replicas.nextLed(staging);
    staging = new HashSet<>();
    for (long partition : led) {
      StagedTable.Summary summary = partitions.summary(partition);
      if (summary.entries() > 0) {
        staging.add(partition);
        maybeRun(partition, () -> sweep(partition));
      } else if (summary.outcomesObsoleteMs() < broker.wallMillis()) {
        maybeRun(partition, () -> partitions.close(partition, List.of()));
      }
    }
    seen.keySet().retainAll(staging);
  }

  /** The next turn repeats what fails. */
  private void maybeRun(long partition, Supplier<CompletableFuture<?>> work) {
    if (sweeping.add(partition)) {
      Async.whenDone(work.get(), (done, thrown) -> sweeping.remove(partition));
    }
  }

  private CompletableFuture<?> sweep(long partition) {
    return partitions
        .read(
            partition,
            table -> table.transactions().stream().map(StagedTransaction::handle).toList())
        .thenCompose(staged -> ask(partition, staged));
  }

  /** Most transactions end within a turn, so only those are asked about that were seen before. */
  private CompletableFuture<?> ask(long partition, List<TransactionHandle> staged) {
    long nowNanos = broker.nanoTime();
    Map<String, Long> before = seen.getOrDefault(partition, Map.of());
    Map<String, Long> since = new HashMap<>();
    Map<Long, List<TransactionHandle>> byLog = new TreeMap<>();
    for (TransactionHandle handle : staged) {
      since.put(handle.getId(), before.getOrDefault(handle.getId(), nowNanos));
      if (before.containsKey(handle.getId())) {
        byLog
            .computeIfAbsent(TransactionId.of(handle.getId()).log(), unused -> new ArrayList<>())
            .add(handle);
      }
    }
    seen.put(partition, since);
    List<CompletableFuture<Decision.Ok>> drops = new ArrayList<>();
    byLog.forEach(
        (log, handles) ->
            Lists.partition(handles, ASKED_MAX)
                .forEach(
                    some ->
                        drops.add(dropIfOver(partition, log, inquiryOf(some, since, nowNanos)))));
    return Async.all(drops);
  }

  private static Inquiry inquiryOf(
      List<TransactionHandle> handles, Map<String, Long> since, long nowNanos) {
    Inquiry.Builder inquiry = Inquiry.newBuilder();
    for (TransactionHandle handle : handles) {
      inquiry.addIds(handle.getId());
      long ageMs =
          TimeUnit.NANOSECONDS.toMillis(nowNanos - since.getOrDefault(handle.getId(), nowNanos));
      if (ageMs > handle.getTimeoutMs() + OVERDUE_MS) {
        inquiry.addOverdueIds(handle.getId());
      }
    }
    return inquiry.build();
  }

  private CompletableFuture<Decision.Ok> dropIfOver(long partition, long log, Inquiry inquiry) {
    return calls
        .decide(
            DecideRequest.newBuilder().setLog(log).setInquiry(inquiry).build(),
            CallContext.detached(Caller.SYSTEM, Context.ROOT))
        .thenCompose(
            answer -> {
              List<String> over = new ArrayList<>();
              for (int i = 0; i < answer.getStatusesCount(); i++) {
                TransactionStatus status = answer.getStatuses(i);
                if (mayDrop(status, partition)) {
                  over.add(inquiry.getIds(i));
                }
                if (status.getState() == TransactionState.TRANSACTION_STATE_EXPIRED) {
                  expired.increment();
                }
              }
              return over.isEmpty()
                  ? CompletableFuture.completedFuture(Decision.Ok.OK)
                  : partitions.drop(partition, over);
            });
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
