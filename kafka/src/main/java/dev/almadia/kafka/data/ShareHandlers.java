// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.broker.queue.KafkaQueueCalls;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.ChildContexts;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.kafka.admin.ShareConfigs;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.Permission;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.ReceiveRequest;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Answers ShareFetch and ShareAcknowledge with Receive and Settle. A request runs on its
 * connection's event loop. A fetch settles and leases at the same time, so it waits for one synced
 * round.
 */
final class ShareHandlers {
  private static final int WAIT_MS_MAX = 30_000;

  /** The client fetches again at once, so a response with only errors waits this long. */
  private static final int PAUSE_MS = 100;

  private final ClusterView cluster;
  private final KafkaQueueCalls queues;
  private final KafkaData data;
  private final ResponseMemory memory;
  private final ShareSessions sessions;

  /** The partitions of one topic from which a fetch may lease. */
  private record Source(Uuid id, TopicImage topic, ReceiveRequest request) {}

  ShareHandlers(
      ClusterView cluster, KafkaQueueCalls queues, KafkaData data, ResponseMemory memory) {
    this.cluster = cluster;
    this.queues = queues;
    this.data = data;
    this.memory = memory;
    sessions = new ShareSessions(data.broker().memory().of(Bound.CALLS), data.broker()::nanoTime);
  }

  CompletableFuture<ShareFetchResponseData> fetch(
      RequestContext context, ShareFetchRequestData request) {
    ShareSessions.Key key = keyOf(context, request.groupId(), request.memberId());
    if (request.isRenewAck()
        && (request.maxBytes() | request.minBytes() | request.maxRecords() | request.maxWaitMs())
            != 0) {
      throw Errors.INVALID_REQUEST.exception(
          "A fetch that renews must set its limits and its wait to 0.");
    }
    int epoch = request.shareSessionEpoch();
    ShareSessions.Admitted admitted =
        epoch == ShareSession.FIRST_EPOCH
            ? open(context, key, request)
            : sessions.advance(key, epoch);
    if (admitted == null) {
      return limitReached();
    }
    Call call = new Call(context, admitted, request.isRenewAck());
    // The last request fetches nothing, and no limit may cost it its acknowledgements.
    if (epoch != ShareSession.FINAL_EPOCH
        && !admitted.session().update(admitted.opening(), request)) {
      return call.end(ShareSession.FINAL_EPOCH).thenCompose(closed -> limitReached());
    }
    for (var topic : request.topics()) {
      for (var partition : topic.partitions()) {
        if (epoch != ShareSession.FINAL_EPOCH) {
          call.response.row(topic.topicId(), partition.partitionIndex());
        }
        call.note(topic.topicId(), partition.partitionIndex(), partition.acknowledgementBatches());
      }
    }
    call.settle();
    if (epoch != ShareSession.FINAL_EPOCH && request.maxRecords() > 0) {
      call.parts.add(call.lease(request));
    }
    return call.end(epoch).thenApply(done -> call.response.toFetch(call.leaseMs));
  }

  CompletableFuture<ShareAcknowledgeResponseData> acknowledge(
      RequestContext context, ShareAcknowledgeRequestData request) {
    ShareSessions.Key key = keyOf(context, request.groupId(), request.memberId());
    Call call =
        new Call(context, sessions.advance(key, request.shareSessionEpoch()), request.isRenewAck());
    for (var topic : request.topics()) {
      for (var partition : topic.partitions()) {
        call.note(
            topic.topicId(),
            partition.partitionIndex(),
            partition.acknowledgementBatches().stream().map(ShareHandlers::asInFetch).toList());
      }
    }
    call.settle();
    return call.end(request.shareSessionEpoch())
        .thenApply(done -> call.response.toAcknowledge(call.leaseMs));
  }

  private static AcknowledgementBatch asInFetch(
      ShareAcknowledgeRequestData.AcknowledgementBatch batch) {
    return new AcknowledgementBatch()
        .setFirstOffset(batch.firstOffset())
        .setLastOffset(batch.lastOffset())
        .setAcknowledgeTypes(batch.acknowledgeTypes());
  }

  private static ShareSessions.Key keyOf(
      RequestContext context, @Nullable String group, @Nullable String member) {
    if (group == null
        || !GroupNames.isValid(group)
        || member == null
        || !ShareConfigs.isMemberId(member)) {
      throw Errors.INVALID_REQUEST.exception("The group id or the member id is invalid.");
    }
    if (!context.allows(Permission.PERMISSION_GROUP_USE, group)) {
      throw Errors.GROUP_AUTHORIZATION_FAILED.exception();
    }
    return new ShareSessions.Key(context.caller().principal(), group, member);
  }

  /** A first fetch may be an overtaken one, so it must not acknowledge anything. */
  private ShareSessions.@Nullable Admitted open(
      RequestContext context, ShareSessions.Key key, ShareFetchRequestData request) {
    if (request.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(partition -> !partition.acknowledgementBatches().isEmpty())) {
      throw Errors.INVALID_REQUEST.exception(
          "The first fetch of a share session cannot acknowledge records.");
    }
    // The listener of a closed connection may have run already.
    return context.call().context().isCancelled()
        ? null
        : sessions.open(
            key, context.connectionState(ShareSessions.Opener.class, () -> newOpener(context)));
  }

  private ShareSessions.Opener newOpener(RequestContext context) {
    var opener = new ShareSessions.Opener();
    CallContext call = context.call();
    call.context()
        .addListener(
            closed ->
                sessions
                    .closeAll(opener)
                    .forEach((key, left) -> {
                      Async.detach(ShareSettlements.release(queues, call, key.group(), left));
                    }),
            context.executor());
    return opener;
  }

  private CompletableFuture<ShareFetchResponseData> limitReached() {
    return Async.pause(data.broker(), PAUSE_MS)
        .thenApply(paused ->
            new ShareFetchResponseData().setErrorCode(Errors.SHARE_SESSION_LIMIT_REACHED.code()));
  }

  /** One request. */
  private final class Call {
    private final RequestContext context;
    private final ShareSession session;
    private final ShareSettlements settlements;
    private final ResponseMemory.Account account;
    private final ShareResponse response = new ShareResponse();
    private final Map<Uuid, RequestedTopic> topics = new HashMap<>();
    private final Map<Uuid, Map<Integer, List<AcknowledgementBatch>>> acknowledged =
        new HashMap<>();
    private final List<CompletableFuture<Void>> parts = new ArrayList<>();
    private final int opening;
    private final int leaseMs;
    private int waitMs;

    Call(RequestContext context, ShareSessions.Admitted admitted, boolean mayRenew) {
      this.context = context;
      session = admitted.session();
      opening = admitted.opening();
      QueueConfig config =
          queues.find(session.group()).map(QueueGroup::getConfig).orElse(ShareConfigs.DEFAULTS);
      leaseMs = config.getLeaseMs();
      settlements = new ShareSettlements(queues, context, session, config, mayRenew);
      account = memory.accountOf(context);
    }

    private RequestedTopic topic(Uuid id) {
      return topics.computeIfAbsent(
          id, key -> RequestedTopic.byId(cluster, context, Permission.PERMISSION_TOPIC_READ, id));
    }

    /**
     * A partition that is named twice has one result, so its batches are joined. A copy counts
     * once.
     */
    void note(Uuid id, int partition, List<AcknowledgementBatch> batches) {
      if (batches.isEmpty()) {
        return;
      }
      response.row(id, partition);
      List<AcknowledgementBatch> joined =
          acknowledged
              .computeIfAbsent(id, _ -> new HashMap<>())
              .computeIfAbsent(partition, _ -> new ArrayList<>());
      if (!joined.equals(batches)) {
        joined.addAll(batches);
      }
    }

    void settle() {
      acknowledged.forEach((id, partitions) ->
          partitions.forEach((partition, batches) -> parts.add(settle(id, partition, batches))));
    }

    private CompletableFuture<Void> settle(
        Uuid id, int partition, List<AcknowledgementBatch> batches) {
      return settlements
          .settle(topic(id), partition, batches)
          .thenAccept(error -> {
            if (error.isFailure()) {
              response
                  .row(id, partition)
                  .setAcknowledgeErrorCode(error.error().code())
                  .setAcknowledgeErrorMessage(error.message());
            }
          });
    }

    /** If the session ended meanwhile, this request may have put leases into the closed session. */
    CompletableFuture<?> end(int epoch) {
      return Async.all(parts)
          .thenComposeAsync(
              done ->
                  epoch == ShareSession.FINAL_EPOCH || session.isClosed()
                      ? ShareSettlements.release(
                              queues,
                              context.call(),
                              session.group(),
                              sessions.close(session, opening))
                          .thenApply(closed -> done)
                      : CompletableFuture.completedFuture(done),
              context.executor());
    }

    CompletableFuture<Void> lease(ShareFetchRequestData request) {
      waitMs = Math.max(0, Math.min(request.maxWaitMs(), WAIT_MS_MAX));
      int records = Math.min(request.maxRecords(), session.roomForLeases());
      ReceiveRequest limits =
          ReceiveRequest.newBuilder()
              .setGroup(session.group())
              .setWorker(context.clientId())
              .setMaxRecords(Math.min(records, ShareSettlements.RECORDS_OF_CALL_MAX))
              .setMaxBytes(
                  context.withinReadQuota(Math.min(request.maxBytes(), account.floorBytes())))
              .build();
      List<Source> sources = new ArrayList<>();
      session
          .topics()
          .forEach((id, partitions) -> {
            List<Integer> served = partitions.stream().filter(one -> serves(id, one)).toList();
            if (!served.isEmpty()) {
              TopicImage topic = topic(id).image();
              var asked = limits.toBuilder().setTopic(topic.name()).addAllPartitions(served);
              sources.add(new Source(id, topic, asked.build()));
            }
          });
      if (sources.isEmpty() || records == 0) {
        return pause();
      }
      return sources.size() == 1
          ? receive(sources.get(0), waitMs)
          : firstWithWork(sources).thenComposeAsync(one -> receive(one, 0), context.executor());
    }

    /** If it does not, the response says why, and comes soon. */
    private boolean serves(Uuid id, int partition) {
      RequestedTopic topic = topic(id);
      Errors error = topic.check(partition);
      if (error == Errors.NONE) {
        if (QueueImage.find(cluster.image(), session.group(), topic.image().name()) == null) {
          error = Errors.UNKNOWN_TOPIC_OR_PARTITION;
        } else if (cluster.nodeIdOf(cluster.leaderBrokerOf(topic.groupId(partition)))
            != cluster.nodeId()) {
          error = Errors.NOT_LEADER_OR_FOLLOWER;
        } else {
          return true;
        }
      }
      PartitionData row = response.row(id, partition).setErrorCode(error.code());
      topic.redirect(partition, error.code(), (node, epoch) -> response.redirect(row, node, epoch));
      waitMs = Math.min(waitMs, PAUSE_MS);
      return false;
    }

    /**
     * Leases nothing, because a Receive on each topic could exceed the client's limit. Without work
     * it gives the topic whose turn it is, so that each topic reports its errors at some time.
     */
    private CompletableFuture<Source> firstWithWork(List<Source> sources) {
      CompletableFuture<Source> first = new CompletableFuture<>();
      Context.CancellableContext waits =
          ChildContexts.of(context.call().context(), data.broker().timers());
      for (int i = 0; i < sources.size() && !first.isDone(); i++) {
        Source source = sources.get(i);
        Async.whenDone(
            queues.awaitWork(
                source.request.toBuilder().setMaxWaitMs(waitMs).build(), context.call().in(waits)),
            ready -> first.complete(ready.isEmpty() ? sources.get(0) : source),
            error -> Async.schedule(data.broker(), () -> first.complete(source), PAUSE_MS));
      }
      return first.whenComplete((source, thrown) -> waits.close());
    }

    private CompletableFuture<Void> receive(Source source, int maxWaitMs) {
      session.endTurnOf(source.id);
      ReceiveRequest request = source.request.toBuilder().setMaxWaitMs(maxWaitMs).build();
      return Async.decided(queues.receive(request, context.call().about(source.topic.topicId())))
          .thenComposeAsync(
              answer ->
                  answer.isRefused()
                      ? refuse(source, answer.error())
                      : deliver(source, answer.value().getRecordsList()),
              context.executor());
    }

    /**
     * The connection, the session, the caller's right or the memory may have gone while the call
     * waited.
     */
    private CompletableFuture<Void> deliver(Source source, List<LeasedRecord> records) {
      if (records.isEmpty()) {
        return CompletableFuture.completedFuture(null);
      }
      if (context.call().context().isCancelled()
          || CallRights.check(context.call().context()).isRefused()
          || !account.tryHold(ShareRecords.bytesOf(records))
          || !session.maybeHold(opening, source.topic, records, leaseMs)) {
        settlements.giveBack(source.topic.name(), records);
        return pause();
      }
      response
          .row(source.id, records.get(0).getPartition())
          .setRecords(ShareRecords.batchesOf(records))
          .setAcquiredRecords(ShareRecords.runsOf(records));
      return CompletableFuture.completedFuture(null);
    }

    /** The Java client throws at a code that it does not expect in a fetch. */
    private CompletableFuture<Void> refuse(Source source, BrokerError error) {
      Errors code =
          switch (KafkaErrors.of(error)) {
            case GROUP_ID_NOT_FOUND, UNKNOWN_TOPIC_OR_PARTITION ->
                Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT -> Errors.NOT_LEADER_OR_FOLLOWER;
            case KAFKA_STORAGE_ERROR -> Errors.KAFKA_STORAGE_ERROR;
            default -> Errors.UNKNOWN_SERVER_ERROR;
          };
      List<Integer> partitions = source.request.getPartitionsList();
      partitions.forEach(partition -> response.row(source.id, partition).setErrorCode(code.code()));
      response.row(source.id, partitions.get(0)).setErrorMessage(Failures.oneLine(error.message()));
      return pause();
    }

    private CompletableFuture<Void> pause() {
      return Async.pause(data.broker(), Math.min(waitMs, PAUSE_MS));
    }
  }
}
