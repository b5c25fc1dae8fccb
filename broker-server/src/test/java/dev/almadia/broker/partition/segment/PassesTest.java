// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Passes of compaction on a real broker, whose object store is a directory. */
@Tag("integration")
class PassesTest {
  private final CompletableFuture<Boolean> outageEnd = new CompletableFuture<>();
  private TestCluster cluster;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    cluster =
        new TestCluster(folder, 1)
            .with("object-store", "file:" + folder.resolve("store"))
            .startAll();
  }

  @AfterEach
  void stop() {
    outageEnd.complete(true);
    cluster.close();
  }

  @Test
  void aPassJoinsItsSmallSegmentsAndKeepsTheNewestValues() {
    create("table", TopicConfig.newBuilder());
    long removed = 0;
    for (String key : new String[] {"a", "b", "a", "c"}) {
      write("table", key, "value after " + removed + " removals of " + key);
      removed += compact("table");
    }

    assertThat(removed).isOne();
    assertThat(BrokerClusterTest.partition(cluster.channel(1), "table", 0).getSegments()).isOne();
    assertThat(BrokerClusterTest.fetch(cluster.channel(1), "table", 0).toString())
        .containsOnlyOnce("of a")
        .contains("of b", "of c");
  }

  @Test
  void aPassThatWaitsForTheBucketStopsNoTopicWithoutTiering() {
    create("local", TopicConfig.newBuilder());
    create("tiered", TopicConfig.newBuilder().setTiering(Tiering.TIERING_ON).setTieringLagMs(1000));
    write("local", "key", "old", "new");
    write("tiered", "key", "old", "new");
    await()
        .until(() ->
            BrokerClusterTest.partition(cluster.channel(1), "tiered", 0).getUploadedBytes() > 0);

    blockUploads();
    Future<?> waiting =
        TopicServiceGrpc.newFutureStub(cluster.channel(1)).compactPartition(requestFor("tiered"));
    var rewritten =
        Metric.SEGMENT_WRITTEN_BYTES.counter(cluster.runningBroker(1).meters(), "rewrite");
    await().until(() -> rewritten.count() > 0);

    assertThat(compact("local")).isOne();
    assertThat(waiting).isNotDone();
  }

  private void blockUploads() {
    Bucket bucket = cluster.runningBroker(1).partitions().segments().bucket();
    for (int i = 0; i < Lane.UPLOADS.threads(); i++) {
      var unused = bucket.callUnchecked(Lane.UPLOADS, store -> outageEnd.join());
    }
  }

  private TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(cluster.channel(1)).withDeadlineAfter(HANG);
  }

  private void create(String name, TopicConfig.Builder config) {
    config.setCompaction(Compaction.COMPACTION_ON).setCompactionMinAgeMs(0);
    Topic.Builder topic = Topic.newBuilder().setTopic(name).setPartitions(1).setConfig(config);
    var unused = topics().createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());
    cluster.awaitSettled();
  }

  private void write(String topic, String key, String... values) {
    ProduceRequest.Builder request = ProduceRequest.newBuilder().setTopic(topic);
    for (String value : values) {
      request
          .getBatchBuilder()
          .getRecordsBuilder()
          .addRecordsBuilder()
          .setKey(ByteString.copyFromUtf8(key))
          .setValue(ByteString.copyFromUtf8(value));
    }
    var unused =
        ProducerServiceGrpc.newBlockingStub(cluster.channel(1))
            .withDeadlineAfter(HANG)
            .produce(request.build());
  }

  private long compact(String topic) {
    return topics().compactPartition(requestFor(topic)).getRemovedRecords();
  }

  private static CompactPartitionRequest requestFor(String topic) {
    return CompactPartitionRequest.newBuilder().setTopic(topic).build();
  }
}
