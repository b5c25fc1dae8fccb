// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.KeyFindings;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.FindKeyRequest;
import dev.almadia.internal.v1.FindKeyResponse;
import dev.almadia.internal.v1.KeyServiceGrpc;
import dev.almadia.v1.GetLatestResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Finds the newest record or tombstone of a key in all partitions of a topic. Producers hash keys
 * differently, and added partitions move them, so one partition proves nothing. Any thread; nothing
 * blocks.
 *
 * <p>A search makes one call to each leading broker, and gets at most one record from each. It
 * fails unless all partitions answer.
 */
public final class KeySearch {
  /** One search has at most so many tasks in a broker's read pool, and holds as many records. */
  private static final int READS_MAX = 4;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final LocalPartitions partitions;
  private final TopicLookup topics;

  private record Led(int number, Partition partition) {}

  KeySearch(Leaders leaders, LocalPartitions partitions) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.partitions = partitions;
    this.topics = new TopicLookup(broker);
  }

  /** The service that answers the searches of other brokers. */
  public ServerServiceDefinition forBrokers() {
    return ServerServiceDefinition.builder(KeyServiceGrpc.getServiceDescriptor())
        .addMethod(
            KeyServiceGrpc.getFindKeyMethod(),
            Answers.unary((request, call) ->
                topics
                    .find(request.getTopic(), request.getPartitionsList(), call)
                    .thenCompose(topic ->
                        findHere(topic, request.getKey(), request.getPartitionsList(), call))))
        .build();
  }

  CompletableFuture<GetLatestResponse> inAll(TopicImage topic, ByteString key, CallContext call) {
    return Async.ifAccepted(TopicCompaction.checkOn(topic), _ -> ask(topic, key, call));
  }

  private CompletableFuture<GetLatestResponse> ask(
      TopicImage topic, ByteString key, CallContext call) {
    KeyFindings findings = KeyFindings.of(topic, key.toByteArray());
    return LeaderFanOut.start(
            new LeaderFanOut.Asker(
                broker, Hop.PROXY, call.context(), leaders.budget(call.deadline())),
            topic.partitions().size(),
            new AtLeaders(topic, key, call))
        .thenApply(answers ->
            findings.responseOf(
                answers.stream()
                    .map(Decision::value)
                    .reduce(KeyFindings.NOTHING, findings::merge)));
  }

  /** Confirms all leaderships at once, and reads only if each is confirmed. */
  private CompletableFuture<FindKeyResponse> findHere(
      TopicImage topic, ByteString key, List<Integer> numbers, CallContext call) {
    KeyFindings findings = KeyFindings.of(topic, key.toByteArray());
    int laneLength = Math.max(1, Math.ceilDiv(numbers.size(), READS_MAX));
    return Async.all(numbers.stream().map(number -> confirm(topic, number)).toList())
        .thenCompose(all ->
            Async.all(
                Lists.partition(all, laneLength).stream()
                    .map(lane -> readInTurn(topic, key, lane, call))
                    .toList()))
        .thenApply(lanes -> lanes.stream().reduce(KeyFindings.NOTHING, findings::merge));
  }

  private CompletableFuture<Led> confirm(TopicImage topic, int number) {
    // The asking broker has seen compaction on. If this one has not yet, the search is repeated.
    if (!TopicCompaction.isOn(topic.config())
        || !(leaders.route(topic, number, Hop.FORWARDED) instanceof Route.Local local)) {
      return Async.refused(Errors.noLeader(topic.name(), number));
    }
    Partition partition = partitions.get(local.raftGroupId());
    return partition.confirmLeader().thenApply(_ -> new Led(number, partition));
  }

  private CompletableFuture<FindKeyResponse> readInTurn(
      TopicImage topic, ByteString key, List<Led> lane, CallContext call) {
    KeyFindings findings = KeyFindings.of(topic, key.toByteArray());
    CompletableFuture<FindKeyResponse> start = new CompletableFuture<>();
    CompletableFuture<FindKeyResponse> newest = start;
    for (Led led : lane) {
      newest =
          newest.thenCompose(before ->
              call.context().isCancelled()
                  ? Async.refused(Errors.noLeader(topic.name(), led.number()))
                  : read(topic, led.number(), led.partition(), key, call)
                      .thenApply(found -> findings.merge(before, found)));
    }
    start.complete(KeyFindings.NOTHING);
    return newest;
  }

  /** Looks the key up in one partition, whose leadership is confirmed. */
  CompletableFuture<FindKeyResponse> read(
      TopicImage topic, int number, Partition partition, ByteString key, CallContext call) {
    return partition.read(
        broker.readPool().of(call.caller()), () -> findingOf(topic, number, partition, key));
  }

  private FindKeyResponse findingOf(
      TopicImage topic, int number, Partition partition, ByteString key) {
    Partition.Latest latest = partition.latest(key);
    GetLatestResponse.Builder response =
        GetLatestResponse.newBuilder()
            .setPartition(number)
            .setLostRecords(partition.lostFrom(latest == null ? 0 : latest.batch().firstOffset()));
    if (latest == null) {
      return FindKeyResponse.newBuilder().setLatest(response).build();
    }
    StoredBatches.Stored batch = latest.batch();
    Record record = recordOf(batch);
    if (!latest.isTombstone()) {
      broker.measurements().traffic().read(topic, 1, batch.records().length());
      response.setRecord(record);
    }
    response
        .setDeleted(latest.isTombstone())
        .setOffset(batch.firstOffset())
        .setAppendTimeMs(batch.appendTimeMs())
        .setTransactionIdBytes(ByteSlices.share(batch.transaction().id()));
    boolean isMirrored = batch.firstOffset() < partition.mirrorState().getCopiedOffset();
    return FindKeyResponse.newBuilder()
        .setLatest(response)
        .setWrittenMs(
            KeyFindings.writtenMs(
                batch.appendTimeMs(), record.getTimestampMs(), topic.createTimeMs(), isMirrored))
        .build();
  }

  private static Record recordOf(StoredBatches.Stored batch) {
    try {
      return RecordSet.parseFrom(ByteSlices.share(batch.records())).getRecords(0);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a stored record cannot be parsed", e);
    }
  }

  /** An item is the number of a partition. */
  private final class AtLeaders implements LeaderFanOut.Steps<FindKeyResponse> {
    private final TopicImage topic;
    private final ByteString key;
    private final CallContext call;

    private AtLeaders(TopicImage topic, ByteString key, CallContext call) {
      this.topic = topic;
      this.key = key;
      this.call = call;
    }

    @Override
    public Route route(int item) {
      return leaders.route(topic, item, Hop.PROXY);
    }

    @Override
    public CompletableFuture<List<Decision<FindKeyResponse>>> runLocally(List<Integer> items) {
      return findHere(topic, key, items, call).thenApply(found -> answersOf(found, items));
    }

    @Override
    public CompletableFuture<List<Decision<FindKeyResponse>>> forward(
        int brokerId, List<Integer> items) {
      FindKeyRequest.Builder request = FindKeyRequest.newBuilder().setTopic(topic.name());
      return leaders
          .forwarder()
          .unary(
              Leaders.at(brokerId, topic),
              KeyServiceGrpc.getFindKeyMethod(),
              request.setKey(key).addAllPartitions(items).build(),
              Forwarder.Effect.READ,
              call.deadline())
          .thenApply(found -> answersOf(found, items));
    }

    @Override
    public BrokerError noAnswer(int item) {
      return Errors.noLeader(topic.name(), item);
    }

    /** A broker has merged the findings of its partitions, so the first stands for all. */
    private static List<Decision<FindKeyResponse>> answersOf(
        FindKeyResponse found, List<Integer> items) {
      return IntStream.range(0, items.size())
          .mapToObj(i -> Decision.accept(i == 0 ? found : KeyFindings.NOTHING))
          .toList();
    }
  }
}
