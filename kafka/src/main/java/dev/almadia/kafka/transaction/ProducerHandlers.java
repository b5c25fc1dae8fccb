// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.transaction;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_USE;
import static dev.almadia.v1.Permission.PERMISSION_PRODUCER_USE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_WRITE;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import dev.almadia.broker.coordinator.transaction.KafkaTransactionCalls;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.kafka.KafkaAppends;
import dev.almadia.internal.v1.KafkaEnd;
import dev.almadia.internal.v1.KafkaParticipants;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.TransactionalIdRecord;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.kafka.data.RequestedTopic;
import dev.almadia.kafka.port.Refusal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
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
  private static final int NAME_BYTES_MAX = 255;
  private static final int EPOCH_MAX = Short.MAX_VALUE - 1;
  private static final int INIT_KNOWS_FENCED = 4;
  private static final int KNOWS_FENCED = 2;
  private static final int ADD_IS_FOR_BROKERS = 4;
  private static final int END_RAISES_EPOCH = 5;

  private final ClusterView cluster;
  private final KafkaAppends appends;
  private final KafkaTransactionCalls calls;
  private final int timeoutMsMax;
  private final AtomicLong connections = new AtomicLong();

  /** The newest connection that each transactional id has used. */
  private final Cache<String, Long> newest =
      CacheBuilder.newBuilder().maximumSize(FrozenLimits.TRANSACTIONAL_IDS_MAX).build();

  private record ConnectionNumber(long value) {}

  ProducerHandlers(
      ClusterView cluster, KafkaAppends appends, KafkaTransactionCalls calls, int timeoutMsMax) {
    this.cluster = cluster;
    this.appends = appends;
    this.calls = calls;
    this.timeoutMsMax = timeoutMsMax;
  }

  CompletableFuture<InitProducerIdResponseData> init(
      RequestContext context, InitProducerIdRequestData request) {
    String name = request.transactionalId();
    // Before the upgrade is finished, this is the one error at which all clients stop instead of
    // retrying.
    if (name != null
        && (!cluster.uses(Feature.KAFKA_TRANSACTIONS)
            || !context.allows(PERMISSION_PRODUCER_USE, name))) {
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
        .thenApply(
            id ->
                new InitProducerIdResponseData()
                    .setProducerId(id.getProducerId())
                    .setProducerEpoch((short) id.getEpoch()));
  }

  /** No partition is added if one of them is refused. */
  CompletableFuture<AddPartitionsToTxnResponseData> addPartitions(
      RequestContext context, AddPartitionsToTxnRequestData request) {
    if (context.version() >= ADD_IS_FOR_BROKERS) {
      return CompletableFuture.completedFuture(
          new AddPartitionsToTxnResponseData()
              .setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
    }
    String name = request.v3AndBelowTransactionalId();
    boolean isAllowed = context.allows(PERMISSION_PRODUCER_USE, name);
    KafkaParticipants.Builder participants = KafkaParticipants.newBuilder();
    List<AddPartitionsToTxnTopicResult> topics = new ArrayList<>();
    List<AddPartitionsToTxnPartitionResult> all = new ArrayList<>();
    for (var sent : request.v3AndBelowTopics()) {
      RequestedTopic topic =
          RequestedTopic.byName(cluster, context, PERMISSION_TOPIC_WRITE, sent.name());
      List<AddPartitionsToTxnPartitionResult> rows = new ArrayList<>();
      for (int partition : new LinkedHashSet<>(sent.partitions())) {
        Errors error =
            isAllowed ? topic.check(partition) : Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
        rows.add(
            new AddPartitionsToTxnPartitionResult()
                .setPartitionIndex(partition)
                .setPartitionErrorCode(error.code()));
        if (error == Errors.NONE) {
          participants.addGroupIds(topic.groupId(partition));
        }
      }
      var results = new AddPartitionsToTxnTopicResult().setName(sent.name());
      KeyedRows.fillByNumber(
          results.resultsByPartition(),
          rows,
          AddPartitionsToTxnPartitionResult::partitionIndex,
          AddPartitionsToTxnPartitionResult::setPartitionIndex);
      topics.add(results);
      all.addAll(rows);
    }
    var response = new AddPartitionsToTxnResponseData();
    KeyedRows.fillByName(
        response.resultsByTopicV3AndBelow(),
        topics,
        AddPartitionsToTxnTopicResult::name,
        AddPartitionsToTxnTopicResult::setName);
    CompletableFuture<Errors> added =
        !isAllowed || participants.getGroupIdsCount() < all.size()
            ? CompletableFuture.completedFuture(Errors.OPERATION_NOT_ATTEMPTED)
            : send(
                    context,
                    from(
                            context,
                            name,
                            request.v3AndBelowProducerId(),
                            request.v3AndBelowProducerEpoch())
                        .setAdd(participants),
                    KNOWS_FENCED)
                .handle(
                    (id, thrown) -> thrown == null ? Errors.NONE : KafkaErrors.of(thrown).error());
    return added.thenApply(
        error -> {
          all.stream()
              .filter(row -> row.partitionErrorCode() == 0)
              .forEach(row -> row.setPartitionErrorCode(error.code()));
          return response;
        });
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
        .thenCompose(
            coordinator ->
                send(
                    context,
                    add.setAdd(KafkaParticipants.newBuilder().addGroupIds(coordinator)),
                    KNOWS_FENCED))
        .thenApply(id -> new AddOffsetsToTxnResponseData());
  }

  CompletableFuture<EndTxnResponseData> end(RequestContext context, EndTxnRequestData request) {
    requireUse(context, request.transactionalId());
    boolean raisesEpoch = context.version() >= END_RAISES_EPOCH;
    KafkaTransactionRequest.Builder end =
        from(context, request.transactionalId(), request.producerId(), request.producerEpoch());
    Long last = newest.getIfPresent(request.transactionalId());
    if (!raisesEpoch && last != null && last > numberOf(context)) {
      // It may be a late copy, which would end the next transaction. A live client sends it again.
      throw new Refusal(
          Refusal.Reason.OVERTAKEN, "EndTxn came after its producer had used a newer connection");
    }
    return send(
            context,
            end.setEnd(
                KafkaEnd.newBuilder().setCommit(request.committed()).setRaisesEpoch(raisesEpoch)),
            KNOWS_FENCED)
        .thenApply(
            id ->
                new EndTxnResponseData()
                    .setProducerId(id.getProducerId())
                    .setProducerEpoch((short) id.getEpoch()));
  }

  private static void requireUse(RequestContext context, String name) {
    if (!context.allows(PERMISSION_PRODUCER_USE, name)) {
      throw Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.exception();
    }
  }

  private long numberOf(RequestContext context) {
    return context
        .connectionState(
            ConnectionNumber.class, () -> new ConnectionNumber(connections.incrementAndGet()))
        .value();
  }

  private KafkaTransactionRequest.Builder from(
      RequestContext context, String name, long producerId, short epoch) {
    if (isValid(name)) {
      newest.asMap().merge(name, numberOf(context), Math::max);
    }
    return KafkaTransactionRequest.newBuilder()
        .setName(name)
        .setProducerId(producerId)
        .setEpoch(epoch)
        .setNextProducerId(appends.newProducerId())
        .setEpochMax(EPOCH_MAX);
  }

  private static boolean isValid(String name) {
    return !name.isEmpty() && name.getBytes(StandardCharsets.UTF_8).length <= NAME_BYTES_MAX;
  }

  /** Fails with the error for a client of this version. */
  private CompletableFuture<TransactionalIdRecord> send(
      RequestContext context, KafkaTransactionRequest.Builder request, int knowsFenced) {
    if (!isValid(request.getName())) {
      return CompletableFuture.failedFuture(Errors.INVALID_REQUEST.exception());
    }
    return retried(calls.send(request.build(), context.call()))
        .thenApply(
            response -> {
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
    return call.exceptionally(
        thrown -> {
          throw KafkaErrors.ofCoordinator(thrown, Errors.NOT_COORDINATOR).exception();
        });
  }
}
