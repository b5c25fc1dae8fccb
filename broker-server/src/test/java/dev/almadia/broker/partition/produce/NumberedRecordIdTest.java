// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.HANG_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import com.google.protobuf.FieldMask;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.codec.Codecs;
import dev.almadia.codec.Murmur2;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CompressedRecords;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetProducerRequest;
import dev.almadia.v1.GetRecordRulesRequest;
import dev.almadia.v1.GetRecordRulesResponse;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceStreamBatch;
import dev.almadia.v1.ProduceStreamOpen;
import dev.almadia.v1.ProduceStreamRequest;
import dev.almadia.v1.ProduceStreamResponse;
import dev.almadia.v1.ProducerPosition;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.WriteOutcome;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Record ids of producers that number their records, seen through generated stubs only. */
@Tag("integration")
class NumberedRecordIdTest {
  private static final long HOUR_MS = 3_600_000;
  private static final int IDS_MAX = 300;

  /** By topic and producer, so that its streams do not fence each other. */
  private static final Map<String, Long> EPOCHS = new HashMap<>();

  private static TestCluster cluster;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster =
        new TestCluster(folder, 3).with("max-record-ids-per-partition", "" + IDS_MAX).startAll();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void duplicatesUseTheirSequencesThroughAnyBrokerAndInAnyCodec() {
    create("mixed", 1, HOUR_MS);
    assertThat(produce(1, numbered("mixed", "first", 1, plain("a", "b"))))
        .containsExactly("0/0 new", "0/1 new");
    long next = 2;
    for (int broker = 1; broker <= 3; broker++) {
      String name = "p" + broker;
      ProduceRequest.Builder partly = numbered("mixed", name, 1, zstd("b", name, "-x", name, "a"));
      assertThat(produce(broker, partly))
          .containsExactly(
              "0/1 known",
              "0/" + next + " new",
              "0/" + (next + 1) + " new",
              "0/" + next + " known",
              "0/0 known");
      assertThat(produce(broker, numbered("mixed", name, 6, plain("a", "b"))))
          .containsExactly("0/0 known", "0/1 known");
      assertThat(position("mixed", name).getLastSequence()).isEqualTo(7);
      assertThat(position("mixed", name).getLastOffset()).isEqualTo(-1);
      ProduceRequest.Builder whole = numbered("mixed", name, 8, plain("-y"));
      assertThat(produce(broker, whole)).containsExactly("0/" + (next + 2) + " new");

      assertThat(produce(broker, partly)).hasSize(5).containsOnly("0/-1 known");
      assertThat(produce(broker, whole)).containsExactly("0/" + (next + 2) + " known");
      next += 3;
    }
    assertThat(values("mixed", 0))
        .containsExactly("a", "b", "p1", "-x", "-y", "p2", "-x", "-y", "p3", "-x", "-y");
  }

  @Test
  void sequencesOfDuplicatesSurviveAFailover() throws Exception {
    create("failover", 1, HOUR_MS);
    produce(1, numbered("failover", "p", 1, plain("a")));
    produce(1, numbered("failover", "p", 2, plain("a", "-x")));
    produce(1, numbered("failover", "p", 4, plain("a")));

    int leader = BrokerClusterTest.leaderOf(cluster.channel(1), "failover");
    cluster.kill(leader);
    cluster.start(leader);
    cluster.awaitReady();
    cluster.awaitSettled();

    assertThat(produce(2, numbered("failover", "p", 2, plain("a", "-x"))))
        .containsOnly("0/-1 known");
    assertThat(produce(3, numbered("failover", "p", 5, plain("b", "a"))))
        .containsExactly("0/2 new", "0/0 known");
    assertThat(values("failover", 0)).containsExactly("a", "-x", "b");
  }

  @Test
  void aRefusedBatchUsesNoSequenceAndDuplicatesNeedNoRoom() {
    create("full", 1, HOUR_MS);
    produce(1, numbered("full", "first", 1, plain(ids(IDS_MAX - 1))));

    assertRefused(
        numbered("full", "p", 1, plain("i0", "x", "y")), ErrorReason.ERROR_REASON_RECORD_ID_LIMIT);
    assertRefused(
        numbered("full", "p", 1, plain("i0", "x")).setExpectedNextOffset(7),
        ErrorReason.ERROR_REASON_EXPECTED_OFFSET_MISMATCH);
    assertRefused(numbered("full", "p", 2, plain("i0")), ErrorReason.ERROR_REASON_SEQUENCE_GAP);

    assertThat(
            produce(
                2, numbered("full", "p", 1, plain("i0", "x")).setExpectedNextOffset(IDS_MAX - 1)))
        .containsExactly("0/0 known", "0/" + (IDS_MAX - 1) + " new");
    assertThat(produce(3, numbered("full", "p", 3, plain("i1")).setExpectedNextOffset(7)))
        .containsExactly("0/1 known");
  }

  @Test
  void originalsFromBeforeAGrowthAreFoundInTheirPartitions() throws Exception {
    create("grown", 2, HOUR_MS);
    String[] ids = ids(24);
    List<String> known =
        asKnown(produce(1, numbered("grown", "first", 1, plain(ids)).clearPartition()));
    var unused =
        topics(1)
            .updateTopic(
                UpdateTopicRequest.newBuilder()
                    .setTopic(Topic.newBuilder().setTopic("grown").setPartitions(3))
                    .setUpdateMask(FieldMask.newBuilder().addPaths("partitions"))
                    .build());
    cluster.awaitSettled();

    for (int broker = 1; broker <= 3; broker++) {
      List<String> more = new ArrayList<>(List.of(ids));
      more.add("new" + broker);
      ProduceRequest.Builder request =
          numbered("grown", "p" + broker, 1, zstd(more.toArray(String[]::new))).clearPartition();
      List<String> places = produce(broker, request);
      assertThat(places.subList(0, ids.length)).isEqualTo(known);
      assertThat(places.get(ids.length)).endsWith("new");
      assertThat(produce(broker, request)).allMatch(place -> place.endsWith("known"));

      List<String[]> singles = Arrays.stream(ids).map(id -> new String[] {id}).toList();
      List<List<String>> streamed =
          stream(broker, "grown", "named" + broker, singles, 3).get(HANG_MS, TimeUnit.MILLISECONDS);
      assertThat(streamed.stream().map(one -> one.get(0))).isEqualTo(known);
    }
    assertThat(IntStream.range(0, 3).map(partition -> values("grown", partition).size()).sum())
        .isEqualTo(ids.length + 3);
  }

  /** Two streams of each producer race with the same batches, as after a lost connection. */
  @Test
  void racingStreamsStoreEachIdOnceAndNeverNameAWrongPlace() throws Exception {
    create("race", 2, HOUR_MS);
    Random random = new Random(76);
    List<List<String[]>> sent = new ArrayList<>();
    List<CompletableFuture<List<List<String>>>> answers = new ArrayList<>();
    for (int producer = 0; producer < 4; producer++) {
      boolean isNamed = producer % 2 == 0;
      List<String[]> batches = new ArrayList<>();
      for (int batch = 0; batch < 150; batch++) {
        String[] texts = new String[isNamed ? 1 : 1 + random.nextInt(4)];
        for (int i = 0; i < texts.length; i++) {
          texts[i] =
              random.nextInt(4) == 0
                  ? "-" + producer + "." + batch + "." + i
                  : "i" + random.nextInt(10 + batch);
        }
        batches.add(texts);
      }
      for (int copy = 0; copy < 2; copy++) {
        sent.add(batches);
        answers.add(
            stream(1 + (producer + copy) % 3, "race", "p" + producer, batches, isNamed ? 2 : 0));
      }
    }
    CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
        .get(HANG_MS, TimeUnit.MILLISECONDS);

    Map<String, String> placeOf = new HashMap<>();
    for (int partition = 0; partition < 2; partition++) {
      List<String> log = values("race", partition);
      for (int offset = 0; offset < log.size(); offset++) {
        assertThat(placeOf.put(log.get(offset), partition + "/" + offset)).isNull();
      }
    }
    List<String> applied = new ArrayList<>();
    for (int stream = 0; stream < sent.size(); stream++) {
      for (int batch = 0; batch < sent.get(stream).size(); batch++) {
        String[] texts = sent.get(stream).get(batch);
        for (int i = 0; i < texts.length; i++) {
          String told = answers.get(stream).join().get(batch).get(i);
          String place = placeOf.get(texts[i]);
          assertThat(place).as(texts[i]).isNotNull();
          assertThat(told).isIn(place + " new", place + " known", place.charAt(0) + "/-1 known");
          if (told.endsWith("new")) {
            applied.add(texts[i]);
          }
        }
      }
    }
    assertThat(applied).containsExactlyInAnyOrderElementsOf(placeOf.keySet());
  }

  @Test
  void theRulesHaveWhatWasJustChangedThroughAnotherBroker() {
    create("rules", 1, 0);
    assertThat(rules(2))
        .isEqualTo(
            GetRecordRulesResponse.newBuilder()
                .setDedupWindowMs(600_000)
                .setRetentionTimeMs(7 * 24 * HOUR_MS)
                .build());

    var created =
        QueueServiceGrpc.newBlockingStub(cluster.channel(1))
            .withDeadlineAfter(HANG)
            .createQueueGroup(
                CreateQueueGroupRequest.newBuilder()
                    .setGroup("later")
                    .addTopics("rules")
                    .setConfig(QueueConfig.newBuilder().setScheduled(true))
                    .build());
    assertThat(rules(3).getScheduled()).isTrue();

    var updated =
        topics(3)
            .updateTopic(
                UpdateTopicRequest.newBuilder()
                    .setTopic(
                        Topic.newBuilder()
                            .setTopic("rules")
                            .setConfig(
                                TopicConfig.newBuilder()
                                    .setDedupWindowMs(HOUR_MS)
                                    .setRetentionGroup("later")
                                    .setRetentionGroupMaxBytes(-1)))
                    .setUpdateMask(
                        FieldMask.newBuilder()
                            .addPaths("config.dedup_window_ms")
                            .addPaths("config.retention_group")
                            .addPaths("config.retention_group_max_bytes"))
                    .build());
    assertThat(rules(2))
        .isEqualTo(
            GetRecordRulesResponse.newBuilder()
                .setDedupWindowMs(HOUR_MS)
                .setScheduled(true)
                .setRetentionTimeMs(-1)
                .build());
  }

  private static GetRecordRulesResponse rules(int broker) {
    return producers(broker)
        .getRecordRules(GetRecordRulesRequest.newBuilder().setTopic("rules").build());
  }

  private static TopicServiceGrpc.TopicServiceBlockingStub topics(int broker) {
    return TopicServiceGrpc.newBlockingStub(cluster.channel(broker)).withDeadlineAfter(HANG);
  }

  private static ProducerServiceGrpc.ProducerServiceBlockingStub producers(int broker) {
    return ProducerServiceGrpc.newBlockingStub(cluster.channel(broker)).withDeadlineAfter(HANG);
  }

  private static void create(String topic, int partitions, long windowMs) {
    var unused =
        topics(1)
            .createTopic(
                CreateTopicRequest.newBuilder()
                    .setTopic(
                        Topic.newBuilder()
                            .setTopic(topic)
                            .setPartitions(partitions)
                            .setConfig(TopicConfig.newBuilder().setDedupWindowMs(windowMs)))
                    .build());
    cluster.awaitSettled();
  }

  private static String[] ids(int count) {
    return IntStream.range(0, count).mapToObj(i -> "i" + i).toArray(String[]::new);
  }

  /** Each text is the key, value and id of a record; those that begin with - have no id. */
  private static RecordBatch plain(String... texts) {
    RecordSet.Builder records = RecordSet.newBuilder();
    for (String text : texts) {
      ByteString bytes = ByteString.copyFromUtf8(text);
      records.addRecords(
          Record.newBuilder()
              .setKey(bytes)
              .setValue(bytes)
              .setRecordId(text.startsWith("-") ? ByteString.EMPTY : bytes));
    }
    return RecordBatch.newBuilder().setRecords(records).setRecordCount(texts.length).build();
  }

  private static RecordBatch zstd(String... texts) {
    byte[] set = plain(texts).getRecords().toByteArray();
    return RecordBatch.newBuilder()
        .setRecordCount(texts.length)
        .setCompressed(
            CompressedRecords.newBuilder()
                .setCodec(Codec.CODEC_ZSTD)
                .setData(ByteString.copyFrom(Codecs.compress(Codec.CODEC_ZSTD, set, 0, set.length)))
                .setRecordCount(texts.length)
                .setUncompressedBytes(set.length))
        .build();
  }

  private static ProduceRequest.Builder numbered(
      String topic, String producer, long sequence, RecordBatch batch) {
    return ProduceRequest.newBuilder()
        .setTopic(topic)
        .setPartition(0)
        .setProducerId(producer)
        .setFirstSequence(sequence)
        .setBatch(batch);
  }

  private static List<String> produce(int broker, ProduceRequest.Builder request) {
    return places(
        producers(broker).produce(request.build()).getResultsList(),
        request.getBatch().getRecordCount());
  }

  private static void assertRefused(ProduceRequest.Builder request, ErrorReason reason) {
    for (int broker : cluster.running()) {
      StatusRuntimeException thrown =
          catchThrowableOfType(StatusRuntimeException.class, () -> produce(broker, request));
      assertThat(Statuses.errorOf(thrown).reason()).isEqualTo(reason);
    }
  }

  /** Reads results as the released clients do, and gives "partition/offset new" or "… known". */
  private static List<String> places(List<PartitionResult> results, int count) {
    String[] places = new String[count];
    for (PartitionResult result : results) {
      boolean isWhole = result.getRecordIndexesCount() == 0;
      assertThat(result.getRecordCount())
          .isEqualTo(isWhole ? count : result.getRecordIndexesCount());
      assertThat(result.getOutcome())
          .isIn(WriteOutcome.WRITE_OUTCOME_APPLIED, WriteOutcome.WRITE_OUTCOME_DUPLICATE);
      for (int i = 0; i < result.getRecordCount(); i++) {
        long dense = result.getFirstOffset() < 0 ? -1 : result.getFirstOffset() + i;
        long offset = result.getRecordOffsetsCount() > 0 ? result.getRecordOffsets(i) : dense;
        int record = isWhole ? i : result.getRecordIndexes(i);
        assertThat(places[record]).isNull();
        boolean isNew = result.getOutcome() == WriteOutcome.WRITE_OUTCOME_APPLIED;
        places[record] = result.getPartition() + "/" + offset + (isNew ? " new" : " known");
      }
    }
    return List.of(places);
  }

  private static List<String> asKnown(List<String> places) {
    return places.stream().map(place -> place.replace("new", "known")).toList();
  }

  private static List<String> values(String topic, int partition) {
    return BrokerClusterTest.fetch(cluster.channel(1), topic, partition);
  }

  private static ProducerPosition position(String topic, String producer) {
    return producers(1)
        .getProducer(
            GetProducerRequest.newBuilder().setTopic(topic).setProducerId(producer).build())
        .getPositions(0);
  }

  /**
   * Sends all batches at once, and gives the places of each.
   *
   * @param partitions among so many, a batch names the partition of its first key; 0 leaves it to
   *     the broker
   */
  private static CompletableFuture<List<List<String>>> stream(
      int broker, String topic, String producer, List<String[]> batches, int partitions) {
    long epoch =
        EPOCHS.computeIfAbsent(
            topic + "/" + producer,
            unused ->
                producers(broker)
                    .openProducer(
                        OpenProducerRequest.newBuilder()
                            .setTopic(topic)
                            .setProducerId(producer)
                            .build())
                    .getProducerEpoch());
    Acks acks = new Acks();
    StreamObserver<ProduceStreamRequest> stream =
        ProducerServiceGrpc.newStub(cluster.channel(broker))
            .withDeadlineAfter(HANG)
            .produceStream(acks);
    stream.onNext(
        ProduceStreamRequest.newBuilder()
            .setOpen(
                ProduceStreamOpen.newBuilder()
                    .setTopic(topic)
                    .setProducerId(producer)
                    .setProducerEpoch(epoch))
            .build());
    long[] sent = new long[partitions + 1];
    for (int id = 0; id < batches.size(); id++) {
      String[] texts = batches.get(id);
      ProduceStreamBatch.Builder batch =
          ProduceStreamBatch.newBuilder()
              .setBatchId(id)
              .setBatch(id % 10 == 9 ? zstd(texts) : plain(texts));
      if (partitions > 0) {
        byte[] key = texts[0].getBytes(StandardCharsets.UTF_8);
        batch.setPartition(Murmur2.partition(key, 0, key.length, partitions));
      }
      batch.setFirstSequence(sent[batch.getPartition()] + 1);
      sent[batch.getPartition()] += texts.length;
      stream.onNext(ProduceStreamRequest.newBuilder().setBatch(batch).build());
    }
    stream.onCompleted();
    return acks.done.thenApply(all ->
        IntStream.range(0, batches.size())
            .mapToObj(id -> places(all.get(id), batches.get(id).length))
            .toList());
  }

  private static final class Acks implements StreamObserver<ProduceStreamResponse> {
    final CompletableFuture<List<List<PartitionResult>>> done = new CompletableFuture<>();
    private final List<List<PartitionResult>> results = new ArrayList<>();

    @Override
    public void onNext(ProduceStreamResponse response) {
      if (response.hasAck()) {
        results.add(response.getAck().getResultsList());
      }
    }

    @Override
    public void onError(Throwable thrown) {
      done.completeExceptionally(thrown);
    }

    @Override
    public void onCompleted() {
      done.complete(results);
    }
  }
}
