// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.partition.produce.KafkaConfirmations;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.KafkaTransactionResponse;
import dev.almadia.internal.v1.KafkaTransactionSender;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.TransactionalIdRecord;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.TransactionState;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Calls the coordinators of transactional ids, for Kafka clients and for participants. It checks no
 * rights. Any thread; nothing blocks.
 */
public final class KafkaTransactionCalls implements KafkaConfirmations {
  /** How long an answer waits for markers. */
  private static final int WAIT_MS = 5_000;

  private final BrokerContext broker;
  private final DecisionCalls calls;

  KafkaTransactionCalls(BrokerContext broker, DecisionCalls calls) {
    this.broker = broker;
    this.calls = calls;
  }

  /**
   * The Raft group of the coordinator of a transactional id or a group. Creates the coordinators on
   * first use.
   */
  public CompletableFuture<Long> coordinatorOf(String name) {
    return calls.coordinatorOf(name);
  }

  /** Sends a request. Only a proxy's call is forwarded. A failure leaves its outcome unknown. */
  public CompletableFuture<KafkaTransactionResponse> send(
      KafkaTransactionRequest request, CallContext call) {
    return coordinatorOf(request.getName()).thenCompose(log -> send(log, request, call));
  }

  private CompletableFuture<KafkaTransactionResponse> send(
      long log, KafkaTransactionRequest request, CallContext call) {
    return calls
        .decide(
            DecideRequest.newBuilder().setLog(log).setKafka(request).setWaitMs(WAIT_MS).build(),
            call)
        .thenApply(DecideResponse::getKafka);
  }

  /** All ids for a proxy; otherwise those of the coordinators that no other broker leads. */
  public CompletableFuture<List<TransactionalIdRecord>> list(CallContext call) {
    TopicImage topic = broker.image().topic(TopicNames.GROUPS);
    List<CompletableFuture<Decision<KafkaTransactionResponse>>> answers = new ArrayList<>();
    if (topic != null) {
      topic
          .partitions()
          .forEach(one ->
              answers.add(
                  Async.decided(
                      send(
                          one.raftGroupId(),
                          KafkaTransactionRequest.newBuilder().setList(true).build(),
                          call))));
    }
    return Async.all(answers)
        .thenApply(all ->
            all.stream()
                .filter(one ->
                    !one.isRefused() || one.error().reason() != ErrorReason.ERROR_REASON_NOT_LEADER)
                .flatMap(one -> one.value().getListedList().stream())
                .toList());
  }

  /** Aborts a transaction at its coordinator, and returns its state. */
  public CompletableFuture<TransactionState> abort(String id, CallContext call) {
    return calls
        .decide(
            DecideRequest.newBuilder().setLog(TransactionId.of(id).log()).setAbort(id).build(),
            CallContext.detached(call.caller(), call.context().fork()))
        .thenApply(answer -> answer.getStatuses(0).getState());
  }

  @Override
  public CompletableFuture<KafkaTransactionSender> confirm(
      KafkaTransactionSender sender, long participant, long askedIndex) {
    KafkaTransactionRequest.Builder request =
        KafkaTransactionRequest.newBuilder()
            .setName(sender.getName())
            .setProducerId(sender.getProducerId())
            .setEpoch(sender.getEpoch());
    if (sender.getAdds()) {
      request.getAddBuilder().addGroupIds(participant);
    } else {
      request.setCheck(participant);
    }
    return Async.decided(send(request.build(), detached()))
        .thenApply(answer -> {
          GroupCode code =
              answer.isRefused()
                  ? GroupCode.NOT_COORDINATOR
                  : GroupCode.of(answer.value().getError());
          if (code != GroupCode.NONE) {
            throw new BrokerException(errorOf(code));
          }
          TransactionalIdRecord id = answer.value().getId();
          return sender.toBuilder()
              .setAskedIndex(askedIndex)
              .setConfirmed(
                  OpenKafkaTransaction.newBuilder()
                      .setId(id.getTransactionId())
                      .setName(id.getName())
                      .setProducerId(id.getProducerId())
                      .setEpoch(id.getEpoch())
                      .setTimeoutMs(id.getTimeoutMs()))
              .build();
        });
  }

  private static BrokerError errorOf(GroupCode code) {
    return switch (code) {
      case NOT_COORDINATOR ->
          TransactionErrors.kafkaRetriable("The transaction's coordinator does not answer");
      case CONCURRENT_TRANSACTIONS ->
          TransactionErrors.kafkaRetriable(
              "The transaction's coordinator waits for markers of earlier transactions");
      case PRODUCER_FENCED ->
          TransactionErrors.kafka(
              GroupCode.INVALID_PRODUCER_EPOCH.name(),
              "The transaction is over, or the producer has a newer instance");
      case TRANSACTION_ABORTABLE ->
          TransactionErrors.kafka(
              code.name(), "The partition was not added to an open transaction");
      case POLICY_VIOLATION ->
          TransactionErrors.kafka(
              code.name(),
              "A transaction may have " + FrozenLimits.PARTICIPANTS_MAX + " partitions");
      default ->
          TransactionErrors.kafka(
              code.name(), "The transactional id does not have this producer id");
    };
  }

  private static CallContext detached() {
    return CallContext.detached(Caller.SYSTEM, Context.ROOT);
  }
}
