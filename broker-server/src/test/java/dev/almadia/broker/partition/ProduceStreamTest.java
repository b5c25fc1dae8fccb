// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.produce.DataLimits;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.Latest;
import dev.almadia.v1.PartitionLeader;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceStreamAck;
import dev.almadia.v1.ProduceStreamBatch;
import dev.almadia.v1.ProduceStreamBundle;
import dev.almadia.v1.ProduceStreamOpen;
import dev.almadia.v1.ProduceStreamRequest;
import dev.almadia.v1.ProduceStreamResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** ProduceStream against three brokers with real Raft, RocksDB and gRPC. */
@Tag("integration")
class ProduceStreamTest {
  private static final int UNREAD = 5_000;

  private static LiveCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = new LiveCluster(directory, 3, new DataLimits(256L << 20, 64 << 10, 32, HANG_MS));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void acksComeInOrderAndTheLogHasTheOrderOfTheStream() {
    cluster.createTopic("stream", 3);
    for (int broker = 1; broker <= 3; broker++) {
      Stream stream = new Stream(broker, "stream");
      for (int i = 0; i < 600; i++) {
        stream.send(i, i % 3, broker + "-" + i);
      }
      stream.out.onCompleted();
      stream.awaitEnd();

      assertThat(stream.failure).isNull();
      assertThat(stream.acked())
          .containsExactlyElementsOf(LongStream.range(0, 600).boxed().toList());
    }

    Map<Integer, List<String>> logs = readAll("stream");
    for (int partition = 0; partition < 3; partition++) {
      int first = partition;
      assertThat(logs.get(partition))
          .containsExactlyElementsOf(
              IntStream.rangeClosed(1, 3)
                  .boxed()
                  .flatMap(broker ->
                      IntStream.range(0, 600)
                          .filter(i -> i % 3 == first)
                          .mapToObj(i -> broker + "-" + i))
                  .toList());
    }
  }

  @Test
  void anOpenedStreamNamesTheLeaderOfEachPartition() {
    cluster.createTopic("led", 7);
    await()
        .untilAsserted(() -> {
          Stream stream = new Stream(1, "led");
          stream.out.onCompleted();
          stream.awaitEnd();

          List<Integer> named = new ArrayList<>();
          for (PartitionLeader leader : stream.received.get(0).getOpened().getLeadersList()) {
            int id = leader.getBrokerId();
            assertThat(leader.getEndpoint())
                .isEqualTo(cluster.image().brokers().get(id).endpoint());
            assertThat(leader.getPartitionsList())
                .allMatch(partition -> cluster.leaderOf("led", partition).brokerId() == id);
            named.addAll(leader.getPartitionsList());
          }
          assertThat(named).containsExactlyInAnyOrder(0, 1, 2, 3, 4, 5, 6);
        });
  }

  @Test
  void everyAckNamesTheOffsetsOfItsOwnRecords() {
    cluster.createTopic("offsets", 2);
    Stream stream = new Stream(cluster.otherThanLeader("offsets", 0), "offsets");
    for (int i = 0; i < 200; i++) {
      RecordSet.Builder set = RecordSet.newBuilder();
      for (int r = 0; r <= i % 4; r++) {
        set.addRecords(
            Record.newBuilder()
                .setKey(DataServicesTest.utf8("k" + (i + r)))
                .setValue(DataServicesTest.utf8(i + "." + r)));
      }
      stream.send(
          ProduceStreamBatch.newBuilder()
              .setBatchId(i)
              .setBatch(RecordBatch.newBuilder().setRecords(set))
              .build());
    }
    stream.out.onCompleted();
    stream.awaitEnd();

    Map<Integer, List<String>> logs = readAll("offsets");
    assertThat(stream.acked()).hasSize(200);
    int records = 0;
    for (ProduceStreamResponse response : stream.received) {
      for (PartitionResult result : response.getAck().getResultsList()) {
        for (int r = 0; r < result.getRecordIndexesCount(); r++) {
          assertThat(logs.get(result.getPartition()).get((int) result.getFirstOffset() + r))
              .isEqualTo(response.getAck().getBatchId() + "." + result.getRecordIndexes(r));
          records++;
        }
      }
    }
    assertThat(records).isEqualTo(logs.values().stream().mapToInt(List::size).sum());
  }

  @Test
  void theFirstBadBatchEndsTheStreamAfterTheAcksOfThoseBefore() {
    cluster.createTopic("fails", 1);
    Stream stream = new Stream(1, "fails");
    for (int i = 1; i <= 5; i++) {
      stream.send(i, 0, "good" + i);
    }
    stream.send(6, 4, "no such partition");
    stream.send(7, 0, "behind");
    stream.awaitEnd();

    assertThat(Statuses.nameOf(Statuses.errorOf(stream.failure).reason()))
        .isEqualTo("PARTITION_NOT_FOUND");
    assertThat(Statuses.errorOf(stream.failure).metadata()).containsEntry("batch_id", "6");
    assertThat(stream.acked()).containsExactly(1L, 2L, 3L, 4L, 5L);
    assertThat(readAll("fails").get(0))
        .containsExactly("good1", "good2", "good3", "good4", "good5");
  }

  @Test
  void streamsThatDoNotFollowTheRulesAreEnded() {
    cluster.createTopic("rules", 1);

    Stream twice = new Stream(1, "rules");
    twice.send(5, 0, "a");
    twice.send(5, 0, "b");
    Stream reopened = new Stream(1, "rules");
    reopened.open("rules");
    Stream unknown = new Stream(1, "nothing-like-it");
    Stream unopened = new Stream(1, null);
    unopened.send(1, 0, "a");

    for (Stream stream : List.of(twice, reopened, unopened)) {
      stream.awaitEnd();
      assertThat(Statuses.nameOf(Statuses.errorOf(stream.failure).reason()))
          .isEqualTo("INVALID_ARGUMENT");
    }
    unknown.awaitEnd();
    assertThat(Statuses.nameOf(Statuses.errorOf(unknown.failure).reason()))
        .isEqualTo("TOPIC_NOT_FOUND");
    assertThat(twice.acked()).containsExactly(5L);
  }

  @Test
  void bundlesKeepTheStreamsOrderAlsoIfTheyExceedTheWindow() {
    cluster.createTopic("bundled", 3);
    Stream stream = new Stream(1, "bundled");

    stream.out.onNext(bundle(0, 256, id -> id % 3));
    stream.send(256, 256 % 3, "v256");
    stream.out.onNext(bundle(257, 500, id -> id % 3));
    stream.out.onCompleted();
    stream.awaitEnd();

    assertThat(stream.failure).isNull();
    assertThat(stream.received.get(0).getOpened().getAcceptsBundles()).isTrue();
    assertThat(stream.acked()).containsExactlyElementsOf(LongStream.range(0, 500).boxed().toList());
    assertThat(stream.received.stream().filter(ProduceStreamResponse::hasAck))
        .extracting(response -> response.getAck().getBatchId())
        .containsExactly(256L);
    assertThat(stream.received).as("acks share messages").hasSizeLessThan(250);
    assertThat(readAll("bundled").get(1))
        .containsExactlyElementsOf(
            IntStream.range(0, 500).filter(id -> id % 3 == 1).mapToObj(id -> "v" + id).toList());
  }

  @Test
  void aBadBatchOfABundleEndsTheStreamAfterTheAcksOfThoseBefore() {
    cluster.createTopic("bad-bundle", 1);
    Stream stream = new Stream(1, "bad-bundle");

    stream.out.onNext(bundle(1, 6, id -> id == 4 ? 9 : 0));
    stream.awaitEnd();

    assertThat(Statuses.errorOf(stream.failure).metadata()).containsEntry("batch_id", "4");
    assertThat(stream.acked()).containsExactly(1L, 2L, 3L);
    assertThat(readAll("bad-bundle").get(0)).containsExactly("v1", "v2", "v3");
  }

  @Test
  void aBundleOutsideItsLimitsIsRefusedAsAWhole() {
    cluster.createTopic("big-bundle", 1);
    ProduceStreamRequest.Builder large = bundle(0, 1, id -> 0).toBuilder();
    large.getBundleBuilder().addBatches(batch(1, 0, "x".repeat(256 << 10)).getBatch());

    for (var request : List.of(bundle(0, 0, id -> 0), bundle(0, 257, id -> 0), large.build())) {
      Stream stream = new Stream(1, "big-bundle");
      stream.out.onNext(request);
      stream.awaitEnd();

      assertThat(Statuses.errorOf(stream.failure).message()).contains("1 to 256 batches");
    }
    assertThat(readAll("big-bundle")).isEmpty();
  }

  @Test
  void aStuckBatchDoesNotHoldBackTheAcksBeforeItInItsBundle() {
    cluster.createTopic("stuck", 2);
    Stream stream = new Stream(1, "stuck");
    cluster.setMuted(cluster.groupOf("stuck", 1));
    try {
      stream.out.onNext(bundle(0, 3, id -> id / 2));

      await().until(() -> stream.acked().equals(List.of(0L, 1L)));
    } finally {
      stream.out.onError(new IllegalStateException("enough"));
      cluster.setMuted(-1);
    }
  }

  @Test
  void whatIsHeldIsGivenBackAlsoWhenTheClientGoesAway() {
    cluster.createTopic("away", 1);
    Stream stream = new Stream(2, "away");
    for (int i = 0; i < 100; i++) {
      stream.send(i, 0, "x".repeat(5000));
    }
    stream.out.onError(new IllegalStateException("enough"));

    await()
        .until(() -> IntStream.rangeClosed(1, 3).allMatch(b -> cluster.broker(b).heldBytes() == 0));
  }

  @Test
  void fromAClientThatDoesNotReadItsAcksNoMoreIsTakenUntilItDoes() {
    cluster.createTopic("unread", 1);
    ManagedChannel narrow =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.broker(1).port())
            .usePlaintext()
            .flowControlWindow(1 << 10)
            .build();
    AtomicLong acked = new AtomicLong();
    AtomicReference<ClientCallStreamObserver<ProduceStreamRequest>> call = new AtomicReference<>();
    var unused =
        ProducerServiceGrpc.newStub(narrow)
            .produceStream(
                new ClientResponseObserver<ProduceStreamRequest, ProduceStreamResponse>() {
                  @Override
                  public void beforeStart(ClientCallStreamObserver<ProduceStreamRequest> started) {
                    started.disableAutoRequestWithInitial(0);
                    call.set(started);
                  }

                  @Override
                  public void onNext(ProduceStreamResponse response) {
                    acked.addAndGet(response.hasAck() ? 1 : 0);
                  }

                  @Override
                  public void onError(Throwable thrown) {
                    // The count will be wrong.
                  }

                  @Override
                  public void onCompleted() {
                    // The count says it.
                  }
                });
    call.get().onNext(open("unread"));
    for (int i = 0; i < UNREAD; i++) {
      call.get().onNext(batch(i, 0, "v" + i));
    }

    LongSupplier end =
        () -> cluster.leaderOf("unread", 0).node().view(cluster.groupOf("unread", 0)).commitIndex();
    AtomicLong before = new AtomicLong();
    await()
        .during(Duration.ofMillis(500))
        .until(() -> before.getAndSet(end.getAsLong()) == end.getAsLong() && before.get() > 10);
    assertThat(readAll("unread").get(0)).hasSizeLessThan(UNREAD / 2);

    call.get().request(Integer.MAX_VALUE);
    await().until(() -> acked.get() == UNREAD);
    narrow.shutdownNow();
  }

  static Map<Integer, List<String>> readAll(String topic) {
    return readAll(cluster, 1, topic);
  }

  static Map<Integer, List<String>> readAll(LiveCluster cluster, int broker, String topic) {
    Iterator<SubscribeResponse> messages =
        ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(broker))
            .subscribe(
                SubscribeRequest.newBuilder()
                    .setTopic(topic)
                    .setStart(Position.newBuilder().setEarliest(Earliest.getDefaultInstance()))
                    .setStop(Position.newBuilder().setLatest(Latest.getDefaultInstance()))
                    .build());
    Map<Integer, List<String>> logs = new TreeMap<>();
    messages.forEachRemaining(message -> {
      for (StoredBatch batch : message.getRecords().getBatchesList()) {
        List<String> log =
            logs.computeIfAbsent(message.getRecords().getPartition(), p -> new ArrayList<>());
        assertThat(batch.getFirstOffset()).isEqualTo(log.size());
        batch.getRecords().getRecordsList().forEach(r -> log.add(r.getValue().toStringUtf8()));
      }
    });
    return logs;
  }

  private static ProduceStreamRequest open(String topic) {
    return ProduceStreamRequest.newBuilder()
        .setOpen(ProduceStreamOpen.newBuilder().setTopic(topic))
        .build();
  }

  private static ProduceStreamRequest batch(long id, int partition, String value) {
    return ProduceStreamRequest.newBuilder()
        .setBatch(
            ProduceStreamBatch.newBuilder()
                .setBatchId(id)
                .setPartition(partition)
                .setBatch(DataServicesTest.batch(value)))
        .build();
  }

  /** A bundle of the batches from one id to another, exclusive. */
  private static ProduceStreamRequest bundle(int fromId, int toId, IntUnaryOperator partitionOf) {
    ProduceStreamBundle.Builder bundle = ProduceStreamBundle.newBuilder();
    for (int id = fromId; id < toId; id++) {
      bundle.addBatches(batch(id, partitionOf.applyAsInt(id), "v" + id).getBatch());
    }
    return ProduceStreamRequest.newBuilder().setBundle(bundle).build();
  }

  /** A client of one stream. */
  private static final class Stream implements StreamObserver<ProduceStreamResponse> {
    private final List<ProduceStreamResponse> received = new CopyOnWriteArrayList<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final StreamObserver<ProduceStreamRequest> out;
    private volatile Throwable failure;

    private Stream(int broker, String topic) {
      out = ProducerServiceGrpc.newStub(cluster.channelTo(broker)).produceStream(this);
      if (topic != null) {
        open(topic);
      }
    }

    private void open(String topic) {
      out.onNext(ProduceStreamTest.open(topic));
    }

    private void send(long id, int partition, String value) {
      out.onNext(batch(id, partition, value));
    }

    private void send(ProduceStreamBatch batch) {
      out.onNext(ProduceStreamRequest.newBuilder().setBatch(batch).build());
    }

    private void awaitEnd() {
      await().until(() -> ended.getCount() == 0);
    }

    private List<Long> acked() {
      return received.stream()
          .map(one -> one.hasAck() ? List.of(one.getAck()) : one.getAcks().getAcksList())
          .flatMap(List::stream)
          .map(ProduceStreamAck::getBatchId)
          .toList();
    }

    @Override
    public void onNext(ProduceStreamResponse response) {
      received.add(response);
    }

    @Override
    public void onError(Throwable thrown) {
      failure = thrown;
      ended.countDown();
    }

    @Override
    public void onCompleted() {
      ended.countDown();
    }
  }
}
