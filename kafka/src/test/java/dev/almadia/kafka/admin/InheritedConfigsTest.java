// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicDefaultsCommands;
import dev.almadia.broker.metadata.core.topics.TopicInheritance;
import dev.almadia.broker.metadata.core.topics.TopicQueries;
import dev.almadia.broker.metadata.core.topics.TopicSources;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicDefaults;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import dev.almadia.v1.UpdateTopicRequest;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.junit.jupiter.api.Test;

/** Kafka's configs of the cluster and of a topic, as the metadata leader resolves them. */
class InheritedConfigsTest {
  private static final long BATCH_BYTES = TopicConfigs.MAX_BATCH_BYTES_MAX;
  private static final String POLICY = TopicConfigKeys.CLEANUP_POLICY;
  private static final Map<String, String> UNRELATED = Map.of("segment.bytes", "9000");

  private final TopicConfigMapping mapping = new TopicConfigMapping(BATCH_BYTES, true);
  private MetadataImage image = Images.upgraded(Images.formed(3), 5);

  private void setDefaults(TopicDefaults defaults) {
    var request = UpdateTopicDefaultsRequest.newBuilder().setDefaults(defaults);
    request.getUpdateMaskBuilder().addAllPaths(TopicDefaultsCommands.ALL);
    image = Images.apply(image, TopicDefaultsCommands.update(image, request.build(), 9, 0).value());
  }

  private void setNatively(TopicConfig.Builder config) {
    setDefaults(TopicDefaults.newBuilder().setConfig(config).build());
  }

  private void set(String name, String value) {
    setDefaults(KafkaTopicConfigs.apply(image.topicDefaults(), Map.of(name, value), BATCH_BYTES));
  }

  private InheritedConfigs configs() {
    return new InheritedConfigs(mapping, image.topicDefaults());
  }

  private TopicConfig create(Map<String, String> overrides) {
    Topic bare = Topic.newBuilder().setTopic("t").setPartitions(1).build();
    KafkaTopicConfigs.Edit edit = configs().withOverrides(bare, overrides, true);
    TopicSources.check(edit.sources()).require();
    return create(
        CreateTopicRequest.newBuilder().setTopic(edit.topic()).setSources(edit.sources()));
  }

  private TopicConfig create(CreateTopicRequest.Builder asked) {
    CreateTopicRequest request = TopicInheritance.ofNew(asked.build(), image);
    image = Images.apply(image, TopicCommands.create(image, request, Images.limits(9), 0).value());
    return topic().getConfig();
  }

  private TopicConfig replace(Map<String, String> overrides) {
    var edit = configs().withOverrides(topic(), overrides, overrides.containsKey(POLICY));
    TopicSources.check(edit.sources()).require();
    var request = UpdateTopicRequest.newBuilder().setTopic(edit.topic());
    request.setSources(edit.sources()).setUpdateMask(mapping.changedFields());
    image = Images.apply(image, TopicCommands.update(image, request.build(), 0).value());
    return topic().getConfig();
  }

  private Topic topic() {
    return Topics.toProto(TopicQueries.topic(image, "t").value());
  }

  private Map<String, String> taken() {
    return configs().describe(topic()).stream()
        .filter(row -> row.source() == ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG)
        .collect(Collectors.toMap(ConfigRow::name, ConfigRow::value));
  }

  @Test
  void theConfigsThatTimeACompactionAreNotCalledIneffective() {
    assertThat(KafkaTopicConfigs.hasEffect("min.cleanable.dirty.ratio")).isTrue();
    assertThat(KafkaTopicConfigs.hasEffect(TopicConfigKeys.SEGMENT_MS)).isTrue();
  }

  @Test
  void everyClusterWideConfigReadsBackAndReachesATopic() {
    Map<String, String> wanted =
        Map.of(
            "log.retention.ms", "-1",
            "log.retention.bytes", "5000000",
            "message.max.bytes", "5242880",
            "compression.type", "zstd",
            "log.local.retention.ms", "5000",
            "log.cleaner.delete.retention.ms", "0",
            "log.cleanup.policy", "delete",
            "num.partitions", "3");
    wanted.forEach(this::set);

    create(Map.of());

    assertThat(ClusterConfigs.of(image.topicDefaults())).isEqualTo(wanted);
    assertThat(configs().overridesOf(topic())).isEmpty();
    assertThat(topic().getLabelsMap()).containsOnlyKeys("kafka.compression.type");
    assertThat(taken())
        .isEqualTo(
            Map.of(
                "retention.ms", "-1",
                "retention.bytes", "5000000",
                "max.message.bytes", "5242880",
                "compression.type", "zstd",
                "cleanup.policy", "delete"));
  }

  @Test
  void aReplacementKeepsWhatATopicTook() {
    set("log.retention.ms", "-1");
    set("compression.type", "zstd");
    create(Map.of());
    set("log.retention.ms", "5000");
    set("compression.type", "default");

    assertThat(replace(UNRELATED).getRetentionTimeMs()).isEqualTo(-1);
    assertThat(taken()).isEqualTo(Map.of("retention.ms", "-1", "compression.type", "zstd"));
  }

  @Test
  void aTopicFromBeforeTheDefaultKeepsItsSettings() {
    TopicConfig before = create(Map.of());
    set("log.retention.ms", "5000");
    set("log.cleanup.policy", "compact");

    assertThat(replace(UNRELATED)).isEqualTo(before);
  }

  @Test
  void aLostOverrideTakesTheClustersValueButStartsNoCompactionUnasked() {
    set("log.retention.ms", "-1");
    set("compression.type", "zstd");
    set("log.cleanup.policy", "compact");
    create(Map.of("retention.ms", "5000", "compression.type", "lz4", POLICY, "delete"));

    assertThat(replace(UNRELATED).getCompaction()).isNotEqualTo(Compaction.COMPACTION_ON);
    assertThat(taken()).isEqualTo(Map.of("retention.ms", "-1", "compression.type", "zstd"));
  }

  @Test
  void theClustersRetentionCountsWheneverThePolicyDeletes() {
    set("log.retention.ms", "60000");

    assertThat(create(Map.of(POLICY, "compact")).getRetentionTimeMs()).isEqualTo(-1);
    assertThat(replace(Map.of(POLICY, "compact,delete")).getRetentionTimeMs()).isEqualTo(60_000);
    assertThat(replace(Map.of(POLICY, "compact")).getRetentionTimeMs()).isEqualTo(-1);
    set("log.retention.ms", "-1");
    assertThat(replace(Map.of(POLICY, "delete")).getRetentionTimeMs()).isEqualTo(-1);
  }

  @Test
  void aDefaultOfCompactionTakesNoLimitUnlessItsPolicyDeletes() {
    set("log.cleanup.policy", "compact");
    set("log.retention.ms", "60000");
    set("log.cleaner.min.compaction.lag.ms", "5");

    TopicConfig config = create(Map.of());

    assertThat(config.getRetentionTimeMs()).isEqualTo(-1);
    assertThat(taken())
        .isEqualTo(
            Map.of(POLICY, "compact", "min.compaction.lag.ms", "5", "retention.ms", "60000"));
    assertThat(replace(UNRELATED)).isEqualTo(config);
    assertThat(replace(Map.of(POLICY, "compact,delete")).getRetentionTimeMs()).isEqualTo(60_000);
  }

  @Test
  void aTopicsOwnPolicyOverridesADefaultOfCompaction() {
    setNatively(
        TopicConfig.newBuilder().setCompaction(Compaction.COMPACTION_ON).setRetentionTimeMs(-1));

    TopicConfig config = create(Map.of(POLICY, "delete"));

    assertThat(config.getCompaction()).isEqualTo(Compaction.COMPACTION_UNSPECIFIED);
    assertThat(config.getRetentionTimeMs()).isEqualTo(-1);
  }

  @Test
  void aTopicThatTakesTieringKeepsItAndItsOwnLocalRetention() {
    setNatively(TopicConfig.newBuilder().setTiering(Tiering.TIERING_ON));

    assertThat(create(Map.of("local.retention.ms", "5000")).getLocalRetentionTimeMs())
        .isEqualTo(5_000);
    assertThat(replace(UNRELATED).getTiering()).isEqualTo(Tiering.TIERING_ON);
  }

  @Test
  void anEmptyPolicyTakesNoLimit() {
    create(Map.of());
    set("log.retention.ms", "5000");

    assertThat(replace(Map.of(POLICY, "")).getRetentionTimeMs()).isEqualTo(-1);
    assertThat(replace(Map.of(POLICY, "delete")).getRetentionTimeMs()).isEqualTo(5_000);
  }

  @Test
  void aNewTopicWithAnEmptyPolicyKeepsAllRecords() {
    setNatively(
        TopicConfig.newBuilder()
            .setRetentionTimeMs(5_000)
            .setRetentionBytes(5_000_000)
            .setRetentionRecords(5));

    assertThat(create(Map.of(POLICY, "")))
        .extracting("retentionTimeMs", "retentionBytes", "retentionRecords")
        .containsOnly(-1L);
  }

  @Test
  void aCompactedTopicsOwnForeverOutlastsAPolicyThatDeletes() {
    set("log.retention.ms", "5000");
    Topic.Builder topic = Topic.newBuilder().setTopic("t").setPartitions(1);
    topic.getConfigBuilder().setCompaction(Compaction.COMPACTION_ON).setRetentionTimeMs(-1);
    create(CreateTopicRequest.newBuilder().setTopic(topic));

    assertThat(replace(Map.of(POLICY, "compact,delete")).getRetentionTimeMs()).isEqualTo(-1);
  }

  @Test
  void aForeverThatATopicTookOutlastsChangesOfItsPolicy() {
    set("log.retention.ms", "-1");
    create(Map.of());
    set("log.retention.ms", "5000");
    replace(Map.of(POLICY, "compact"));

    assertThat(taken()).containsEntry("retention.ms", "-1");
    assertThat(replace(Map.of(POLICY, "delete")).getRetentionTimeMs()).isEqualTo(-1);
  }

  @Test
  void aCompactedTopicShowsItsOwnForever() {
    set("log.retention.ms", "5000");
    Topic.Builder topic = Topic.newBuilder().setTopic("t").setPartitions(1);
    topic.getConfigBuilder().setCompaction(Compaction.COMPACTION_ON).setRetentionTimeMs(-1);
    create(CreateTopicRequest.newBuilder().setTopic(topic));

    assertThat(configs().describe(topic()))
        .filteredOn(row -> row.name().equals("retention.ms"))
        .extracting(ConfigRow::value)
        .containsExactly("-1");
  }

  @Test
  void aTopicsOwnWeekOutlastsAPolicyThatOnlyCompacts() {
    set("log.retention.ms", "5000");
    Topic.Builder topic = Topic.newBuilder().setTopic("t").setPartitions(1);
    topic.getConfigBuilder().setRetentionTimeMs(TopicConfigs.RETENTION_TIME_MS_DEFAULT);
    create(CreateTopicRequest.newBuilder().setTopic(topic));

    assertThat(replace(Map.of(POLICY, "compact")).getRetentionTimeMs()).isEqualTo(-1);
    Map<String, String> overrides = configs().overridesOf(topic());
    overrides.put(POLICY, "compact,delete");
    assertThat(replace(overrides).getRetentionTimeMs())
        .isEqualTo(TopicConfigs.RETENTION_TIME_MS_DEFAULT);
  }

  @Test
  void aPolicyThatStopsDeletingLiftsTheLimitOfRecordsThatATopicTook() {
    setNatively(TopicConfig.newBuilder().setRetentionRecords(5));

    assertThat(create(Map.of(POLICY, "compact,delete")).getRetentionRecords()).isEqualTo(5);
    assertThat(replace(Map.of(POLICY, "compact")).getRetentionRecords()).isEqualTo(-1);
    assertThat(configs().overridesOf(topic())).containsOnlyKeys(POLICY);
  }

  @Test
  void aDefaultOfCompactionWithALimitOfBytesAddsNoLimitOfTime() {
    setNatively(
        TopicConfig.newBuilder()
            .setCompaction(Compaction.COMPACTION_ON)
            .setRetentionBytes(5_000_000));
    set("num.partitions", "1");

    TopicConfig config = create(Map.of());

    assertThat(config.getRetentionBytes()).isEqualTo(5_000_000);
    assertThat(config.getRetentionTimeMs()).isEqualTo(-1);
    assertThat(replace(UNRELATED)).isEqualTo(config);
  }

  @Test
  void aPolicyWithoutADefaultKeepsKafkasWeek() {
    assertThat(create(Map.of(POLICY, "compact,delete")).getRetentionTimeMs())
        .isEqualTo(TopicConfigs.RETENTION_TIME_MS_DEFAULT);
  }
}
