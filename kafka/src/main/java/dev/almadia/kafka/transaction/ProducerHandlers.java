// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.transaction;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_USE;
import static dev.almadia.v1.Permission.PERMISSION_PRODUCER_USE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_WRITE;

import dev.almadia.broker.coordinator.transaction.KafkaTransactionCalls;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.partition.kafka.KafkaAppends;
import dev.almadia.internal.v1.KafkaEnd;
import dev.almadia.internal.v1.KafkaParticipants;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.TransactionalIdRecord;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Answers the requests of transactional producers, and InitProducerId for idempotent ones. Event
 * loop only.
 */
final class ProducerHandlers {
  private static final int EPOCH_MAX = Short.MAX_VALUE - 1;
  private static final int INIT_KNOWS_FENCED = 4;
  private static final int KNOWS_FENCED = 2;
  private static final int END_RAISES_EPOCH = 5;

  private final KafkaAppends appends;
  private final KafkaTransactionCalls calls;
  private final int timeoutMsMax;
  private final LateEnds lateEnds;

  ProducerHandlers(
      KafkaAppends appends, KafkaTransactionCalls calls, LateEnds lateEnds, int timeoutMsMax) {
    this.lateEnds = lateEnds;
    this.appends = appends;
    this.calls = calls;
    this.timeoutMsMax = timeoutMsMax;
  }

  CompletableFuture<InitProducerIdResponseData> init(
      RequestContext context, InitProducerIdRequestData request) {
    String name = request.transactionalId();
    if (name != null && !context.allows(PERMISSION_PRODUCER_USE, name)) {
      throw Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.exception();
    }
    if (name == null && !context.allowsAny(PERMISSION_TOPIC_WRITE)) {
      throw Errors.CLUSTER_AUTHORIZATION_FAILED.exception();
    }
    if ((request.producerId() == -1) != (request.producerEpoch() == -1)) {
      throw Errors.INVALID_REQUEST.exception();
    }
    if (name == null) {
      return CompletableFuture.completedFuture(
          new InitProducerIdResponseData().setProducerId(appends.newProducerId()));
    }
    if (request.transactionTimeoutMs() <= 0 || request.transactionTimeoutMs() > timeoutMsMax) {
      throw Errors.INVALID_TRANSACTION_TIMEOUT.exception();
    }
    return send(
            context,
            from(context, name, request.producerId(), request.producerEpoch())
                .setInit(request.transactionTimeoutMs()),
            INIT_KNOWS_FENCED)
        .thenApply(id ->
            new InitProducerIdResponseData()
                .setProducerId(id.getProducerId())
                .setProducerEpoch((short) id.getEpoch()));
  }

  /** Lists participants in the producer's transaction, and opens one if there is none. */
  CompletableFuture<Errors> add(
      RequestContext context, AddPartitionsToTxnTransaction sent, List<Long> participants) {
    return send(
            context,
            from(context, sent.transactionalId(), sent.producerId(), sent.producerEpoch())
                .setAdd(KafkaParticipants.newBuilder().addAllGroupIds(participants)),
            KNOWS_FENCED)
        .handle((id, thrown) -> thrown == null ? Errors.NONE : KafkaErrors.of(thrown).error());
  }

  /** Reads an id with the participants of its open transaction. */
  CompletableFuture<TransactionalIdRecord> describe(RequestContext context, String name) {
    return send(
        context,
        KafkaTransactionRequest.newBuilder().setName(name).setDescribe(true),
        KNOWS_FENCED);
  }

  CompletableFuture<AddOffsetsToTxnResponseData> addOffsets(
      RequestContext context, AddOffsetsToTxnRequestData request) {
    requireUse(context, request.transactionalId());
    if (!context.allows(PERMISSION_GROUP_USE, request.groupId())) {
      throw Errors.GROUP_AUTHORIZATION_FAILED.exception();
    }
    KafkaTransactionRequest.Builder add =
        from(context, request.transactionalId(), request.producerId(), request.producerEpoch());
    return retried(calls.coordinatorOf(request.groupId()))
        .thenCompose(coordinator ->
            send(
                context,
                add.setAdd(KafkaParticipants.newBuilder().addGroupIds(coordinator)),
                KNOWS_FENCED))
        .thenApply(id -> new AddOffsetsToTxnResponseData());
  }

  CompletableFuture<EndTxnResponseData> end(RequestContext context, EndTxnRequestData request) {
    requireUse(context, request.transactionalId());
    boolean raisesEpoch = context.version() >= END_RAISES_EPOCH;
    if (!raisesEpoch && lateEnds.maybeAskAgain(request.transactionalId(), connectionOf(context))) {
      throw Errors.CONCURRENT_TRANSACTIONS.exception();
    }
    KafkaTransactionRequest.Builder end =
        from(context, request.transactionalId(), request.producerId(), request.producerEpoch());
    return send(
            context,
            end.setEnd(
                KafkaEnd.newBuilder().setCommit(request.committed()).setRaisesEpoch(raisesEpoch)),
            KNOWS_FENCED)
        .thenApply(id ->
            new EndTxnResponseData()
                .setProducerId(id.getProducerId())
                .setProducerEpoch((short) id.getEpoch()));
  }

  private static void requireUse(RequestContext context, String name) {
    if (!context.allows(PERMISSION_PRODUCER_USE, name)) {
      throw Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.exception();
    }
  }

  private LateEnds.Connection connectionOf(RequestContext context) {
    return context.connectionState(LateEnds.Connection.class, lateEnds::newConnection);
  }

  private KafkaTransactionRequest.Builder from(
      RequestContext context, String name, long producerId, short epoch) {
    if (isValid(name)) {
      lateEnds.used(name, connectionOf(context));
    }
    return KafkaTransactionRequest.newBuilder()
        .setName(name)
        .setProducerId(producerId)
        .setEpoch(epoch)
        .setNextProducerId(appends.newProducerId())
        .setEpochMax(EPOCH_MAX);
  }

  private static boolean isValid(String name) {
    return !name.isEmpty() && name.getBytes(StandardCharsets.UTF_8).length <= GroupNames.BYTES_MAX;
  }

  /** Fails with the error for a client of this version. */
  private CompletableFuture<TransactionalIdRecord> send(
      RequestContext context, KafkaTransactionRequest.Builder request, int knowsFenced) {
    if (!isValid(request.getName())) {
      return CompletableFuture.failedFuture(Errors.INVALID_REQUEST.exception());
    }
    return retried(calls.send(request.build(), context.call()))
        .thenApply(response -> {
          Errors error = Errors.forCode((short) response.getError());
          (error == Errors.PRODUCER_FENCED && context.version() < knowsFenced
                  ? Errors.INVALID_PRODUCER_EPOCH
                  : error)
              .maybeThrow();
          return response.getId();
        });
  }

  /** The outcome is unknown, so the error must not be a final one. */
  private static <T> CompletableFuture<T> retried(CompletableFuture<T> call) {
    return call.exceptionally(thrown -> {
      throw KafkaErrors.ofCoordinator(thrown, Errors.NOT_COORDINATOR).exception();
    });
  }
}
