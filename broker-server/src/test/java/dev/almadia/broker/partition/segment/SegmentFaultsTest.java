// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import io.grpc.StatusRuntimeException;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real brokers whose segments are damaged, lost, or have no room. */
@Tag("integration")
class SegmentFaultsTest {
  private static final String TOPIC = "table";

  @TempDir Path folder;
  private TestCluster cluster;
  private String scrubIntervalMs = "0";

  @AfterEach
  void stop() {
    cluster.close();
  }

  private TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(cluster.channel(1)).withDeadlineAfter(HANG);
  }

  private void start(int brokers, Topic.Builder topic) throws Exception {
    cluster =
        new TestCluster(folder, brokers).with("scrub-interval-ms", scrubIntervalMs).startAll();
    var unused =
        topics()
            .createTopic(
                CreateTopicRequest.newBuilder()
                    .setTopic(topic.setTopic(TOPIC).setPartitions(1))
                    .build());
    cluster.awaitSettled();
  }

  private void startWithTwoValues(int brokers) throws Exception {
    start(
        brokers,
        Topic.newBuilder()
            .setConfig(
                TopicConfig.newBuilder()
                    .setCompaction(Compaction.COMPACTION_ON)
                    .setCompactionMinAgeMs(0)));
    // Two batches could be rolled into two segments.
    write("key", "old", "new");
  }

  private void write(String key, String... values) {
    ProduceRequest.Builder request = ProduceRequest.newBuilder().setTopic(TOPIC);
    for (String value : values) {
      Record.Builder record = Record.newBuilder().setValue(ByteString.copyFromUtf8(value));
      request
          .getBatchBuilder()
          .getRecordsBuilder()
          .addRecords(key == null ? record : record.setKey(ByteString.copyFromUtf8(key)));
    }
    var unused =
        ProducerServiceGrpc.newBlockingStub(cluster.channel(1))
            .withDeadlineAfter(HANG)
            .produce(request.build());
  }

  private long compact() {
    return topics()
        .compactPartition(CompactPartitionRequest.newBuilder().setTopic(TOPIC).build())
        .getRemovedRecords();
  }

  private String latest() {
    return ConsumerServiceGrpc.newBlockingStub(cluster.channel(1))
        .withDeadlineAfter(HANG)
        .getLatest(
            GetLatestRequest.newBuilder()
                .setTopic(TOPIC)
                .setKey(ByteString.copyFromUtf8("key"))
                .build())
        .getRecord()
        .getValue()
        .toStringUtf8();
  }

  private static ErrorReason refusalOf(Runnable call) {
    return Statuses.errorOf(catchThrowableOfType(StatusRuntimeException.class, call::run)).reason();
  }

  private GetClusterHealthResponse health() {
    return ClusterServiceGrpc.newBlockingStub(cluster.channel(1))
        .withDeadlineAfter(HANG)
        .getClusterHealth(GetClusterHealthRequest.getDefaultInstance());
  }

  private Path dataOf(int broker) {
    return Path.of(cluster.settings(broker).get("data"));
  }

  /** The one file that a broker has once the replaced one is deleted. */
  private Path segmentOf(int broker) {
    return await()
        .ignoreExceptions()
        .until(
            () -> {
              try (Stream<Path> files = Files.walk(dataOf(broker).resolve("segments"))) {
                return files.filter(Files::isRegularFile).toList();
              }
            },
            files ->
                files.size() == 1
                    && files.get(0).toString().matches(".*-1-[0-9a-f]+-[0-9]+[.]segment"))
        .get(0);
  }

  private void restartWithReserve(double timesTheFreeSpace) throws Exception {
    cluster.stop(1);
    cluster
        .with(
            "disk-reserve-bytes",
            String.valueOf(
                (long) (timesTheFreeSpace * Files.getFileStore(folder).getUsableSpace())))
        .start(1);
    await().ignoreExceptions().until(() -> latest().equals("new"));
  }

  @Test
  void aFollowerIsInSyncOnlyOnceItHasCopiedTheSegments() throws Exception {
    startWithTwoValues(3);
    cluster.stop(3);
    await().ignoreExceptions().until(this::compact, removed -> true);
    RunningBroker leader =
        cluster.runningBroker(BrokerClusterTest.leaderOf(cluster.channel(1), TOPIC));
    long group = leader.image().topic(TOPIC).partitions().get(0).raftGroupId();
    // A file in the place of the partition's folder makes each copy fail.
    Path folder = Files.createDirectories(dataOf(3).resolve("segments")).resolve("" + group);
    Files.createFile(folder);
    cluster.start(3);

    // The follower learns of each commit from a leader that has judged it since.
    for (String value : List.of("newer", "newest")) {
      write("key", value);
      long index = leader.raft().view(group).commitIndex();
      await()
          .ignoreExceptions()
          .until(() -> cluster.runningBroker(3).raft().view(group).commitIndex() >= index);
    }
    assertThat(leader.router().inSyncOf(group)).containsExactly(1, 2);

    Files.delete(folder);

    await().until(() -> List.of(1, 2, 3).equals(leader.router().inSyncOf(group)));
    assertThat(folder).isNotEmptyDirectory();
  }

  @Test
  void aDamagedFileIsCopiedAgainFromAnotherReplica() throws Exception {
    startWithTwoValues(3);
    assertThat(compact()).isEqualTo(1);
    Path file = segmentOf(BrokerClusterTest.leaderOf(cluster.channel(1), TOPIC));
    byte[] intact = Files.readAllBytes(file);
    byte[] damaged = intact.clone();
    damaged[30] ^= 1;
    Files.write(file, damaged);

    assertThat(await().ignoreExceptions().until(this::latest, value -> true)).isEqualTo("new");

    assertThat(file).hasBinaryContent(intact);
  }

  @Test
  void theScrubHealsASegmentAndALogThatNobodyReads() throws Exception {
    scrubIntervalMs = "1000";
    startWithTwoValues(3);
    assertThat(compact()).isEqualTo(1);
    cluster.createTopic("unread", 1);
    String value = "a value that nobody reads";
    long unused = BrokerClusterTest.produce(cluster.channel(1), "unread", 0, value);
    int follower = BrokerClusterTest.leaderOf(cluster.channel(1), "unread") % 3 + 1;
    Path segment = segmentOf(follower);
    byte[] intact = Files.readAllBytes(segment);

    flip(segment, 30);
    Path table = await().until(() -> tableWith(follower, value), Objects::nonNull);
    flip(table, textOf(table).indexOf(value));

    await().until(() -> Arrays.equals(Files.readAllBytes(segment), intact));
    await().until(() -> Files.notExists(table) && tableWith(follower, value) != null);
    MeterRegistry meters = cluster.runningBroker(follower).meters();
    assertThat(meters.get("almadia.scrub.damages").counter().count()).isEqualTo(2);
    await()
        .until(() -> meters.get("almadia.scrub.completed.timestamp.seconds").gauge().value() > 0);
  }

  private static void flip(Path file, long at) throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.seek(at);
      int intact = bytes.read();
      bytes.seek(at);
      bytes.write(intact ^ 1);
    }
  }

  /** Empty if RocksDB has just deleted the file. */
  private static String textOf(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return "";
    }
  }

  /** The table file that has a value; null if there is none. Each pass begins with a flush. */
  private Path tableWith(int broker, String value) throws IOException {
    try (Stream<Path> files = Files.list(dataOf(broker).resolve("store"))) {
      return files
          .filter(file -> file.toString().endsWith(".sst") && textOf(file).contains(value))
          .findFirst()
          .orElse(null);
    }
  }

  @Test
  void aLostFileIsAnErrorUntilItsRecordsAreTrimmed() throws Exception {
    startWithTwoValues(1);
    assertThat(compact()).isEqualTo(1);
    write("other", "later");
    Files.delete(segmentOf(1));

    await()
        .until(() ->
            refusalOf(() -> BrokerClusterTest.fetch(cluster.channel(1), TOPIC, 0))
                == ErrorReason.ERROR_REASON_DATA_CORRUPTION);
    assertThat(refusalOf(this::latest)).isEqualTo(ErrorReason.ERROR_REASON_DATA_CORRUPTION);
    assertThat(health().getFindingsList()).extracting(Finding::getCode).contains("SEGMENT_LOST");
    Gauge lost = cluster.runningBroker(1).meters().get("almadia.segments.lost").gauge();
    await().until(() -> lost.value() == 1);

    assertThat(
            topics()
                .trimPartition(
                    TrimPartitionRequest.newBuilder().setTopic(TOPIC).setBeforeOffset(2).build())
                .getLogStartOffset())
        .isEqualTo(2);
    assertThat(latest()).isEmpty();
    await()
        .until(() ->
            health().getFindingsList().stream()
                .noneMatch(finding -> finding.getCode().equals("SEGMENT_LOST")));
    await().until(() -> lost.value() == 0);
  }

  @Test
  void compactionNeedsHalfOfTheReserveAndGoesOnWhileWritesAreRefused() throws Exception {
    startWithTwoValues(1);

    restartWithReserve(4);
    assertThat(refusalOf(this::compact)).isEqualTo(ErrorReason.ERROR_REASON_DISK_FULL);

    restartWithReserve(1.4);
    await().until(() -> health().toString().contains("DISK_"));
    assertThat(compact()).isEqualTo(1);
    assertThat(refusalOf(() -> write("key", "refused")))
        .isEqualTo(ErrorReason.ERROR_REASON_DISK_FULL);
    assertThat(latest()).isEqualTo("new");
  }

  @Test
  void aTopicWithOnlyThePolicyOfAnEarlierVersionIsNamedAndNotCompacted() throws Exception {
    start(1, Topic.newBuilder().putLabels("kafka.cleanup.policy", "compact"));

    write(null, "no key");

    assertThat(refusalOf(this::compact)).isEqualTo(ErrorReason.ERROR_REASON_NOT_COMPACTED);
    assertThat(health().getNotesList())
        .extracting(Finding::getHint)
        .anyMatch(hint -> hint.contains("almadia topics alter table --config compaction=on"));
  }
}
