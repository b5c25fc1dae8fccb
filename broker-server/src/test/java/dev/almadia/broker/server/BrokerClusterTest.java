// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetOperationRequest;
import dev.almadia.v1.GetPartitionRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.Operation;
import dev.almadia.v1.OperationState;
import dev.almadia.v1.Partition;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three brokers, from the first leader to the last restart, seen through generated stubs only. */
@Tag("integration")
public class BrokerClusterTest {
  @TempDir Path folder;

  @Test
  void everyBrokerServesEverything() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 6);

      for (int id : cluster.running()) {
        assertThat(topicNames(cluster.channel(id))).containsExactly("orders");
        for (int partition = 0; partition < 6; partition++) {
          assertThat(produce(cluster.channel(id), "orders", partition, "by " + id))
              .isEqualTo(id - 1);
        }
      }
      for (int id : cluster.running()) {
        assertThat(fetch(cluster.channel(id), "orders", 3)).containsExactly("by 1", "by 2", "by 3");
      }
      awaitHealthy(cluster.channel(2));
    }
  }

  @Test
  void aKilledLeaderLosesNothingAndCatchesUp() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 3);
      List<String> written = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        written.add("a" + i);
        assertThat(produce(cluster.channel(1), "orders", 0, "a" + i)).isEqualTo(i);
      }
      int leader = leaderOf(cluster.channel(1), "orders");
      int other = leader == 1 ? 2 : 1;

      cluster.kill(leader);
      cluster.awaitSettled();

      for (int i = 20; i < 40; i++) {
        written.add("a" + i);
        assertThat(produce(cluster.channel(other), "orders", 0, "a" + i)).isEqualTo(i);
      }
      cluster.start(leader);
      cluster.awaitSettled();
      awaitHealthy(cluster.channel(other));
      assertThat(fetch(cluster.channel(leader), "orders", 0)).isEqualTo(written);
      awaitEqual(cluster.channel(leader), "orders", 0, 40);
    }
  }

  @Test
  void allBrokersKilledAtOnceKeepEverything() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      createTopic(cluster.channel(2), "orders", 2);
      cluster.awaitSettled();
      for (int i = 0; i < 10; i++) {
        assertThat(produce(cluster.channel(3), "orders", i % 2, "v" + i)).isEqualTo(i / 2);
      }

      cluster.running().forEach(cluster::kill);
      cluster.startAll();

      assertThat(fetch(cluster.channel(1), "orders", 0))
          .containsExactly("v0", "v2", "v4", "v6", "v8");
      assertThat(fetch(cluster.channel(2), "orders", 1))
          .containsExactly("v1", "v3", "v5", "v7", "v9");
    }
  }

  @Test
  void aGracefulStopHandsLeadersOver() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).withCompleteHandOvers().startAll()) {
      cluster.createTopic("orders", 9);
      awaitHealthy(cluster.channel(1));

      cluster.stop(3);

      for (int partition = 0; partition < 9; partition++) {
        assertThat(produce(cluster.channel(1), "orders", partition, "x")).isZero();
      }
      assertThat(partitions(cluster.channel(1), "orders"))
          .allSatisfy(partition -> assertThat(partition.getLeaderBrokerId()).isIn(1, 2));
    }
  }

  @Test
  void aDeletedTopicStaysDeletedAfterARestart() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      cluster.createTopic("old", 3);
      TopicServiceGrpc.newBlockingStub(cluster.channel(1))
          .deleteTopic(dev.almadia.v1.DeleteTopicRequest.newBuilder().setTopic("old").build());
      cluster.createTopic("new", 2);
      assertThat(produce(cluster.channel(1), "new", 1, "x")).isZero();

      cluster.stop(1);
      cluster.startAll();

      assertThat(topicNames(cluster.channel(1))).containsExactly("new");
      assertThat(fetch(cluster.channel(1), "new", 1)).containsExactly("x");
    }
  }

  static void createTopic(Channel channel, String name, int partitions) {
    var unused =
        TopicServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(HANG)
            .createTopic(
                CreateTopicRequest.newBuilder()
                    .setTopic(Topic.newBuilder().setTopic(name).setPartitions(partitions))
                    .build());
    var shown =
        TopicServiceGrpc.newBlockingStub(channel)
            .getTopic(GetTopicRequest.newBuilder().setTopic(name).build());
    assertThat(shown.getTopic().getPartitions()).isEqualTo(partitions);
  }

  public static List<String> topicNames(Channel channel) {
    return TopicServiceGrpc.newBlockingStub(channel)
        .listTopics(dev.almadia.v1.ListTopicsRequest.getDefaultInstance())
        .getTopicsList()
        .stream()
        .map(Topic::getTopic)
        .toList();
  }

  public static long produce(Channel channel, String topic, int partition, String value) {
    RecordSet records =
        RecordSet.newBuilder()
            .addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8(value)))
            .build();
    return ProducerServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(HANG)
        .produce(
            ProduceRequest.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .setBatch(RecordBatch.newBuilder().setRecords(records))
                .build())
        .getResults(0)
        .getFirstOffset();
  }

  public static List<String> fetch(Channel channel, String topic, int partition) {
    List<String> values = new ArrayList<>();
    long offset = 0;
    FetchResponse response;
    do {
      response =
          ConsumerServiceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(HANG)
              .fetch(
                  FetchRequest.newBuilder()
                      .setTopic(topic)
                      .setPartition(partition)
                      .setPosition(Position.newBuilder().setOffset(offset))
                      .build());
      for (StoredBatch batch : response.getBatchesList()) {
        batch
            .getRecords()
            .getRecordsList()
            .forEach(record -> values.add(record.getValue().toStringUtf8()));
      }
      offset = response.getNextOffset();
    } while (response.getBatchesCount() > 0 && offset < response.getHighWatermark());
    return values;
  }

  public static Partition partition(Channel channel, String topic, int partition) {
    return TopicServiceGrpc.newBlockingStub(channel)
        .getPartition(
            GetPartitionRequest.newBuilder().setTopic(topic).setPartition(partition).build())
        .getPartition();
  }

  /** The leader of partition 0. None is shown during an election, or if its report is late. */
  public static int leaderOf(Channel channel, String topic) {
    return await().until(() -> partition(channel, topic, 0).getLeaderBrokerId(), id -> id != 0);
  }

  public static List<Partition> partitions(Channel channel, String topic) {
    return TopicServiceGrpc.newBlockingStub(channel)
        .listPartitions(ListPartitionsRequest.newBuilder().setTopic(topic).build())
        .getPartitionsList();
  }

  /** Waits until an operation has ended, in whatever state. */
  public static Operation awaitEnd(Channel channel, Operation begun) {
    GetOperationRequest request =
        GetOperationRequest.newBuilder().setName(begun.getName()).setWaitMs(60_000).build();
    return await()
        .until(
            () -> ClusterServiceGrpc.newBlockingStub(channel).getOperation(request),
            now -> now.getState() != OperationState.OPERATION_STATE_RUNNING);
  }

  /** Commits an offset of partition 0 for the group "billing". */
  public static void commit(Channel channel, String topic, long offset) {
    var request = CommitOffsetsRequest.newBuilder().setGroup("billing");
    request.addOffsetsBuilder().setOffset(offset).getSourceBuilder().setTopic(topic);
    await()
        .ignoreException(StatusRuntimeException.class)
        .until(
            () -> GroupServiceGrpc.newBlockingStub(channel).commitOffsets(request.build()) != null);
    assertThat(committed(channel, topic)).isEqualTo(offset);
  }

  public static long committed(Channel channel, String topic) {
    var request = GetCommittedOffsetsRequest.newBuilder().setGroup("billing");
    request.addSourcesBuilder().setTopic(topic);
    return GroupServiceGrpc.newBlockingStub(channel)
        .getCommittedOffsets(request.build())
        .getOffsets(0)
        .getOffset();
  }

  public static void awaitHealthy(Channel channel) {
    await()
        .untilAsserted(() ->
            assertThat(
                    ClusterServiceGrpc.newBlockingStub(channel)
                        .getClusterHealth(GetClusterHealthRequest.getDefaultInstance())
                        .getFindingsList())
                .isEmpty());
  }

  public static void awaitEqual(Channel channel, String topic, int partition, long records) {
    await()
        .untilAsserted(() -> {
          VerifyPartitionResponse verified =
              TopicServiceGrpc.newBlockingStub(channel)
                  .verifyPartition(
                      VerifyPartitionRequest.newBuilder()
                          .setTopic(topic)
                          .setPartition(partition)
                          .build());
          assertThat(verified.getEqual()).isTrue();
          assertThat(verified.getRecords()).isEqualTo(records);
        });
  }
}
