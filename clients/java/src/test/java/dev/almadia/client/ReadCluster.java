// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.GetServerInfoRequest;
import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.GoingAway;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.ListPartitionsResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RoutingHint;
import dev.almadia.v1.ServerLimits;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import dev.almadia.v1.SubscribedRecords;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Brokers of one cluster and a topic without end: the record at an offset has that offset as its
 * value. Each broker reads any partition, and says who leads it.
 */
final class ReadCluster implements AutoCloseable {
  private static final int RECORDS_PER_MESSAGE = 10;

  /** Messages are large enough to stay in the transport's buffers. */
  private static final ByteString PADDING = ByteString.copyFrom(new byte[2_000]);

  private final List<Node> nodes = new ArrayList<>();

  /** By partition: id of the broker that leads it. */
  final AtomicIntegerArray leaders;

  private final int callsPerConnection;

  /** Brokers 1, 2, ... lead the partitions in turn. */
  ReadCluster(int brokers, int partitions) throws IOException {
    this(brokers, partitions, ScriptedServer.CALLS_PER_CONNECTION);
  }

  ReadCluster(int brokers, int partitions, int callsPerConnection) throws IOException {
    this.callsPerConnection = callsPerConnection;
    this.leaders = new AtomicIntegerArray(partitions);
    for (int id = 1; id <= brokers; id++) {
      nodes.add(new Node(id));
    }
    for (int partition = 0; partition < partitions; partition++) {
      leaders.set(partition, partition % brokers + 1);
    }
  }

  Node node(int id) {
    return nodes.get(id - 1);
  }

  /** Whether each partition is read at its leader, and nowhere else. */
  boolean isReadAtLeaders() {
    for (int partition = 0; partition < leaders.length(); partition++) {
      for (Node node : nodes) {
        if (node.streams.containsKey(partition) != (node.id == leaders.get(partition))) {
          return false;
        }
      }
    }
    return true;
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.server.close());
  }

  /** A broker. */
  final class Node extends ConsumerServiceGrpc.ConsumerServiceImplBase {
    final ScriptedServer server;

    /** Names of the calls that came, in order. */
    final List<String> calls = new CopyOnWriteArrayList<>();

    /** By partition: the stream that reads it here. */
    final Map<Integer, Reading> streams = new ConcurrentHashMap<>();

    /** Address that the others tell of it. */
    volatile String endpoint;

    volatile String clusterId = "this";

    /** Whether it refuses to read. */
    volatile boolean isBroken;

    /** Whether ListPartitions is answered, refused, or held back. */
    volatile Listing listing = Listing.REFUSED;

    /** Sends the answer that was held back. */
    final CompletableFuture<Runnable> heldAnswer = new CompletableFuture<>();

    /** The partitions that were ever subscribed here. */
    final Set<Integer> subscribed = ConcurrentHashMap.newKeySet();

    private final int id;

    Node(int id) throws IOException {
      this.id = id;
      this.server =
          new ScriptedServer(callsPerConnection, this, new Identity(this), new Topics(this));
      this.endpoint = server.address().toString();
    }

    private int callsMax() {
      return callsPerConnection;
    }

    @Override
    public void subscribe(SubscribeRequest request, StreamObserver<SubscribeResponse> out) {
      calls.add("Subscribe");
      if (isBroken) {
        out.onError(Status.NOT_FOUND.withDescription("no such topic").asRuntimeException());
        return;
      }
      subscribed.addAll(request.getPartitionsList());
      List<Long> offsets =
          request.getStartOffsetsCount() > 0
              ? request.getStartOffsetsList()
              : List.of(request.getStart().getOffset());
      var call = (ServerCallStreamObserver<SubscribeResponse>) out;
      var reading = new Reading(request.getPartitionsList(), offsets, call);
      request.getPartitionsList().forEach(partition -> streams.put(partition, reading));
      call.setOnCancelHandler(() ->
          request.getPartitionsList().forEach(partition -> streams.remove(partition, reading)));
      call.setOnReadyHandler(reading::send);
    }

    @Override
    public void fetch(FetchRequest request, StreamObserver<FetchResponse> out) {
      calls.add("Fetch");
      Node leader = node(leaders.get(request.getPartition()));
      out.onNext(
          FetchResponse.newBuilder()
              .setHint(
                  RoutingHint.newBuilder()
                      .setLeaderBrokerId(leader.id)
                      .setEndpoint(leader.endpoint))
              .build());
      out.onCompleted();
    }
  }

  enum Listing {
    ANSWERED,
    REFUSED,
    HELD
  }

  /** Says who leads each partition. */
  private final class Topics extends TopicServiceGrpc.TopicServiceImplBase {
    private final Node node;

    private Topics(Node node) {
      this.node = node;
    }

    @Override
    public void listPartitions(
        ListPartitionsRequest request, StreamObserver<ListPartitionsResponse> out) {
      switch (node.listing) {
        case ANSWERED -> answer(out);
        case REFUSED -> out.onError(Status.PERMISSION_DENIED.asRuntimeException());
        case HELD -> node.heldAnswer.complete(() -> answer(out));
      }
    }

    private void answer(StreamObserver<ListPartitionsResponse> out) {
      ListPartitionsResponse.Builder page = ListPartitionsResponse.newBuilder();
      for (int number = 0; number < leaders.length(); number++) {
        page.addPartitionsBuilder().setPartition(number).setLeaderBrokerId(leaders.get(number));
      }
      out.onNext(page.build());
      out.onCompleted();
    }
  }

  /** Says who a broker is. */
  private static final class Identity extends ClusterServiceGrpc.ClusterServiceImplBase {
    private final Node node;

    private Identity(Node node) {
      this.node = node;
    }

    @Override
    public void getServerInfo(
        GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> out) {
      node.calls.add("GetServerInfo");
      out.onNext(
          GetServerInfoResponse.newBuilder()
              .setClusterId(node.clusterId)
              .setBrokerId(node.id)
              .setLimits(ServerLimits.newBuilder().setMaxCallsPerConnection(node.callsMax()))
              .build());
      out.onCompleted();
    }
  }

  /** Sends as much as the reader takes, of one partition after the other. */
  final class Reading {
    private final List<Integer> partitions;
    private final long[] nextOffsets;
    private final ServerCallStreamObserver<SubscribeResponse> out;
    private int turn;

    private Reading(
        List<Integer> partitions,
        List<Long> offsets,
        ServerCallStreamObserver<SubscribeResponse> out) {
      this.partitions = partitions;
      this.nextOffsets = offsets.stream().mapToLong(Long::longValue).toArray();
      this.out = out;
    }

    private synchronized void send() {
      while (out.isReady() && !out.isCancelled()) {
        int place = turn++ % partitions.size();
        int partition = partitions.get(place);
        StoredBatch batch = batch(nextOffsets[place]);
        nextOffsets[place] += RECORDS_PER_MESSAGE;
        out.onNext(
            SubscribeResponse.newBuilder()
                .setRecords(
                    SubscribedRecords.newBuilder()
                        .setPartition(partition)
                        .addBatches(batch)
                        .setNextOffset(nextOffsets[place])
                        .setHighWatermark(Long.MAX_VALUE)
                        .setServedBy(leaders.get(partition)))
                .build());
      }
    }

    /** The broker is drained. */
    synchronized void goAway() {
      out.onNext(
          SubscribeResponse.newBuilder().setGoingAway(GoingAway.getDefaultInstance()).build());
    }
  }

  private static StoredBatch batch(long firstOffset) {
    List<Record> records = new ArrayList<>();
    for (int i = 0; i < RECORDS_PER_MESSAGE; i++) {
      ByteString value = ByteString.copyFromUtf8(String.valueOf(firstOffset + i));
      records.add(Record.newBuilder().setValue(value).setKey(PADDING).build());
    }
    RecordBatch batch = Batches.of(records);
    return StoredBatch.newBuilder()
        .setFirstOffset(firstOffset)
        .setRecords(batch.getRecords())
        .setCrc32C(batch.getCrc32C())
        .setRecordCount(records.size())
        .build();
  }
}
