// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.broker.partition.kafka.KafkaFetches;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.internal.v1.FetchKafkaRequest;
import dev.almadia.internal.v1.KafkaRead;
import dev.almadia.internal.v1.KafkaReadResult;
import dev.almadia.kafka.api.ApiHandler;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.kafka.api.SharedRecords;
import dev.almadia.v1.Permission;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/** Answers Fetch. A request runs on its connection's event loop. */
final class FetchApiHandler implements ApiHandler<FetchRequestData, FetchResponseData> {
  private static final short STORAGE_ERROR_VERSION = 6;
  private static final short REDIRECT_VERSION = 16;
  private static final int WAIT_MS_MAX = 30_000;

  /** Delays a response that has lost its records for lack of memory. */
  private static final long EXHAUSTED_PAUSE_MS = 100;

  private final ClusterView cluster;
  private final KafkaData data;
  private final FetchSessions sessions;
  private final ResponseMemory memory;
  private final boolean usesSendfile;

  FetchApiHandler(
      ClusterView cluster, KafkaData data, ResponseMemory memory, boolean usesSendfile) {
    this.cluster = cluster;
    this.data = data;
    this.sessions = new FetchSessions(data.broker().memory());
    this.memory = memory;
    this.usesSendfile = usesSendfile;
  }

  @Override
  public CompletableFuture<FetchResponseData> handle(
      RequestContext context, FetchRequestData request) {
    FetchSession session = sessions.find(context, request);
    synchronized (session) {
      Errors error = session.check(request, context.version());
      return error == Errors.NONE
          ? new Fetch(context, session).start(request)
          : CompletableFuture.completedFuture(new FetchResponseData().setErrorCode(error.code()));
    }
  }

  /** One partition of a request; it is read if its error is NONE. */
  private record Part(FetchSession.Key key, RequestedTopic topic, Errors error) {}

  private final class Fetch {
    private final RequestContext context;
    private final FetchSession session;
    private final ResponseMemory.Account account;
    private final List<Part> parts = new ArrayList<>();
    private final FetchResponseData response = new FetchResponseData();
    private final OvertakenPartitions overtaken;
    private boolean isCommitted;

    private Fetch(RequestContext context, FetchSession session) {
      this.context = context;
      this.session = session;
      overtaken = OvertakenPartitions.of(context);
      account = memory.accountOf(context);
      account.setTakesFiles(usesSendfile && context.takesFiles());
    }

    private CompletableFuture<FetchResponseData> start(FetchRequestData request) {
      isCommitted = request.isolationLevel() == IsolationLevel.READ_COMMITTED.id();
      // A follower gets the error that Kafka has for a client without a broker's rights.
      boolean claimsReplica = request.replicaId() >= 0 || request.replicaState().replicaId() >= 0;
      FetchKafkaRequest.Builder fetch =
          FetchKafkaRequest.newBuilder()
              .setMinBytes(request.minBytes())
              .setReadCommitted(isCommitted)
              .setRack(cluster.servesRack(request.rackId()) ? request.rackId() : "")
              .setMaxBytes(context.withinReadQuota(request.maxBytes()))
              .setMaxWaitMs(Math.max(0, Math.min(request.maxWaitMs(), WAIT_MS_MAX)));
      Map<FetchSession.TopicKey, RequestedTopic> topics = new HashMap<>();
      session
          .update(
              request,
              context.version(),
              () ->
                  sessions.register(context, session, 1 + data.broker().random(Integer.MAX_VALUE)))
          .forEach((key, wanted) -> {
            RequestedTopic topic = topics.computeIfAbsent(key.topic(), this::find);
            Errors error =
                claimsReplica
                    ? Errors.TOPIC_AUTHORIZATION_FAILED
                    : topic.check(key.partition(), wanted.leaderEpoch());
            parts.add(new Part(key, topic, error));
            if (error == Errors.NONE) {
              fetch.addReads(
                  KafkaRead.newBuilder()
                      .setGroupId(topic.groupId(key.partition()))
                      .setOffset(wanted.offset())
                      .setMaxBytes(wanted.bytesMax()));
            } else if (error == Errors.FENCED_LEADER_EPOCH
                || error == Errors.UNKNOWN_LEADER_EPOCH) {
              fetch.clearMaxWaitMs();
            }
          });
      if (fetch.getReadsCount() == 0) {
        fetch.clearMaxWaitMs();
      }
      return data.fetches()
          .fetch(fetch.build(), account, context.call(), context.executor())
          .thenCompose(this::hold)
          .thenApplyAsync(this::respond, context.executor());
    }

    private RequestedTopic find(FetchSession.TopicKey key) {
      return context.version() >= FetchSession.TOPIC_ID_VERSION
          ? RequestedTopic.byId(cluster, context, Permission.PERMISSION_TOPIC_READ, key.id())
          : RequestedTopic.byName(cluster, context, Permission.PERMISSION_TOPIC_READ, key.name());
    }

    /** Counts the records until the response has left. Any thread. */
    private CompletableFuture<List<KafkaReadResult>> hold(List<KafkaReadResult> results) {
      if (!account.tryHold(KafkaFetches.bytesOf(results))) {
        List<KafkaReadResult> empty =
            results.stream()
                .map(
                    result -> result.toBuilder().clearPieces().clearRanges().clearAborted().build())
                .toList();
        return Async.pause(data.broker(), EXHAUSTED_PAUSE_MS).thenApply(_ -> empty);
      }

      return CompletableFuture.completedFuture(results);
    }

    private FetchResponseData respond(List<KafkaReadResult> results) {
      Iterator<KafkaReadResult> next = results.iterator();
      Map<FetchSession.TopicKey, FetchableTopicResponse> topics = new LinkedHashMap<>();
      for (Part part : parts) {
        PartitionData answer =
            part.error() == Errors.NONE ? answerOf(part, next.next()) : refusal(part.error());
        answer.setPartitionIndex(part.key().partition());
        if (context.version() >= REDIRECT_VERSION) {
          part.topic()
              .redirect(
                  answer.partitionIndex(),
                  answer.errorCode(),
                  (node, epoch) -> redirect(answer, node, epoch));
        }
        if (session.isNews(part.key(), answer)) {
          topics
              .computeIfAbsent(
                  part.key().topic(),
                  key -> new FetchableTopicResponse().setTopic(key.name()).setTopicId(key.id()))
              .partitions()
              .add(answer);
        }
      }
      return response.setSessionId(session.id()).setResponses(List.copyOf(topics.values()));
    }

    private PartitionData answerOf(Part part, KafkaReadResult result) {
      long topicId = part.topic().image().topicId();
      overtaken.remove(topicId, part.key().partition());
      if (result.hasFailure()) {
        BrokerError failure = Failures.errorOf(result.getFailure());
        Errors error = KafkaErrors.of(failure);
        if (error == Errors.OFFSET_OUT_OF_RANGE && asksForRemovedRecords(failure)) {
          overtaken.add(topicId, part.key().partition());
        }
        // The Java consumer throws at a code that it does not expect in a fetch.
        boolean isUnexpected =
            error == Errors.REQUEST_TIMED_OUT
                || (error == Errors.KAFKA_STORAGE_ERROR
                    && context.version() < STORAGE_ERROR_VERSION);
        return refusal(isUnexpected ? Errors.NOT_LEADER_OR_FOLLOWER : error);
      }
      List<ByteBuffer> pieces = new ArrayList<>(result.getPiecesCount());
      for (ByteString piece : result.getPiecesList()) {
        ByteSlice bytes = ByteSlices.of(piece);
        pieces.add(ByteBuffer.wrap(bytes.array(), bytes.offset(), bytes.length()));
      }
      List<FetchResponseData.AbortedTransaction> aborted = new ArrayList<>();
      for (int at = 0; at < result.getAbortedCount(); at += 2) {
        aborted.add(
            new FetchResponseData.AbortedTransaction()
                .setProducerId(result.getAborted(at))
                .setFirstOffset(result.getAborted(at + 1)));
      }
      return new PartitionData()
          .setHighWatermark(result.getHighWatermark())
          .setLastStableOffset(result.getHighWatermark() - result.getUnstableOffsets())
          .setAbortedTransactions(isCommitted ? aborted : null)
          .setPreferredReadReplica(
              result.getPreferredBrokerId() == 0
                  ? ClusterView.UNKNOWN
                  : cluster.nodeIdOf(result.getPreferredBrokerId()))
          .setLogStartOffset(result.getLogStartOffset())
          .setRecords(new SharedRecords(pieces, result.getRangesList()));
    }

    private static boolean asksForRemovedRecords(BrokerError outOfRange) {
      long offset = Long.parseLong(outOfRange.metadata().getOrDefault("requested", "-1"));
      return offset >= 0
          && offset < Long.parseLong(outOfRange.metadata().getOrDefault("log_start_offset", "0"));
    }

    private static PartitionData refusal(Errors error) {
      boolean isFromLog =
          error == Errors.OFFSET_OUT_OF_RANGE
              || error == Errors.FENCED_LEADER_EPOCH
              || error == Errors.UNKNOWN_LEADER_EPOCH;
      return new PartitionData()
          .setErrorCode(error.code())
          .setHighWatermark(-1)
          .setAbortedTransactions(isFromLog ? null : List.of())
          .setRecords(SharedRecords.EMPTY);
    }

    private void redirect(PartitionData answer, Node node, int epoch) {
      answer.currentLeader().setLeaderId(node.id()).setLeaderEpoch(epoch);
      if (response.nodeEndpoints().find(node.id()) == null) {
        response
            .nodeEndpoints()
            .add(
                new FetchResponseData.NodeEndpoint()
                    .setNodeId(node.id())
                    .setHost(node.host())
                    .setPort(node.port())
                    .setRack(node.rack()));
      }
    }
  }
}
