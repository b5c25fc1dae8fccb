// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.Inquiry;
import dev.almadia.v1.TransactionState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Answers Decide for the deciding logs that this broker leads. Any thread; nothing blocks. */
final class LocalDecider {
  private final BrokerContext broker;
  private final DecidingCoordinators coordinators;
  private final DecidingPartitions partitions;
  private final CommitOrder order;
  private final KafkaDecider kafka;

  LocalDecider(
      BrokerContext broker, DecidingCoordinators coordinators, DecidingPartitions partitions) {
    this.broker = broker;
    this.coordinators = coordinators;
    this.partitions = partitions;
    this.order = new CommitOrder(broker);
    this.kafka = new KafkaDecider(broker, coordinators);
  }

  CompletableFuture<DecideResponse> decide(DecideRequest request) {
    long log = request.getLog();
    DecidingLog logs =
        MetadataImage.isCoordinator(log)
            ? coordinators.actingFor(request.getPrincipal())
            : partitions;
    return switch (request.getQuestionCase()) {
      case BEGIN -> logs.begin(log, request.getBegin());
      case COMMIT ->
          order.inTurn(
              request.getCommit(),
              () ->
                  logs.commit(log, request.getCommit(), request.getWaitMs())
                      .thenApply(LocalDecider::unlessEarly));
      case AWAIT -> coordinators.await(log, request.getAwait(), request.getWaitMs());
      case NOTES -> coordinators.notes(log, request.getWaitMs());
      case PRODUCERS -> coordinators.producers(log);
      case DELETE_PRODUCERS ->
          coordinators.deleteProducers(log, request.getDeleteProducers().getProducersList());
      case ABORT -> inquire(logs, log, abortOf(request.getAbort()));
      case INQUIRY -> inquire(logs, log, request.getInquiry());
      case KAFKA ->
          kafka
              .decide(log, request.getKafka(), request.getPrincipal(), request.getWaitMs())
              .thenApply(response -> DecideResponse.newBuilder().setKafka(response).build());
      case QUESTION_NOT_SET ->
          Async.refused(Errors.invalid("question", "", "must be one that this version knows"));
    };
  }

  /**
   * A commit that has overtaken the one before it fails, so that the calling broker tries again.
   */
  private static DecideResponse unlessEarly(DecideResponse answer) {
    if (answer.hasFailure() && Retryable.isOverload(Failures.errorOf(answer.getFailure()))) {
      throw new BrokerException(
          Failures.errorOf(answer.getFailure()).retryAfter(Errors.RETRY_AFTER_MS));
    }
    return answer;
  }

  /** Clocks say when a close is tried; only applied entries say what is closed. */
  private CompletableFuture<DecideResponse> inquire(DecidingLog logs, long log, Inquiry inquiry) {
    List<String> ids = inquiry.getIdsList();
    record Seen(boolean isCloseDue, DecideResponse answer) {}
    return logs.read(log, state -> new Seen(isCloseDue(state, inquiry), tell(state, ids)))
        .thenCompose(seen ->
            seen.isCloseDue()
                ? closeAndTell(logs, log, inquiry.getOverdueIdsList(), ids)
                : CompletableFuture.completedFuture(seen.answer()));
  }

  /** An abort appends nothing if the transaction is over. Anybody can name such a one. */
  private static Inquiry abortOf(String id) {
    return Inquiry.newBuilder().addIds(id).addOverdueIds(id).build();
  }

  private boolean isCloseDue(DecidingLog.State state, Inquiry inquiry) {
    long nowMs = DecidingLog.nowMs(broker, state.outcomes());
    Predicate<String> isOpen =
        id -> state.statuses().apply(id).getState() == TransactionState.TRANSACTION_STATE_OPEN;
    return inquiry.getOverdueIdsList().stream().anyMatch(isOpen)
        || inquiry.getIdsList().stream()
            .anyMatch(id -> TransactionId.of(id).deadlineMs() <= nowMs && isOpen.test(id));
  }

  private static CompletableFuture<DecideResponse> closeAndTell(
      DecidingLog logs, long log, List<String> abortIds, List<String> ids) {
    return logs.close(log, abortIds)
        .thenCompose(closed -> logs.read(log, state -> tell(state, ids)));
  }

  private static DecideResponse tell(DecidingLog.State state, List<String> ids) {
    return DecideResponse.newBuilder()
        .addAllStatuses(ids.stream().map(state.statuses()).toList())
        .build();
  }
}
