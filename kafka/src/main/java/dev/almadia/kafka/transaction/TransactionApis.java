// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.transaction;

import static dev.almadia.v1.Permission.PERMISSION_CLUSTER_OPERATE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_USE;
import static dev.almadia.v1.Permission.PERMISSION_PRODUCER_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_PRODUCER_USE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_WRITE;

import com.google.common.base.Strings;
import dev.almadia.broker.coordinator.core.kafka.Regexes;
import dev.almadia.broker.coordinator.transaction.KafkaTransactionCalls;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.internal.v1.KafkaOffsetQuery;
import dev.almadia.internal.v1.KafkaOutcome;
import dev.almadia.internal.v1.KafkaProducerInfo;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.TransactionalIdRecord;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.kafka.data.RequestedTopic;
import dev.almadia.kafka.group.GroupGate;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.WriteTxnMarkersResponse;

/** The table of the transaction APIs, and the handlers that operators use. */
public final class TransactionApis {
  private static final Set<String> STATES =
      Set.of(
          "Empty",
          "Ongoing",
          "PrepareCommit",
          "PrepareAbort",
          "CompleteCommit",
          "CompleteAbort",
          "Dead",
          "PrepareEpochFence");

  private final ClusterView cluster;
  private final KafkaData data;
  private final KafkaTransactionCalls calls;

  private TransactionApis(ClusterView cluster, KafkaData data, KafkaTransactionCalls calls) {
    this.cluster = cluster;
    this.data = data;
    this.calls = calls;
  }

  /** The APIs of one listener, with their permissions. All listeners share {@code lateEnds}. */
  public static List<Api> of(
      ClusterView cluster,
      KafkaData data,
      KafkaTransactionCalls calls,
      LateEnds lateEnds,
      int timeoutMsMax) {
    var producers = new ProducerHandlers(data.appends(), calls, lateEnds, timeoutMsMax);
    var operators = new TransactionApis(cluster, data, calls);
    return List.of(
        Api.of(
            InitProducerIdRequestData.class,
            producers::init,
            PERMISSION_TOPIC_WRITE,
            PERMISSION_PRODUCER_USE),
        Api.of(
            AddPartitionsToTxnRequestData.class,
            new AddPartitionsHandler(cluster, producers),
            PERMISSION_PRODUCER_USE,
            PERMISSION_TOPIC_WRITE),
        Api.of(
            AddOffsetsToTxnRequestData.class,
            producers::addOffsets,
            PERMISSION_PRODUCER_USE,
            PERMISSION_GROUP_USE),
        Api.of(EndTxnRequestData.class, producers::end, PERMISSION_PRODUCER_USE),
        Api.of(
            DescribeTransactionsRequestData.class,
            operators::describe,
            PERMISSION_PRODUCER_DESCRIBE),
        Api.of(ListTransactionsRequestData.class, operators::list, PERMISSION_PRODUCER_DESCRIBE),
        Api.of(
            DescribeProducersRequestData.class,
            operators::describeProducers,
            PERMISSION_TOPIC_DESCRIBE),
        Api.of(WriteTxnMarkersRequestData.class, operators::abort, PERMISSION_CLUSTER_OPERATE));
  }

  private CompletableFuture<DescribeTransactionsResponseData> describe(
      RequestContext context, DescribeTransactionsRequestData request) {
    return GroupGate.forEach(
            context,
            request.transactionalIds(),
            name -> describe(context, name).thenApply(state -> state.setTransactionalId(name)))
        .thenApply(new DescribeTransactionsResponseData()::setTransactionStates);
  }

  private CompletableFuture<TransactionState> describe(RequestContext context, String name) {
    if (!context.allows(PERMISSION_PRODUCER_DESCRIBE, name)) {
      return CompletableFuture.completedFuture(
          new TransactionState().setErrorCode(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code()));
    }
    if (name.isEmpty()) {
      return CompletableFuture.completedFuture(
          new TransactionState().setErrorCode(Errors.INVALID_REQUEST.code()));
    }
    return calls
        .send(
            KafkaTransactionRequest.newBuilder().setName(name).setDescribe(true).build(),
            context.call())
        .thenApplyAsync(
            response ->
                response.getError() == 0
                    ? described(context, response.getId())
                    : new TransactionState().setErrorCode((short) response.getError()),
            context.executor())
        .exceptionally(thrown ->
            new TransactionState()
                .setErrorCode(KafkaErrors.ofCoordinator(thrown, Errors.NOT_COORDINATOR).code()));
  }

  private TransactionState described(RequestContext context, TransactionalIdRecord id) {
    Map<String, TopicData> topics = new TreeMap<>();
    for (long participant : id.getParticipantsList()) {
      MetadataImage.PartitionOfTopic known =
          MetadataImage.isCoordinator(participant)
              ? null
              : cluster.image().partitionOf(participant);
      if (known != null && context.shows(PERMISSION_TOPIC_DESCRIBE, known.topic().name())) {
        topics
            .computeIfAbsent(known.topic().name(), name -> new TopicData().setTopic(name))
            .partitions()
            .add(known.partition().partition());
      }
    }
    var state =
        new TransactionState()
            .setTransactionState(stateOf(id))
            .setTransactionTimeoutMs(id.getTimeoutMs())
            .setTransactionStartTimeMs(startMs(id))
            .setProducerId(id.getProducerId())
            .setProducerEpoch((short) id.getEpoch());
    KeyedRows.fillByName(
        state.topics(), List.copyOf(topics.values()), TopicData::topic, TopicData::setTopic);
    return state;
  }

  private static long startMs(TransactionalIdRecord id) {
    return id.getOutcome() == KafkaOutcome.KAFKA_OUTCOME_UNSPECIFIED
            || id.getTransactionId().isEmpty()
        ? -1
        : TransactionId.of(id.getTransactionId()).deadlineMs() - id.getTimeoutMs();
  }

  private static String stateOf(TransactionalIdRecord id) {
    String stage = id.getUndelivered() ? "Prepare" : "Complete";
    return switch (id.getOutcome()) {
      case KAFKA_OUTCOME_OPEN -> "Ongoing";
      case KAFKA_OUTCOME_COMMITTED -> stage + "Commit";
      case KAFKA_OUTCOME_ABORTED, KAFKA_OUTCOME_FENCED -> stage + "Abort";
      case KAFKA_OUTCOME_UNSPECIFIED, UNRECOGNIZED -> "Empty";
    };
  }

  private CompletableFuture<ListTransactionsResponseData> list(
      RequestContext context, ListTransactionsRequestData request) {
    Decision<Predicate<String>> names =
        Strings.isNullOrEmpty(request.transactionalIdPattern())
            ? Decision.accept(name -> true)
            : Regexes.compile(request.transactionalIdPattern());
    if (names.isRefused()) {
      throw Errors.INVALID_REGULAR_EXPRESSION.exception();
    }
    Set<String> states = new TreeSet<>(request.stateFilters());
    Set<Long> producers = new TreeSet<>(request.producerIdFilters());
    long begunBeforeMs =
        request.durationFilter() < 0
            ? Long.MAX_VALUE
            : data.broker().wallMillis() - request.durationFilter();
    var response =
        new ListTransactionsResponseData()
            .setUnknownStateFilters(
                states.stream().filter(state -> !STATES.contains(state)).toList());
    return calls
        .list(context.call())
        .thenCompose(all ->
            data.broker()
                .readPool()
                .supply(() ->
                    response.setTransactionStates(
                        all.stream()
                            .filter(id ->
                                (states.isEmpty() || states.contains(stateOf(id)))
                                    && (producers.isEmpty()
                                        || producers.contains(id.getProducerId())))
                            .filter(id ->
                                startMs(id) < begunBeforeMs
                                    && names.value().test(id.getName())
                                    && context.shows(PERMISSION_PRODUCER_DESCRIBE, id.getName()))
                            .map(id ->
                                new ListTransactionsResponseData.TransactionState()
                                    .setTransactionalId(id.getName())
                                    .setProducerId(id.getProducerId())
                                    .setTransactionState(stateOf(id)))
                            .toList())))
        .exceptionally(thrown ->
            response.setErrorCode(
                KafkaErrors.ofCoordinator(thrown, Errors.COORDINATOR_LOAD_IN_PROGRESS).code()));
  }

  private CompletableFuture<DescribeProducersResponseData> describeProducers(
      RequestContext context, DescribeProducersRequestData request) {
    var response = new DescribeProducersResponseData();
    Set<Long> asked = new HashSet<>();
    CompletableFuture<?> done = CompletableFuture.completedFuture(null);
    for (var sent : request.topics()) {
      RequestedTopic topic =
          RequestedTopic.byName(cluster, context, PERMISSION_TOPIC_DESCRIBE, sent.name());
      var results = new DescribeProducersResponseData.TopicResponse().setName(sent.name());
      response.topics().add(results);
      for (int partition : sent.partitionIndexes()) {
        var result =
            new DescribeProducersResponseData.PartitionResponse()
                .setPartitionIndex(partition)
                .setErrorCode(topic.check(partition).code());
        if (result.errorCode() != 0) {
          results.partitions().add(result);
        } else if (asked.add(topic.groupId(partition))) {
          results.partitions().add(result);
          done =
              done.thenComposeAsync(
                      before -> producersOf(context, topic.groupId(partition)), context.executor())
                  .handle((all, thrown) ->
                      all == null
                          ? result.setErrorCode(KafkaErrors.of(thrown).error().code())
                          : result.setActiveProducers(
                              all.stream().map(TransactionApis::stateOf).toList()));
        }
      }
    }
    return done.thenApply(last -> response);
  }

  private CompletableFuture<List<KafkaProducerInfo>> producersOf(
      RequestContext context, long raftGroupId) {
    return data.offsets()
        .resolve(
            List.of(
                KafkaOffsetQuery.newBuilder().setGroupId(raftGroupId).setProducers(true).build()),
            context.call())
        .thenApply(results -> results.get(0).value().getProducersList());
  }

  private static DescribeProducersResponseData.ProducerState stateOf(KafkaProducerInfo producer) {
    return new DescribeProducersResponseData.ProducerState()
        .setProducerId(producer.getProducerId())
        .setProducerEpoch(producer.getEpoch())
        .setLastSequence(producer.getLastSequence())
        .setLastTimestamp(producer.getLastAppendMs())
        .setCoordinatorEpoch(ClusterView.UNKNOWN)
        .setCurrentTxnStartOffset(producer.hasOpen() ? producer.getOpen().getFirstOffset() : -1);
  }

  /**
   * Kafka's tool sends one marker. The transaction is aborted at its coordinator, and so in all its
   * partitions.
   */
  private CompletableFuture<WriteTxnMarkersResponseData> abort(
      RequestContext context, WriteTxnMarkersRequestData request) {
    if (!context.allows(PERMISSION_CLUSTER_OPERATE, "")) {
      throw Errors.CLUSTER_AUTHORIZATION_FAILED.exception();
    }
    var marker = request.markers().size() == 1 ? request.markers().get(0) : null;
    if (marker == null
        || marker.transactionResult()
        || marker.topics().size() != 1
        || marker.topics().get(0).partitionIndexes().size() != 1) {
      throw Errors.INVALID_REQUEST.exception(
          "A request may only abort one transaction, named by one of its partitions");
    }
    String name = marker.topics().get(0).name();
    int partition = marker.topics().get(0).partitionIndexes().get(0);
    RequestedTopic topic =
        RequestedTopic.byName(cluster, context, PERMISSION_CLUSTER_OPERATE, name);
    topic.check(partition).maybeThrow();
    return producersOf(context, topic.groupId(partition))
        .thenCompose(all -> {
          OpenKafkaTransaction open =
              all.stream()
                  .filter(one -> one.getProducerId() == marker.producerId() && one.hasOpen())
                  .findAny()
                  .orElseThrow(Errors.INVALID_TXN_STATE::exception)
                  .getOpen();
          if (open.getEpoch() != marker.producerEpoch()) {
            throw Errors.INVALID_PRODUCER_EPOCH.exception();
          }
          return calls.abort(open.getId(), context.call());
        })
        .thenApply(state -> {
          boolean isAborted = state == dev.almadia.v1.TransactionState.TRANSACTION_STATE_ABORTED;
          if (isAborted) {
            context.auditChange(name);
          }
          return new WriteTxnMarkersResponse(
                  Map.of(
                      marker.producerId(),
                      Map.of(
                          new TopicPartition(name, partition),
                          isAborted ? Errors.NONE : Errors.INVALID_TXN_STATE)))
              .data();
        });
  }
}
