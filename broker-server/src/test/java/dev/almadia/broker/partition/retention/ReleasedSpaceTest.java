// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.VerifyPartitionRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * After any mix of batch sizes, trims, retention and deletions, each broker's files shrink to twice
 * what it retains, and to 1.25 times on a full disk, plus a fixed part. The brokers and their
 * stores are real; their files are about a thirtieth of the usual size.
 *
 * <p>{@code -Dalmadia.space.seeds=N} and {@code -Dalmadia.space.first=N} run other mixes.
 */
@Tag("integration")
class ReleasedSpaceTest {
  private static final int MIB = 1 << 20;
  private static final SegmentLimits SEGMENTS =
      new SegmentLimits(
          4 * MIB, 500_000, 4 << 10, 256 << 10, MIB, 256, 500, 3_600_000, 3_000, 1_000, 200_000);
  private static final int JOURNAL_FILE_BYTES = MIB / 2;

  /** Batches that go into table files, into payload files, and those that are seldom rolled. */
  private static final List<Integer> BATCH_BYTES = List.of(4_000, 8_000, 15_000, 40_000, 150_000);

  private static final int FULL_BROKER = 3;
  private static final long RESERVE_BYTES_MAX = 1L << 40;

  /** Where a topic's records go. */
  private enum Kind {
    ROLLED,
    KEPT_IN_THE_LOG,
    COMPACTED
  }

  /** A topic of one partition, whose batches have one record each. */
  private static final class Log {
    final String topic;
    final int batchBytes;
    final int batches;
    long start;
    long end;

    Log(String topic, int batchBytes, int batches) {
      this.topic = topic;
      this.batchBytes = batchBytes;
      this.batches = batches;
    }

    long retainedBytes() {
      return (end - start) * (batchBytes + LoggedBatch.OVERHEAD_BYTES);
    }

    Record recordAt(long offset) {
      byte[] value = new byte[batchBytes];
      new Random(topic.hashCode() + offset).nextBytes(value);
      return Record.newBuilder()
          .setKey(ByteString.copyFromUtf8("key-" + offset))
          .setValue(ByteString.copyFrom(value))
          .build();
    }
  }

  @TempDir Path folder;
  private TestCluster cluster;
  private Random random;
  private final List<Log> logs = new ArrayList<>();

  static LongStream seeds() {
    long first = Long.getLong("almadia.space.first", 1);
    return LongStream.range(first, first + Long.getLong("almadia.space.seeds", 1));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void filesShrinkToTwiceWhatIsRetained(long seed) throws Exception {
    startAndWrite(seed);

    release(1, 15);

    for (int broker : cluster.running()) {
      // Eight payload files of waste are tolerated, and a flush is due after twelve of the journal.
      awaitFiles(broker, 2, 9 * JOURNAL_FILE_BYTES, 36 * JOURNAL_FILE_BYTES);
    }
    assertRetainedRecordsAreWhole();
  }

  /** The broker with the full disk leads nothing, so the others must shorten its segments. */
  @ParameterizedTest
  @MethodSource("seeds")
  void filesShrinkFurtherOnAFullDisk(long seed) throws Exception {
    startAndWrite(-seed);
    assumeTrue(folder.toFile().getUsableSpace() < RESERVE_BYTES_MAX, "no reserve fills this disk");
    logs.forEach(this::awaitEqualReplicas);
    restartWithReserve(RESERVE_BYTES_MAX);

    release(50, 60);

    awaitFiles(FULL_BROKER, 1.25, JOURNAL_FILE_BYTES, 4 * JOURNAL_FILE_BYTES);
    // A segment that was rolled meanwhile reaches the broker only once it has room.
    restartWithReserve(256 * MIB);
    assertRetainedRecordsAreWhole();
  }

  private void restartWithReserve(long bytes) throws Exception {
    cluster.stop(FULL_BROKER);
    cluster.with(FULL_BROKER, "disk-reserve-bytes", String.valueOf(bytes)).start(FULL_BROKER);
    cluster.awaitSettled();
  }

  @Test
  void aPreviewCountsOnlyTheSpaceThatComesBack() throws Exception {
    start(1);
    Log log = new Log("previewed", 40_000, 90);
    create(log.topic, Kind.COMPACTED);
    cluster.awaitSettled();
    logs.add(log);
    Collections.nCopies(log.batches, log).forEach(this::write);
    var _ =
        topics().compactPartition(CompactPartitionRequest.newBuilder().setTopic(log.topic).build());
    var trim = TrimPartitionRequest.newBuilder().setTopic(log.topic).setValidateOnly(true);
    long fileBytes =
        BrokerClusterTest.partition(cluster.channel(1), log.topic, 0).getSegmentBytes();

    assertThat(topics().trimPartition(trim.setBeforeOffset(1).build()).getFreedBytes()).isZero();
    log.start = 80;
    long freedBytes =
        topics().trimPartition(trim.setBeforeOffset(log.start).build()).getFreedBytes();
    var _ = topics().trimPartition(trim.setValidateOnly(false).build());

    await()
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(() ->
            assertThat(bytesByKind(1).get("segment"))
                .isCloseTo(fileBytes - freedBytes, within(log.batchBytes / 2L)));
    assertRetainedRecordsAreWhole();
  }

  private TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(cluster.channel(1)).withDeadlineAfter(HANG);
  }

  private void start(int brokers) throws Exception {
    cluster =
        new TestCluster(folder, brokers)
            .withSegments(SEGMENTS)
            .withAllLogFamilies()
            .with("memtable-bytes", String.valueOf(2 * JOURNAL_FILE_BYTES))
            .startAll();
  }

  /** Writes two topics of each kind at the same time, so that they share files. */
  private void startAndWrite(long seed) throws Exception {
    random = new Random(seed);
    start(3);
    List<Log> turns = new ArrayList<>();
    for (int number = 0; number < 2 * Kind.values().length; number++) {
      int batchBytes = BATCH_BYTES.get(random.nextInt(BATCH_BYTES.size()));
      Log log = new Log("t" + number, batchBytes, random.nextInt(3 * MIB, 6 * MIB) / batchBytes);
      create(log.topic, Kind.values()[number / 2]);
      logs.add(log);
      turns.addAll(Collections.nCopies(log.batches, log));
    }
    cluster.awaitSettled();
    Collections.shuffle(turns, random);
    turns.forEach(this::write);
  }

  private void write(Log log) {
    ProduceRequest.Builder request = ProduceRequest.newBuilder().setTopic(log.topic);
    request.getBatchBuilder().getRecordsBuilder().addRecords(log.recordAt(log.end++));
    var _ =
        ProducerServiceGrpc.newBlockingStub(cluster.channel(1))
            .withDeadlineAfter(HANG)
            .produce(request.build());
  }

  private void create(String topic, Kind kind) {
    CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder();
    var config = request.getTopicBuilder().setTopic(topic).setPartitions(1).getConfigBuilder();
    var _ =
        switch (kind) {
          case ROLLED -> config;
          case KEPT_IN_THE_LOG -> config.setRetentionTimeMs(SEGMENTS.plainKeptMs());
          case COMPACTED -> config.setCompaction(Compaction.COMPACTION_ON);
        };
    var _ = topics().createTopic(request.build());
  }

  /** Deletes one topic, and leaves each other one a random percentage of its records. */
  private void release(int keptPercentMin, int keptPercentMax) {
    Collections.shuffle(logs, random);
    var _ =
        topics()
            .deleteTopic(DeleteTopicRequest.newBuilder().setTopic(logs.removeLast().topic).build());
    for (Log log : logs) {
      long kept = Math.max(1, log.end * random.nextInt(keptPercentMin, keptPercentMax) / 100);
      log.start = log.end - kept;
      if (random.nextBoolean()) {
        var request = TrimPartitionRequest.newBuilder().setTopic(log.topic);
        var _ = topics().trimPartition(request.setBeforeOffset(log.start).build());
      } else {
        UpdateTopicRequest.Builder request = UpdateTopicRequest.newBuilder();
        request.getTopicBuilder().setTopic(log.topic).getConfigBuilder().setRetentionRecords(kept);
        request.getUpdateMaskBuilder().addPaths("config.retention_records");
        var _ = topics().updateTopic(request.build());
      }
    }
  }

  private void awaitFiles(int broker, double times, long fixedBytes, long journalBytes) {
    long retainedBytes = logs.stream().mapToLong(Log::retainedBytes).sum();
    await()
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(() -> {
          Map<String, Long> bytes = bytesByKind(broker);
          String what = "broker %d retains %d, and has %s".formatted(broker, retainedBytes, bytes);
          assertThat(
                  Stream.of("segment", "tmp", "payloads", "sst")
                      .mapToLong(kind -> bytes.getOrDefault(kind, 0L))
                      .sum())
              .as(what)
              .isLessThan((long) (times * retainedBytes) + fixedBytes);
          assertThat(bytes.get("journal")).as(what).isLessThan(journalBytes);
        });
  }

  private Map<String, Long> bytesByKind(int broker) throws IOException {
    Map<String, Long> bytes = new TreeMap<>();
    try (Stream<Path> all = Files.walk(Path.of(cluster.settings(broker).get("data")))) {
      all.filter(Files::isRegularFile)
          .forEach(file -> {
            String name = file.getFileName().toString();
            bytes.merge(
                name.substring(name.lastIndexOf('.') + 1), file.toFile().length(), Long::sum);
          });
    }
    return bytes;
  }

  private void awaitEqualReplicas(Log log) {
    var request = VerifyPartitionRequest.newBuilder().setTopic(log.topic).build();
    await().untilAsserted(() -> assertThat(topics().verifyPartition(request).getEqual()).isTrue());
  }

  private void assertRetainedRecordsAreWhole() {
    for (Log log : logs) {
      awaitEqualReplicas(log);
      assertThat(BrokerClusterTest.partition(cluster.channel(1), log.topic, 0).getLogStartOffset())
          .isLessThanOrEqualTo(log.start);
      for (long offset = log.start; offset < log.end; ) {
        var request = FetchRequest.newBuilder().setTopic(log.topic);
        request.setPosition(Position.newBuilder().setOffset(offset));
        for (StoredBatch batch :
            ConsumerServiceGrpc.newBlockingStub(cluster.channel(1))
                .withDeadlineAfter(HANG)
                .fetch(request.build())
                .getBatchesList()) {
          assertThat(batch.getRecords().getRecords(0).getValue())
              .isEqualTo(log.recordAt(offset++).getValue());
        }
      }
    }
  }
}
