// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's cluster-wide configs as the defaults of new topics. */
@Tag("integration")
class TopicDefaultsTest {
  private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");
  private static final ConfigSource TAKEN = ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG;

  private static KafkaCluster cluster;
  private static Admin admin;
  private static int tests;

  private final String name = "t" + ++tests;
  private final ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1).with("kafka-auto-create-partitions", "2");
    admin = cluster.startAll().admin();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void clearDefaults() {
    setNatively(TopicConfig.newBuilder());
  }

  private static TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
  }

  private static void setNatively(TopicConfig.Builder config) {
    var request = UpdateTopicDefaultsRequest.newBuilder();
    request.getDefaultsBuilder().setConfig(config);
    request
        .getUpdateMaskBuilder()
        .addAllPaths(List.of("partitions", "replication_factor", "config", "kafka_configs"));
    var unused = topics().updateTopicDefaults(request.build());
  }

  private static void alter(ConfigResource resource, OpType type, String key, String value)
      throws Exception {
    var edit = new AlterConfigOp(new ConfigEntry(key, value), type);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(edit))).all().get();
  }

  private static void set(String key, String value) throws Exception {
    alter(CLUSTER, OpType.SET, key, value);
  }

  /** Sends the AlterConfigs that leaves a resource with only this config. */
  private static void replace(ConfigResource resource, String key, String value) throws Exception {
    var asked =
        new AlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(resource.type().id())
            .setResourceName(resource.name());
    asked.configs().add(new AlterConfigsRequestData.AlterableConfig().setName(key).setValue(value));
    var request = new AlterConfigsRequestData();
    request.resources().add(asked);
    try (RawClient client = cluster.raw(1)) {
      AlterConfigsResponseData response = client.call(request, 2);
      assertThat(response.responses().get(0).errorCode()).isZero();
    }
  }

  private static Config describe(ConfigResource resource) throws Exception {
    var options = new DescribeConfigsOptions().includeSynonyms(true);
    return admin.describeConfigs(List.of(resource), options).all().get().get(resource);
  }

  private static List<String> synonyms(ConfigResource resource, String key) throws Exception {
    return describe(resource).get(key).synonyms().stream()
        .map(one -> one.source() + ":" + one.name() + "=" + one.value())
        .toList();
  }

  private Topic create(Map<String, String> configs) throws Exception {
    var wanted = new NewTopic(name, Optional.empty(), Optional.empty()).configs(configs);
    admin.createTopics(List.of(wanted)).all().get();
    return stored();
  }

  private Topic stored() {
    return topics().getTopic(GetTopicRequest.newBuilder().setTopic(name).build()).getTopic();
  }

  private long retentionMs() {
    return stored().getConfig().getRetentionTimeMs();
  }

  @Test
  void aNewTopicTakesTheClusterWideConfigs() throws Exception {
    set("log.retention.ms", "-1");
    set("message.max.bytes", "5242880");
    set("compression.type", "zstd");
    set("num.partitions", "3");

    Topic created = create(Map.of());

    assertThat(created.getPartitions()).isEqualTo(3);
    assertThat(created.getConfig().getRetentionTimeMs()).isEqualTo(-1);
    assertThat(created.getConfig().getMaxRecordBytes()).isEqualTo(5_242_880);
    assertThat(created.getLabelsMap()).isEqualTo(Map.of("kafka.compression.type", "zstd"));
    assertThat(created.getSources().getOwnList()).isEmpty();
    assertThat(describe(topic).entries())
        .filteredOn(entry -> !entry.isDefault())
        .allMatch(entry -> entry.source() == TAKEN)
        .extracting(ConfigEntry::name)
        .containsExactlyInAnyOrder("retention.ms", "max.message.bytes", "compression.type");
    assertThat(describe(CLUSTER).entries())
        .extracting(entry -> entry.name() + "=" + entry.value())
        .containsExactlyInAnyOrder(
            "log.retention.ms=-1",
            "message.max.bytes=5242880",
            "compression.type=zstd",
            "num.partitions=3");
  }

  @Test
  void aTopicThatIsCreatedAtItsFirstUseTakesThemToo() throws Exception {
    set("log.retention.ms", "-1");
    set("num.partitions", "3");
    var asked = new MetadataRequestData.MetadataRequestTopic().setName(name);

    try (RawClient client = cluster.raw(1)) {
      MetadataResponseData unused =
          client.call(new MetadataRequestData().setTopics(List.of(asked)), 9);
    }

    assertThat(stored().getPartitions()).isEqualTo(3);
    assertThat(retentionMs()).isEqualTo(-1);
  }

  @Test
  void synonymsRunFromTheTopicOverTheClusterToTheDefault() throws Exception {
    set("log.retention.ms", "-1");
    set("num.partitions", "3");
    create(Map.of("retention.ms", "5000"));
    String taken = TAKEN + ":log.retention.ms=-1";
    String usual = "DEFAULT_CONFIG:log.retention.ms=604800000";
    var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");

    assertThat(synonyms(topic, "retention.ms"))
        .containsExactly("DYNAMIC_TOPIC_CONFIG:retention.ms=5000", taken, usual);
    assertThat(synonyms(broker, "log.retention.ms")).containsExactly(taken, usual);
    assertThat(synonyms(broker, "num.partitions"))
        .containsExactly(TAKEN + ":num.partitions=3", "STATIC_BROKER_CONFIG:num.partitions=2");

    alter(topic, OpType.DELETE, "retention.ms", null);

    assertThat(synonyms(topic, "retention.ms")).containsExactly(taken, usual);
    assertThat(retentionMs()).isEqualTo(-1);
  }

  @Test
  void aTopicKeepsWhatItTookThroughDeletesAndReplacements() throws Exception {
    set("log.retention.ms", "-1");
    set("compression.type", "zstd");
    create(Map.of());
    replace(CLUSTER, "log.retention.ms", "5000");

    alter(topic, OpType.DELETE, "retention.ms", null);
    replace(topic, "segment.ms", "60000");

    assertThat(describe(CLUSTER).entries()).hasSize(1);
    assertThat(retentionMs()).isEqualTo(-1);
    assertThat(describe(topic).get("retention.ms").source()).isEqualTo(TAKEN);
    assertThat(describe(topic).get("compression.type").value()).isEqualTo("zstd");
  }

  @Test
  void whatCannotBeObeyedIsRefused() throws Exception {
    Map.of(
            "message.max.bytes",
            "50000000",
            "min.insync.replicas",
            "3",
            "unclean.leader.election.enable",
            "true",
            "num.partitions",
            "0",
            "log.cleanup.policy",
            "",
            "log.retention.ms",
            "soon")
        .forEach((key, value) ->
            assertThatThrownBy(() -> set(key, value))
                .hasCauseInstanceOf(InvalidConfigurationException.class));
    assertThatThrownBy(() -> set("log.retention.hours", "1"))
        .hasCauseInstanceOf(InvalidRequestException.class);
    assertThat(describe(CLUSTER).entries()).isEmpty();

    set("num.partitions", "3");
    assertThatThrownBy(admin.createTopics(List.of(new NewTopic(name, 0, (short) 1))).all()::get)
        .hasCauseInstanceOf(InvalidPartitionsException.class);
  }
}
