// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.broker.queue.KafkaQueueCalls;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.ChildContexts;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.Permission;
import dev.almadia.v1.ReceiveRequest;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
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
  private static final int MEMBER_ID_CHARS_MAX = 255;

  /** The client fetches again at once, so a response with only errors waits this long. */
  private static final int PAUSE_MS = 100;

  /** For the partitions and leases of all sessions; a small heap lowers it. */
  private static final long SESSION_BYTES_MAX = 100_000_000;

  private static final int ENTRY_BYTES = 200;

  private final ClusterView cluster;
  private final KafkaQueueCalls queues;
  private final KafkaData data;
  private final ResponseMemory memory;
  private final AtomicLong room =
      new AtomicLong(
          Math.min(SESSION_BYTES_MAX, Runtime.getRuntime().maxMemory() / 16) / ENTRY_BYTES);

  /** The partitions of one topic from which a fetch may lease. */
  private record Source(Uuid id, TopicImage topic, ReceiveRequest request) {}

  ShareHandlers(
      ClusterView cluster, KafkaQueueCalls queues, KafkaData data, ResponseMemory memory) {
    this.cluster = cluster;
    this.queues = queues;
    this.data = data;
    this.memory = memory;
  }

  CompletableFuture<ShareFetchResponseData> fetch(
      RequestContext context, ShareFetchRequestData request) {
    ShareSession session = sessionOf(context, request.groupId(), request.memberId());
    int epoch = request.shareSessionEpoch();
    if (epoch == ShareSession.FIRST_EPOCH) {
      var unused = ShareSettlements.close(queues, context.call(), session);
      session.open(request.groupId(), request.memberId());
    } else {
      session.advance(request.groupId(), request.memberId(), epoch);
    }
    if (!session.update(request)) {
      return ShareSettlements.close(queues, context.call(), session)
          .thenCompose(closed -> Async.pause(data.broker(), PAUSE_MS))
          .thenApply(
              paused ->
                  new ShareFetchResponseData()
                      .setErrorCode(Errors.SHARE_SESSION_LIMIT_REACHED.code()));
    }
    Call call = new Call(context, session);
    for (var topic : request.topics()) {
      for (var partition : topic.partitions()) {
        call.settle(
            topic.topicId(), partition.partitionIndex(), partition.acknowledgementBatches());
      }
    }
    if (epoch != ShareSession.FINAL_EPOCH && request.maxRecords() > 0 && !request.isRenewAck()) {
      call.parts.add(call.lease(request));
    }
    return call.end(epoch).thenApply(done -> call.response.toFetch(call.leaseMs));
  }

  CompletableFuture<ShareAcknowledgeResponseData> acknowledge(
      RequestContext context, ShareAcknowledgeRequestData request) {
    ShareSession session = sessionOf(context, request.groupId(), request.memberId());
    session.advance(request.groupId(), request.memberId(), request.shareSessionEpoch());
    Call call = new Call(context, session);
    for (var topic : request.topics()) {
      for (var partition : topic.partitions()) {
        call.settle(
            topic.topicId(),
            partition.partitionIndex(),
            partition.acknowledgementBatches().stream().map(ShareHandlers::asInFetch).toList());
      }
    }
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

  private ShareSession sessionOf(
      RequestContext context, @Nullable String group, @Nullable String member) {
    if (group == null
        || !GroupNames.isValid(group)
        || member == null
        || member.length() > MEMBER_ID_CHARS_MAX) {
      throw Errors.INVALID_REQUEST.exception("The group id or the member id is invalid.");
    }
    if (!context.allows(Permission.PERMISSION_GROUP_USE, group)) {
      throw Errors.GROUP_AUTHORIZATION_FAILED.exception();
    }
    return context.connectionState(ShareSession.class, () -> newSession(context));
  }

  private ShareSession newSession(RequestContext context) {
    var session = new ShareSession(room, data.broker()::nanoTime);
    CallContext call = context.call();
    call.context()
        .addListener(
            closed -> {
              var unused = ShareSettlements.close(queues, call, session);
            },
            context.executor());
    return session;
  }

  /** One request. */
  private final class Call {
    private final RequestContext context;
    private final ShareSession session;
    private final ShareSettlements settlements;
    private final ResponseMemory.Account account;
    private final ShareResponse response = new ShareResponse();
    private final Map<Uuid, RequestedTopic> topics = new HashMap<>();
    private final List<CompletableFuture<Void>> parts = new ArrayList<>();
    private final int leaseMs;
    private int waitMs;

    Call(RequestContext context, ShareSession session) {
      this.context = context;
      this.session = session;
      leaseMs = queues.find(session.group()).map(group -> group.getConfig().getLeaseMs()).orElse(0);
      settlements = new ShareSettlements(queues, context, session, leaseMs);
      account = memory.accountOf(context);
    }

    private RequestedTopic topic(Uuid id) {
      return topics.computeIfAbsent(
          id, key -> RequestedTopic.byId(cluster, context, Permission.PERMISSION_TOPIC_READ, id));
    }

    void settle(Uuid id, int partition, List<AcknowledgementBatch> batches) {
      PartitionData row = response.row(id, partition);
      if (!batches.isEmpty()) {
        parts.add(
            settlements
                .settle(topic(id), partition, batches)
                .thenAccept(
                    error -> {
                      if (error.isFailure()) {
                        row.setAcknowledgeErrorCode(error.error().code())
                            .setAcknowledgeErrorMessage(error.message());
                      }
                    }));
      }
    }

    /**
     * If the connection closed meanwhile, this request may have put leases into the closed session.
     */
    CompletableFuture<?> end(int epoch) {
      return Async.all(parts)
          .thenComposeAsync(
              done ->
                  epoch == ShareSession.FINAL_EPOCH || context.call().context().isCancelled()
                      ? ShareSettlements.close(queues, context.call(), session)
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
              .setMaxRecords(Math.min(records, ShareSettlements.RECORDS_OF_CALL_MAX))
              .setMaxBytes(Math.max(1, Math.min(request.maxBytes(), account.floorBytes())))
              .build();
      List<Source> sources = new ArrayList<>();
      session
          .topics()
          .forEach(
              (id, partitions) -> {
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

    /** The connection, the caller's right or the memory may have gone while the call waited. */
    private CompletableFuture<Void> deliver(Source source, List<LeasedRecord> records) {
      if (records.isEmpty()) {
        return CompletableFuture.completedFuture(null);
      }
      if (context.call().context().isCancelled()
          || !context.shows(Permission.PERMISSION_GROUP_USE, session.group())
          || records.size() > session.roomForLeases()
          || !account.tryHold(ShareRecords.bytesOf(records))) {
        settlements.giveBack(source.topic.name(), records);
        return pause();
      }
      session.hold(source.topic, records, leaseMs);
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
