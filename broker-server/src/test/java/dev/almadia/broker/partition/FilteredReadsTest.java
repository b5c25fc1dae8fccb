// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static dev.almadia.broker.Waits.BEFORE_LONG_POLL_ENDS;
import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.LONG_POLL_MS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.record.CompressedSet;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CompressedRecords;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.EmptyReason;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Header;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Readers that want some of the records only, against three brokers. */
@Tag("integration")
class FilteredReadsTest {
  private static final List<Codec> CODECS =
      List.of(Codec.CODEC_UNSPECIFIED, Codec.CODEC_GZIP, Codec.CODEC_LZ4, Codec.CODEC_ZSTD);
  private static final Filter OF_B =
      Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8("b")).build();

  private static LiveCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = new LiveCluster(directory, 3, LiveCluster.LIMITS);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static Record record(String key, String value) {
    return Record.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value))
        .addHeaders(Header.newBuilder().setKey("first").setValue(ByteString.copyFromUtf8(value)))
        .build();
  }

  private static void produce(String topic, Codec codec, List<Record> records) throws Exception {
    RecordSet set = RecordSet.newBuilder().addAllRecords(records).build();
    RecordBatch.Builder batch = RecordBatch.newBuilder();
    if (codec == Codec.CODEC_UNSPECIFIED) {
      batch.setRecords(set);
    } else {
      ByteSlice compressed =
          CompressedSet.compress(codec, ByteSlice.of(set.toByteArray()), records.size());
      batch.setCompressed(CompressedRecords.parseFrom(compressed.array()));
    }
    var unused =
        ProducerServiceGrpc.newBlockingStub(cluster.channelTo(1))
            .produce(
                ProduceRequest.newBuilder()
                    .setTopic(topic)
                    .setPartition(0)
                    .setBatch(batch)
                    .build());
  }

  private static FetchRequest.Builder from(String topic, long offset) {
    return FetchRequest.newBuilder()
        .setTopic(topic)
        .setPosition(Position.newBuilder().setOffset(offset))
        .setFilter(OF_B);
  }

  private static FetchResponse fetch(int broker, FetchRequest.Builder request) {
    return ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(broker))
        .withDeadlineAfter(request.getMaxWaitMs() > 0 ? BEFORE_LONG_POLL_ENDS : HANG)
        .fetch(request.build());
  }

  /** Values by offset. */
  private static void take(List<StoredBatch> batches, Map<Long, String> into) throws Exception {
    for (StoredBatch batch : batches) {
      RecordSet set =
          batch.hasRecords()
              ? batch.getRecords()
              : RecordSet.parseFrom(
                  CompressedSet.readChecked(ByteSlice.of(batch.getCompressed().toByteArray()))
                      .inflate()
                      .array());
      for (int i = 0; i < set.getRecordsCount(); i++) {
        long delta = batch.getOffsetDeltasCount() == 0 ? i : batch.getOffsetDeltas(i);
        String before =
            into.put(batch.getFirstOffset() + delta, set.getRecords(i).getValue().toStringUtf8());
        assertThat(before).isNull();
      }
    }
  }

  @Test
  void readersGetExactlyWhatPassesHoweverTheyReadIt() throws Exception {
    cluster.createTopic("some", 1);
    Random random = new Random(1);
    Map<Long, String> wanted = new TreeMap<>();
    long end = 0;
    for (int batch = 0; batch < 60; batch++) {
      List<Record> records = new ArrayList<>();
      // Some batches pass as a whole, and may go out as they came.
      double share = random.nextInt(3) / 2.0;
      for (int i = random.nextInt(40); i >= 0; i--) {
        boolean passes = random.nextDouble() < share;
        records.add(record((passes ? "b" : "a") + i, "v" + end));
        if (passes) {
          wanted.put(end, "v" + end);
        }
        end++;
      }
      produce("some", CODECS.get(random.nextInt(4)), records);
    }
    for (int round = 0; round < 20; round++) {
      int broker = 1 + round % 3;
      Map<Long, String> seen = new TreeMap<>();
      List<Codec> accepted = round % 2 == 0 ? List.of() : CODECS.subList(1, 4);
      for (long offset = 0; offset < end; ) {
        FetchResponse answer =
            fetch(
                broker,
                from("some", offset)
                    .addAllAcceptCodecs(accepted)
                    .setMaxBytes(random.nextInt(3_000))
                    .setMaxRecords(random.nextInt(30)));
        assertThat(answer.getNextOffset()).isGreaterThan(offset);
        take(answer.getBatchesList(), seen);
        offset = answer.getNextOffset();
      }
      assertThat(seen).isEqualTo(wanted);

      long start = random.nextInt((int) end);
      long stop = start + random.nextInt((int) (end - start) + 1);
      Map<Long, String> part = new TreeMap<>();
      Iterator<SubscribeResponse> stream =
          subscribe(broker, "some", start, Position.newBuilder().setOffset(stop));
      while (stream.hasNext()) {
        take(stream.next().getRecords().getBatchesList(), part);
      }
      assertThat(part).isEqualTo(((TreeMap<Long, String>) wanted).subMap(start, stop));
    }
  }

  private static Iterator<SubscribeResponse> subscribe(
      int broker, String topic, long start, Position.Builder stop) {
    return subscribe(broker, topic, start, stop, OF_B);
  }

  private static Iterator<SubscribeResponse> subscribe(
      int broker, String topic, long start, Position.Builder stop, Filter filter) {
    return ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(broker))
        .withDeadlineAfter(HANG)
        .subscribe(
            SubscribeRequest.newBuilder()
                .setTopic(topic)
                .addPartitions(0)
                .setStart(Position.newBuilder().setOffset(start))
                .setStop(stop)
                .setFilter(filter)
                .build());
  }

  @Test
  void aSearchFindsEachMatchAndCountsEachRecordOnceHoweverItIsRead() throws Exception {
    cluster.createTopic("search", 1);
    Random random = new Random(2);
    Map<Long, String> wanted = new TreeMap<>();
    long end = 0;
    for (int batch = 0; batch < 40; batch++) {
      List<Record> records = new ArrayList<>();
      int share = random.nextInt(3);
      for (int i = random.nextInt(40); i >= 0; i--) {
        int number = random.nextInt(2) + share;
        String value = "{\"n\":" + number + ",\"offset\":" + end + "}";
        records.add(record("k", value));
        if (number >= 2) {
          wanted.put(end, value);
        }
        end++;
      }
      produce("search", CODECS.get(random.nextInt(4)), records);
    }
    Filter filter = Filter.newBuilder().setWhere("n >= 2").build();
    for (int broker = 1; broker <= 3; broker++) {
      Map<Long, String> seen = new TreeMap<>();
      long counted = 0;
      for (long offset = 0; offset < end; ) {
        FetchResponse answer =
            fetch(
                broker,
                from("search", offset)
                    .setFilter(filter)
                    .setMaxBytes(random.nextInt(3_000))
                    .setMaxRecords(random.nextInt(30)));
        assertThat(answer.getNextOffset()).isGreaterThan(offset);
        take(answer.getBatchesList(), seen);
        counted += answer.getSearch().getValuesWithFieldOrThrow("n");
        offset = answer.getNextOffset();
      }
      assertThat(seen).isEqualTo(wanted);
      assertThat(counted).isEqualTo(end);

      seen.clear();
      counted = 0;
      Iterator<SubscribeResponse> stream =
          subscribe(broker, "search", 0, Position.newBuilder().setOffset(end), filter);
      while (stream.hasNext()) {
        SubscribeResponse next = stream.next();
        take(next.getRecords().getBatchesList(), seen);
        counted += next.getRecords().getSearch().getRecords();
        counted += next.getProgress().getSearch().getRecords();
      }
      assertThat(seen).isEqualTo(wanted);
      assertThat(counted).isEqualTo(end);
    }
  }

  @Test
  void aSearchLooksAtNoMoreThanItCouldSend() throws Exception {
    cluster.createTopic("bounded", 1);
    for (int batch = 0; batch < 5; batch++) {
      produce("bounded", Codec.CODEC_ZSTD, List.of(record("k", "v".repeat(1_000))));
    }
    Filter absent = Filter.newBuilder().setText("x").build();
    FetchResponse answer =
        fetch(2, from("bounded", 0).setFilter(absent).setMaxBytes(3_000).setMaxWaitMs(30_000));
    assertThat(answer.getNextOffset()).isEqualTo(2);
    assertThat(answer.getEmptyReason()).isEqualTo(EmptyReason.EMPTY_REASON_FILTERED);
  }

  @Test
  void headersAreComparedToo() throws Exception {
    cluster.createTopic("headers", 1);
    produce("headers", Codec.CODEC_LZ4, List.of(record("b", "x"), record("b", "y")));
    Filter both =
        OF_B.toBuilder()
            .addHeaders(Header.newBuilder().setKey("first").setValue(ByteString.copyFromUtf8("y")))
            .build();
    Map<Long, String> seen = new TreeMap<>();
    take(fetch(2, from("headers", 0).setFilter(both)).getBatchesList(), seen);
    assertThat(seen).containsExactly(Map.entry(1L, "y"));
  }

  @Test
  void oneCallLooksAtABoundedPartOfTheLogAndSaysHowFarItCame() throws Exception {
    cluster.createTopic("dull", 1);
    List<Record> megabyte = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      megabyte.add(record("a", "x".repeat(50_000)));
    }
    for (int i = 0; i < 12; i++) {
      produce("dull", Codec.CODEC_ZSTD, megabyte);
    }
    int calls = 0;
    FetchResponse answer = fetch(2, from("dull", 0).setMaxWaitMs(LONG_POLL_MS));
    while (answer.getNextOffset() < 120) {
      assertThat(answer.getEmptyReason()).isEqualTo(EmptyReason.EMPTY_REASON_FILTERED);
      assertThat(answer.getBatchesCount()).isZero();
      calls++;
      answer = fetch(2, from("dull", answer.getNextOffset()));
    }
    assertThat(calls).isPositive();
    assertThat(answer.getEmptyReason()).isEqualTo(EmptyReason.EMPTY_REASON_CAUGHT_UP);
  }

  @Test
  void whoWaitsHearsOfTheFirstRecordThatPasses() throws Exception {
    cluster.createTopic("waits", 1);
    produce("waits", Codec.CODEC_UNSPECIFIED, List.of(record("a", "0")));
    CompletableFuture<FetchResponse> waiting =
        CompletableFuture.supplyAsync(() -> fetch(3, from("waits", 0).setMaxWaitMs(LONG_POLL_MS)));
    for (int i = 1; i < 20; i++) {
      produce("waits", Codec.CODEC_UNSPECIFIED, List.of(record("a", "" + i)));
    }
    assertThat(waiting).isNotDone();
    produce("waits", Codec.CODEC_GZIP, List.of(record("a", "20"), record("b", "21")));
    Map<Long, String> seen = new TreeMap<>();
    take(DataServicesTest.early(waiting).getBatchesList(), seen);
    assertThat(seen).containsExactly(Map.entry(21L, "21"));
  }

  @Test
  void nothingBehindTheEndOffsetIsSent() throws Exception {
    cluster.createTopic("ends", 1);
    for (Codec codec : CODECS) {
      produce("ends", codec, List.of(record("b", "0"), record("b", "1"), record("b", "2")));
    }
    for (Filter filter : List.of(OF_B, Filter.getDefaultInstance())) {
      for (int end = 1; end <= 12; end++) {
        FetchResponse answer = fetch(1, from("ends", 1).setFilter(filter).setEndOffset(end));
        Map<Long, String> seen = new TreeMap<>();
        take(answer.getBatchesList(), seen);
        assertThat(seen).hasSize(end - 1);
        assertThat(answer.getNextOffset()).isEqualTo(end);
      }
      FetchResponse none =
          fetch(1, from("ends", 3).setFilter(filter).setEndOffset(2).setMaxWaitMs(LONG_POLL_MS));
      assertThat(none.getEmptyReason()).isEqualTo(EmptyReason.EMPTY_REASON_END_REACHED);
      assertThat(none.getNextOffset()).isEqualTo(3);
    }
  }
}
