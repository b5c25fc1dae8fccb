// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.kafka.KafkaCluster;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's configs of tiered storage. */
@Tag("integration")
class TieredTopicTest {
  private static final ConfigResource TOPIC =
      new ConfigResource(ConfigResource.Type.TOPIC, "orders");

  @TempDir Path folder;

  private static void create(KafkaCluster cluster) throws Exception {
    cluster
        .admin()
        .createTopics(
            List.of(
                new NewTopic(TOPIC.name(), 1, (short) 1)
                    .configs(
                        Map.of("remote.storage.enable", "true", "local.retention.ms", "5000"))))
        .all()
        .get();
  }

  private static TopicConfig settings(KafkaCluster cluster) {
    return TopicServiceGrpc.newBlockingStub(cluster.brokers().channel(1))
        .getTopic(GetTopicRequest.newBuilder().setTopic(TOPIC.name()).build())
        .getTopic()
        .getConfig();
  }

  @Test
  void withAnObjectStoreTheConfigsSwitchTieringOnAndOff() throws Exception {
    try (KafkaCluster cluster =
        new KafkaCluster(folder, 1)
            .with("object-store", "file:" + folder.resolve("store"))
            .startAll()) {
      create(cluster);
      assertThat(settings(cluster).getTiering()).isEqualTo(Tiering.TIERING_ON);
      assertThat(settings(cluster).getLocalRetentionTimeMs()).isEqualTo(5_000);
      assertThatThrownBy(() -> set(cluster, "remote.log.copy.disable", "true"))
          .hasCauseInstanceOf(InvalidConfigurationException.class)
          .hasMessageContaining("set tiering=off");
      set(cluster, "remote.storage.enable", "false");
      assertThat(settings(cluster).getTiering()).isEqualTo(Tiering.TIERING_OFF);
    }
  }

  @Test
  void withoutOneTheyAreRefused() throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(folder, 1).startAll()) {
      assertThatThrownBy(() -> create(cluster))
          .hasCauseInstanceOf(InvalidConfigurationException.class)
          .hasMessageContaining("object-store");
    }
  }

  private static void set(KafkaCluster cluster, String name, String value) throws Exception {
    var edit = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    cluster.admin().incrementalAlterConfigs(Map.of(TOPIC, List.of(edit))).all().get();
  }
}
