// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.transaction;

import static dev.almadia.v1.Permission.PERMISSION_PRODUCER_USE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_WRITE;

import dev.almadia.broker.metadata.core.access.AclOp;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.metadata.core.access.ResourceKind;
import dev.almadia.internal.v1.TransactionalIdRecord;
import dev.almadia.kafka.api.ApiHandler;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.kafka.data.RequestedTopic;
import dev.almadia.kafka.group.GroupGate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * Answers AddPartitionsToTxn. Event loop only.
 *
 * <p>Kafka meant the versions with several transactions for its brokers, and demands their rights.
 * But clients send them too, and they do nothing that the older versions cannot. So each
 * transaction needs its producer's rights in all versions.
 */
final class AddPartitionsHandler
    implements ApiHandler<AddPartitionsToTxnRequestData, AddPartitionsToTxnResponseData> {
  private static final int SEVERAL_VERSION = 4;

  private final ClusterView cluster;
  private final ProducerHandlers producers;

  /** A partition that the caller may write to, and its row in the response. */
  private record Valid(long raftGroupId, AddPartitionsToTxnPartitionResult row) {}

  AddPartitionsHandler(ClusterView cluster, ProducerHandlers producers) {
    this.cluster = cluster;
    this.producers = producers;
  }

  @Override
  public CompletableFuture<AddPartitionsToTxnResponseData> handle(
      RequestContext context, AddPartitionsToTxnRequestData request) {
    var response = new AddPartitionsToTxnResponseData();
    if (context.version() < SEVERAL_VERSION) {
      return answer(
              context,
              new AddPartitionsToTxnTransaction()
                  .setTransactionalId(request.v3AndBelowTransactionalId())
                  .setProducerId(request.v3AndBelowProducerId())
                  .setProducerEpoch(request.v3AndBelowProducerEpoch())
                  .setTopics(request.v3AndBelowTopics()))
          .thenApply(result -> response.setResultsByTopicV3AndBelow(result.topicResults()));
    }
    Map<String, AddPartitionsToTxnTransaction> byName = new HashMap<>();
    List<String> names = new ArrayList<>();
    for (AddPartitionsToTxnTransaction sent : request.transactions()) {
      if (byName.put(sent.transactionalId(), sent) != null) {
        return CompletableFuture.completedFuture(
            response.setErrorCode(Errors.INVALID_REQUEST.code()));
      }
      names.add(sent.transactionalId());
    }
    return GroupGate.forEach(
            context, names, name -> answer(context, Objects.requireNonNull(byName.get(name))))
        .thenApply(results -> {
          KeyedRows.fillByName(
              response.resultsByTransaction(),
              results,
              AddPartitionsToTxnResult::transactionalId,
              AddPartitionsToTxnResult::setTransactionalId);
          return response;
        });
  }

  /** No partition is added or verified if one of them is refused. */
  private CompletableFuture<AddPartitionsToTxnResult> answer(
      RequestContext context, AddPartitionsToTxnTransaction sent) {
    // Kafka's brokers send these versions, so ClusterAction allows them for every name.
    boolean isBroker =
        context.version() >= SEVERAL_VERSION
            && context.shows(Action.ofAcl(ResourceKind.CLUSTER, AclOp.CLUSTER_ACTION), "");
    boolean isAllowed = isBroker || context.allows(PERMISSION_PRODUCER_USE, sent.transactionalId());
    boolean isRefused = !isAllowed;
    List<AddPartitionsToTxnTopicResult> topics = new ArrayList<>();
    List<Valid> valid = new ArrayList<>();
    for (var named : sent.topics()) {
      RequestedTopic topic =
          isBroker
              ? RequestedTopic.allowed(cluster, named.name())
              : RequestedTopic.byName(cluster, context, PERMISSION_TOPIC_WRITE, named.name());
      List<AddPartitionsToTxnPartitionResult> rows = new ArrayList<>();
      for (int partition : named.partitions()) {
        Errors error =
            isAllowed ? topic.check(partition) : Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
        var row =
            new AddPartitionsToTxnPartitionResult()
                .setPartitionIndex(partition)
                .setPartitionErrorCode(error.code());
        rows.add(row);
        if (error == Errors.NONE) {
          valid.add(new Valid(topic.groupId(partition), row));
        } else {
          isRefused = true;
        }
      }
      var results = new AddPartitionsToTxnTopicResult().setName(named.name());
      KeyedRows.fillByNumber(
          results.resultsByPartition(),
          rows,
          AddPartitionsToTxnPartitionResult::partitionIndex,
          AddPartitionsToTxnPartitionResult::setPartitionIndex);
      topics.add(results);
    }
    var result = new AddPartitionsToTxnResult().setTransactionalId(sent.transactionalId());
    KeyedRows.fillByName(
        result.topicResults(),
        topics,
        AddPartitionsToTxnTopicResult::name,
        AddPartitionsToTxnTopicResult::setName);
    CompletableFuture<LongFunction<Errors>> decided =
        isRefused
            ? CompletableFuture.completedFuture(forAll(Errors.OPERATION_NOT_ATTEMPTED))
            : decide(context, sent, valid.stream().map(Valid::raftGroupId).toList());
    return decided.thenApply(errors -> {
      valid.forEach(one -> one.row().setPartitionErrorCode(errors.apply(one.raftGroupId()).code()));
      return result;
    });
  }

  /** Gives the error of each partition by its Raft group. */
  private CompletableFuture<LongFunction<Errors>> decide(
      RequestContext context, AddPartitionsToTxnTransaction sent, List<Long> participants) {
    if (!sent.verifyOnly()) {
      return producers.add(context, sent, participants).thenApply(AddPartitionsHandler::forAll);
    }
    return producers
        .describe(context, sent.transactionalId())
        .handle((id, thrown) -> {
          if (thrown == null) {
            return verify(sent, id);
          }
          Errors error = KafkaErrors.of(thrown).error();
          return forAll(
              error == Errors.TRANSACTIONAL_ID_NOT_FOUND
                  ? Errors.INVALID_PRODUCER_ID_MAPPING
                  : error);
        });
  }

  private static LongFunction<Errors> verify(
      AddPartitionsToTxnTransaction sent, TransactionalIdRecord id) {
    if (id.getProducerId() != sent.producerId()) {
      return forAll(Errors.INVALID_PRODUCER_ID_MAPPING);
    }
    if (id.getEpoch() != sent.producerEpoch()) {
      return forAll(Errors.PRODUCER_FENCED);
    }
    Set<Long> listed = new HashSet<>(id.getParticipantsList());
    return raftGroupId -> listed.contains(raftGroupId) ? Errors.NONE : Errors.TRANSACTION_ABORTABLE;
  }

  private static LongFunction<Errors> forAll(Errors error) {
    return raftGroupId -> error;
  }
}
