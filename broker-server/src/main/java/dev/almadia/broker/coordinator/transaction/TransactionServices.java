// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.cluster.TransactionLister;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.DataServices;
import dev.almadia.broker.partition.core.transaction.StagedTable;
import dev.almadia.broker.partition.log.PartitionTransactions;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.DecisionServiceGrpc;
import dev.almadia.internal.v1.OpaqueProduceAtomicRequest;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.AbortTransactionResponse;
import dev.almadia.v1.ProduceAtomicResponse;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToDoubleFunction;

/** The part of a broker that is about transactions. Made once, before the broker starts. */
public final class TransactionServices {
  private final PartitionTransactions partitions;
  private final LocalParticipants participants;
  private final LocalDecider decider;
  private final DecisionCalls calls;
  private final TransactionHandler handler;
  private final AtomicProduceHandler atomic;
  private final TransactionQueries queries;
  private final TransactionAccess checked;
  private final NoteListing notes;
  private final ProducerAdministration producers;
  private final TransactionSweeper<TransactionHandle> stagedSweeper;
  private final TransactionSweeper<OpenKafkaTransaction> markerSweeper;

  /** Starts to drop abandoned records. */
  public TransactionServices(Leaders leaders, DataServices data, TransactionDecisions decisions) {
    BrokerContext broker = leaders.broker();
    DecidingCoordinators coordinators = decisions.coordinators;
    partitions = decisions.partitions;
    participants = decisions.participants;
    decider = decisions.decider;
    calls = decisions.calls();
    handler = new TransactionHandler(broker, calls, data.offsetLookup());
    atomic = new AtomicProduceHandler(broker, data.produceHandler(), handler);
    queries = new TransactionQueries(leaders, partitions, coordinators, calls);
    notes = new NoteListing(broker, calls);
    producers = new ProducerAdministration(broker, calls);
    checked = new TransactionAccess(broker, broker.access(), queries, handler);
    stagedSweeper = new TransactionSweeper<>(broker, calls, new StagedSweeper(broker, partitions));
    stagedSweeper.start();
    markerSweeper = new TransactionSweeper<>(broker, calls, new MarkerSweeper(participants));
    markerSweeper.start();
    Metric.TRANSACTION_UNDELIVERED.read(
        broker.meters(), coordinators, DecidingCoordinators::undeliveredCount);
    Metric.TRANSACTION_PENDING_TIME.read(
        broker.meters(), coordinators, DecidingCoordinators::pendingSeconds);
    Metric.TRANSACTION_OLDEST_STAGED.read(
        broker.meters(), stagedSweeper, TransactionSweeper::oldestSeconds);
    Metric.TRANSACTION_STAGED_ENTRIES.read(
        broker.meters(), broker, self -> sum(self, StagedTable.Summary::entries));
    Metric.TRANSACTION_STAGED_BYTES.read(
        broker.meters(), broker, self -> sum(self, StagedTable.Summary::bytes));
    Metric.TRANSACTION_OLDEST_KAFKA.read(broker.meters(), broker, this::oldestKafkaSeconds);
  }

  private double oldestKafkaSeconds(BrokerContext broker) {
    return LeaderReads.ledRaftGroups(broker).stream()
        .mapToDouble(partition -> partitions.oldestKafkaAgeMs(partition) / 1_000.0)
        .max()
        .orElse(0);
  }

  private double sum(BrokerContext broker, ToDoubleFunction<StagedTable.Summary> value) {
    return LeaderReads.ledRaftGroups(broker).stream()
        .map(partitions::summary)
        .mapToDouble(value)
        .sum();
  }

  /** Closes the sweepers' duties, after the broker's timers have ended. */
  public void close() {
    stagedSweeper.close();
    markerSweeper.close();
  }

  /** The way to deciding logs, for the sessions of consumer groups. */
  public DecisionCalls calls() {
    return calls;
  }

  /**
   * Begins a transaction of the broker itself. The timeout is cut to transaction-timeout-max-ms.
   */
  public CompletableFuture<TransactionHandle> begin(int timeoutMs, CallContext call) {
    return calls
        .begin(
            TransactionHandle.newBuilder()
                .setTimeoutMs(Math.min(timeoutMs, calls.timeoutMs(0).value()))
                .build(),
            call)
        .thenApply(DecideResponse::getHandle);
  }

  /** ProduceAtomic for the broker itself; no rights are checked. */
  public CompletableFuture<ProduceAtomicResponse> produceAtomic(
      OpaqueProduceAtomicRequest request, CallContext call) {
    return atomic.produce(request, call);
  }

  /** AbortTransaction for the broker itself. */
  public CompletableFuture<AbortTransactionResponse> abort(
      TransactionHandle handle, CallContext call) {
    return handler.abort(
        AbortTransactionRequest.newBuilder().setTransactionId(handle.getId()).build(), call);
  }

  public TransactionLister lister() {
    return queries::list;
  }

  public ServerServiceDefinition forClients() {
    return ServerServiceDefinition.builder(DataMethods.transactionService())
        .addMethod(
            TransactionServiceGrpc.getBeginTransactionMethod(), Answers.unary(handler::begin))
        .addMethod(
            TransactionServiceGrpc.getCommitTransactionMethod(), Answers.unary(handler::commit))
        .addMethod(
            TransactionServiceGrpc.getAbortTransactionMethod(), Answers.unary(checked::abort))
        .addMethod(DataMethods.PRODUCE_ATOMIC, Answers.unary(atomic::produce))
        .addMethod(TransactionServiceGrpc.getGetTransactionMethod(), Answers.unary(checked::get))
        .addMethod(TransactionServiceGrpc.getListTransactionsMethod(), Answers.unary(checked::list))
        .addMethod(TransactionServiceGrpc.getListProducerNotesMethod(), Answers.unary(notes::list))
        .addMethod(
            TransactionServiceGrpc.getListTransactionalProducersMethod(),
            Answers.unary(producers::list))
        .addMethod(
            TransactionServiceGrpc.getDeleteTransactionalProducersMethod(),
            Answers.unary(producers::delete))
        .build();
  }

  /** DecisionService, for the internal port only. */
  public ServerServiceDefinition forBrokers() {
    return ServerServiceDefinition.builder(DecisionServiceGrpc.getServiceDescriptor())
        .addMethod(
            DecisionServiceGrpc.getDecideMethod(),
            Answers.unary((request, call) -> decider.decide(request)))
        .addMethod(
            DecisionServiceGrpc.getDeliverMethod(),
            Answers.unary((request, call) -> participants.deliver(request)))
        .addMethod(
            DecisionServiceGrpc.getListUnfinishedMethod(),
            Answers.unary((request, call) -> queries.listHere(request)))
        .build();
  }
}
