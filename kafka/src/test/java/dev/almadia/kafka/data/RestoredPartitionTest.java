// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.kafka.data.TestTopic.numbered;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.kafka.Clients;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.kafka.api.TopicIds;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UnsafeRecoverRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What running clients meet after a partition was restored in place. */
@Tag("integration")
class RestoredPartitionTest {
  private static final int MIB = 1 << 20;

  @TempDir Path folder;

  @Test
  void epochsRiseTheTruncationShowsGroupsGoBackAndSequencesGoOn() throws Exception {
    try (KafkaCluster cluster =
            new KafkaCluster(folder, 3)
                .with("object-store", "file:" + folder.resolve("store"))
                .with("object-keep-ms", "1000")
                .startAll();
        Clients clients = new Clients(cluster.clientConfig())) {
      TestCluster brokers = cluster.brokers();
      TestTopic topic = createOnBroker3(brokers);
      int oldEpoch;
      try (RawClient client = cluster.raw(3)) {
        await().until(() -> topic.write(client, numbered(7, 0, 0, 2)).errorCode() == 0);
        oldEpoch = topic.offsetAt(client, -1).leaderEpoch();
      }
      var copy =
          CreateTopicRequest.newBuilder()
              .setRestoreFrom("orders")
              .setTopic(Topic.newBuilder().setTopic("copy"))
              .setValidateOnly(true)
              .build();
      await()
          .ignoreExceptions()
          .until(() ->
              TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                      .createTopic(copy)
                      .getRestored()
                      .getRecords()
                  == 2);
      var partition = new TopicPartition("orders", 0);
      var member = clients.consumer("group.id", "billing");
      member.subscribe(List.of("orders"));
      await().pollInSameThread().until(() -> !member.poll(Duration.ofMillis(20)).isEmpty());
      member.commitSync(Map.of(partition, new OffsetAndMetadata(5, "note")));
      brokers.kill(3);
      brokers.wipe(3);
      brokers.start(3);

      var admin = ClusterServiceGrpc.newBlockingStub(brokers.channel(1));
      var recover = UnsafeRecoverRequest.newBuilder().addLostBrokerIds(3);
      var plan =
          await()
              .ignoreExceptions()
              .until(
                  () -> admin.unsafeRecover(recover.clone().setValidateOnly(true).build()),
                  any -> true);
      var done = admin.unsafeRecover(recover.setConfirm(plan.getConfirm()).build());
      int leader =
          await()
              .until(
                  () -> brokers.runningBroker(1).image().topics().get("orders"),
                  orders -> orders.config().hasRestoredFrom())
              .partitions()
              .get(0)
              .preferredLeader();

      assertThat(member.committed(Set.of(partition)))
          .containsEntry(partition, new OffsetAndMetadata(2, "note"));
      try (RawClient client = cluster.raw(leader)) {
        // The producer had written up to sequence 4, and those records were not uploaded.
        await().until(() -> topic.write(client, numbered(7, 0, 5, 4)).baseOffset() == 2);
        await()
            .until(() ->
                BrokerClusterTest.partition(brokers.channel(leader), "orders", 0).getSegments()
                    > 1);
        int epoch = topic.offsetAt(client, -1).leaderEpoch();
        assertThat(epoch).isGreaterThan(oldEpoch);
        assertThat(topic.endOfEpoch(client, oldEpoch, oldEpoch).errorCode())
            .isEqualTo(Errors.FENCED_LEADER_EPOCH.code());
        assertThat(topic.endOfEpoch(client, oldEpoch, epoch).endOffset()).isEqualTo(2);
        assertThat(topic.readAll(client, 0, MIB)).hasSize(6);
      }
    }
  }

  private static TestTopic createOnBroker3(TestCluster brokers) {
    var create = CreateTopicRequest.newBuilder();
    create
        .getTopicBuilder()
        .setTopic("orders")
        .setPartitions(1)
        .setReplicationFactor(1)
        .getConfigBuilder()
        .setTiering(Tiering.TIERING_ON)
        .setTieringLagMs(1_000)
        .setRetentionTimeMs(-1);
    create.addAssignmentsBuilder().addBrokerIds(3);
    Topic made =
        TopicServiceGrpc.newBlockingStub(brokers.channel(3)).createTopic(create.build()).getTopic();
    return new TestTopic(
        made.getTopic(), TopicIds.of(brokers.runningBroker(3).image()).uuidOf(made.getTopicId()));
  }
}
