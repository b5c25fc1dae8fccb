// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.UnknownFieldSet;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the settings of a broker mean for the topics that are created through it. */
@Tag("integration")
class TopicSettingsTest {
  @TempDir Path folder;

  @Test
  void aBrokerSaysHowManyReplicasAndWhichBatchesTopicsGet() throws Exception {
    try (TestCluster cluster =
        new TestCluster(folder, 3)
            .with("default-replication-factor", "2")
            .with("max-batch-bytes", "1500KiB")
            .startAll()) {
      Topic usual = create(cluster, "usual", Topic.newBuilder());
      Topic chosen =
          create(
              cluster, "chosen", Topic.newBuilder().setReplicationFactor(3).setConfig(max(1500)));
      StatusRuntimeException refused =
          catchThrowableOfType(
              StatusRuntimeException.class,
              () -> create(cluster, "large", Topic.newBuilder().setConfig(max(1501))));

      cluster.awaitSettled();
      assertThat(usual.getReplicationFactor()).isEqualTo(2);
      assertThat(BrokerClusterTest.partition(cluster.channel(2), "usual", 0).getReplicasList())
          .hasSize(2);
      assertThat(chosen.getReplicationFactor()).isEqualTo(3);
      assertThat(chosen.getConfig().getMaxBatchBytes()).isEqualTo(1500 << 10);
      BrokerError error = Statuses.errorOf(refused);
      assertThat(Statuses.nameOf(error.reason())).isEqualTo("INVALID_ARGUMENT");
      assertThat(error.message()).contains("1536000", "setting max-batch-bytes");
    }
  }

  @Test
  void settingsThatTheBrokerDoesNotKnowAreRefusedAndNeverIgnored() throws Exception {
    TopicConfig newer =
        max(1500)
            .setUnknownFields(
                UnknownFieldSet.newBuilder()
                    .addField(900, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                    .build())
            .build();
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      var topics = TopicServiceGrpc.newBlockingStub(cluster.channel(1));
      Topic there = create(cluster, "there", Topic.newBuilder());
      for (boolean validateOnly : new boolean[] {true, false}) {
        CreateTopicRequest.Builder create =
            CreateTopicRequest.newBuilder().setValidateOnly(validateOnly);
        create.getTopicBuilder().setTopic("new").setPartitions(1).setConfig(newer);
        UpdateTopicRequest.Builder update =
            UpdateTopicRequest.newBuilder().setValidateOnly(validateOnly);
        update.getTopicBuilder().setTopic("there").setConfig(newer);
        update.getUpdateMaskBuilder().addPaths("config");
        for (ThrowingCallable call :
            List.<ThrowingCallable>of(
                () -> topics.createTopic(create.build()),
                () -> topics.updateTopic(update.build()))) {
          BrokerError error =
              Statuses.errorOf(catchThrowableOfType(StatusRuntimeException.class, call));
          assertThat(error.reason()).isEqualTo(ErrorReason.ERROR_REASON_FEATURE_NOT_ENABLED);
          assertThat(error.message()).contains("900", "leave them out");
        }
      }
      var listed = topics.listTopics(ListTopicsRequest.getDefaultInstance());
      assertThat(listed.getTopicsList()).containsExactly(there);
    }
  }

  @Test
  void aTopicOfASingleBrokerGetsThreeReplicasWhenTwoJoin() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      assertThat(create(cluster, "t", Topic.newBuilder()).getReplicationGoal()).isEqualTo(3);

      cluster.join(2, Map.of());
      cluster.join(3, Map.of());

      await()
          .until(() ->
              cluster.runningBroker(1).image().topic("t").partitions().stream()
                  .allMatch(one -> one.isSettled() && one.replicas().size() == 3));
    }
  }

  private static TopicConfig.Builder max(int kibibytes) {
    return TopicConfig.newBuilder().setMaxBatchBytes((long) kibibytes << 10);
  }

  private static Topic create(TestCluster cluster, String name, Topic.Builder topic) {
    return TopicServiceGrpc.newBlockingStub(cluster.channel(1))
        .createTopic(
            CreateTopicRequest.newBuilder().setTopic(topic.setTopic(name).setPartitions(1)).build())
        .getTopic();
  }
}
