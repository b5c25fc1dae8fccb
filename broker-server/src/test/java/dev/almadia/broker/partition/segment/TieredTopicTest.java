// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import dev.almadia.broker.Waits;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GiveUpBatchesRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real brokers whose object store is a directory. */
@Order(1)
@Tag("integration")
class TieredTopicTest {
  private static final String TOPIC = "orders";

  @TempDir Path folder;
  private TestCluster cluster;

  @AfterEach
  void stop() {
    cluster.close();
  }

  private TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(cluster.channel(1)).withDeadlineAfter(HANG);
  }

  private void create() {
    Topic.Builder topic = Topic.newBuilder().setTopic(TOPIC).setPartitions(1);
    topic
        .getConfigBuilder()
        .setTiering(Tiering.TIERING_ON)
        .setTieringLagMs(1_000)
        .setLocalRetentionTimeMs(1);
    var unused = topics().createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());
  }

  private void startWithOneUploadedRecord() throws Exception {
    cluster =
        new TestCluster(folder, 1)
            .with("object-store", "file:" + folder.resolve("store"))
            .with("object-keep-ms", "1000")
            .startAll();
    create();
    cluster.awaitSettled();
    write("first");
    await()
        .until(
            () -> BrokerClusterTest.partition(cluster.channel(1), TOPIC, 0),
            partition ->
                partition.getUploadedBytes() > 0 && partition.getUploadedLocalBytes() == 0);
  }

  private long write(String value) {
    ProduceRequest.Builder request = ProduceRequest.newBuilder().setTopic(TOPIC);
    request
        .getBatchBuilder()
        .getRecordsBuilder()
        .addRecordsBuilder()
        .setValue(ByteString.copyFromUtf8(value));
    return ProducerServiceGrpc.newBlockingStub(cluster.channel(1))
        .withDeadlineAfter(HANG)
        .produce(request.build())
        .getResults(0)
        .getFirstOffset();
  }

  private String read() {
    return BrokerClusterTest.fetch(cluster.channel(1), TOPIC, 0).toString();
  }

  private static BrokerError refusalOf(Runnable call) {
    return Statuses.errorOf(catchThrowableOfType(StatusRuntimeException.class, call::run));
  }

  @Test
  void differentStoresRefuseTieringButCountNoFailure() throws Exception {
    cluster = new TestCluster(folder, 3).startAll();
    cluster.awaitSettled();
    assertThat(refusalOf(this::create).message())
        .contains("another broker has just written", "all brokers need the same object-store");
    assertThat(cluster.running())
        .map(id -> Metric.OBJECT_FAILURES.counter(cluster.runningBroker(id).meters()).count())
        .containsOnly(0.0);
  }

  @Test
  void firstTopicsThatComeAtOnceShareOneCheckOfTheStore() throws Exception {
    cluster = new TestCluster(folder, 1).startAll();
    Bucket bucket = cluster.runningBroker(1).partitions().segments().bucket();
    CompletableFuture<Ok> running = new CompletableFuture<>();
    CompletableFuture<Ok> first = bucket.shareFirstCheck(() -> running);
    CompletableFuture<Ok> second = bucket.shareFirstCheck(CompletableFuture::new);

    first.cancel(false);
    running.complete(Ok.OK);

    assertThat(second).isCompleted();
    assertThat(bucket.shareFirstCheck(CompletableFuture::new)).isNotDone();
  }

  @Test
  void anAbsentStoreIsNeitherATrimNorALossAndWritesGoOn() throws Exception {
    startWithOneUploadedRecord();
    cluster.stop(1);
    Files.move(folder.resolve("store"), folder.resolve("away"));
    cluster.start(1);
    cluster.awaitSettled();
    assertThat(refusalOf(this::read).reason())
        .isEqualTo(ErrorReason.ERROR_REASON_OBJECT_STORE_UNAVAILABLE);
    assertThat(write("second")).isEqualTo(1);
    Files.move(folder.resolve("away"), folder.resolve("store"));
    await().ignoreExceptions().until(() -> read().contains("first"));
  }

  @Test
  void aQueueWaitsForAnAbsentStoreAndThenLeasesFromIt() throws Exception {
    startWithOneUploadedRecord();
    cluster.stop(1);
    Files.move(folder.resolve("store"), folder.resolve("away"));
    cluster.start(1);
    cluster.awaitSettled();
    var queues = QueueServiceGrpc.newBlockingStub(cluster.channel(1)).withDeadlineAfter(HANG);
    queues.createQueueGroup(
        CreateQueueGroupRequest.newBuilder().setGroup("workers").addTopics(TOPIC).build());
    ReceiveRequest request =
        ReceiveRequest.newBuilder()
            .setGroup("workers")
            .setTopic(TOPIC)
            .setMaxWaitMs(Waits.LONG_POLL_MS)
            .build();
    assertThat(refusalOf(() -> queues.receive(request)).reason())
        .isEqualTo(ErrorReason.ERROR_REASON_OBJECT_STORE_UNAVAILABLE);

    Files.move(folder.resolve("away"), folder.resolve("store"));
    ReceiveResponse answer =
        await()
            .ignoreExceptions()
            .until(() -> queues.receive(request), some -> some.getRecordsCount() > 0);
    assertThat(answer.getRecords(0).getRecord().getValue().toStringUtf8()).isEqualTo("first");
    assertThat(answer.getLossesList()).isEmpty();
  }

  @Test
  void aDeletedObjectIsCorruptionWithAFindingUntilItIsGivenUp() throws Exception {
    startWithOneUploadedRecord();
    // A running broker may have the object in its cache.
    cluster.stop(1);
    Files.delete(objects(".segment").get(0));
    cluster.start(1);
    cluster.awaitSettled();
    assertThat(refusalOf(this::read).reason()).isEqualTo(ErrorReason.ERROR_REASON_DATA_CORRUPTION);
    await()
        .until(() ->
            ClusterServiceGrpc.newBlockingStub(cluster.channel(1))
                .withDeadlineAfter(HANG)
                .getClusterHealth(GetClusterHealthRequest.getDefaultInstance())
                .toString()
                .contains("OBJECT_LOST"));

    var service = ClusterServiceGrpc.newBlockingStub(cluster.channel(1)).withDeadlineAfter(HANG);
    var request = GiveUpBatchesRequest.newBuilder().setTopic(TOPIC).setValidateOnly(true);
    String confirm =
        await()
            .ignoreExceptions()
            .until(() -> service.giveUpBatches(request.build()).getConfirm(), text -> true);
    assertThat(
            service
                .giveUpBatches(request.setValidateOnly(false).setConfirm(confirm).build())
                .getRecords())
        .isEqualTo(1);
    assertThat(refusalOf(this::read).metadata()).containsEntry("lost_records", "1");
  }

  private List<Path> objects(String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(folder.resolve("store"))) {
      return files.filter(file -> file.toString().endsWith(suffix)).toList();
    }
  }

  @Test
  void aDeletedTopicComesBackAndGoesOnAtItsEnd() throws Exception {
    startWithOneUploadedRecord();
    CreateTopicRequest.Builder restore =
        CreateTopicRequest.newBuilder()
            .setRestoreFrom(TOPIC)
            .setTopic(Topic.newBuilder().setTopic("copy"))
            .setValidateOnly(true);
    await()
        .ignoreExceptions()
        .until(() -> topics().createTopic(restore.build()).getRestored().getRecords() == 1);
    var unused = topics().deleteTopic(DeleteTopicRequest.newBuilder().setTopic(TOPIC).build());
    restore.setValidateOnly(false).getTopicBuilder().setTopic(TOPIC);
    assertThat(topics().createTopic(restore.build()).getTopic().getPartitions()).isEqualTo(1);
    await().ignoreExceptions().until(() -> read().contains("first"));
    assertThat(write("second")).isEqualTo(1);
    cluster.stop(1);
    cluster.start(1);
    await().ignoreExceptions().until(() -> read().contains("first"));
    assertThat(write("third")).isEqualTo(2);
  }
}
