// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.Checkpoints;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Durability;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import dev.almadia.v1.UpdateTopicRequest;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TopicInheritanceTest {
  private static final long WEEK_MS = TopicConfigs.RETENTION_TIME_MS_DEFAULT;
  private static final String FOREVER = "config {retention_time_ms: -1}";
  private static final String MINUTE = "config {retention_time_ms: 60000}";
  private static final String RETENTION = "update_mask {paths: 'config.retention_time_ms'}";

  private MetadataImage image = Images.upgraded(Images.formed(3), 5);

  private static <M extends Message> M parse(String text, Class<M> type) {
    try {
      return TextFormat.parse(text, type);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  private Decision<MetadataCommand> planDefaults(String defaults, String rest) {
    var request = parse("defaults {" + defaults + "} " + rest, UpdateTopicDefaultsRequest.class);
    var all = request.toBuilder();
    all.getUpdateMaskBuilder().addAllPaths(TopicDefaultsCommands.ALL);
    return TopicDefaultsCommands.update(image, all.build(), 1_000, 0);
  }

  private void defaults(String text) {
    image = Images.apply(image, planDefaults(text, "").value());
  }

  private Topic create(String topic, String rest) {
    var request = parse("topic {topic: 't' " + topic + "} " + rest, CreateTopicRequest.class);
    return create(TopicInheritance.ofNew(request, image));
  }

  private Topic create(CreateTopicRequest request) {
    image = Images.apply(image, TopicCommands.create(image, request, Images.limits(99), 0).value());
    return topic();
  }

  private Topic create(String config) {
    return create("partitions: 1 config {" + config + "}", "");
  }

  private Topic update(String config, String rest) {
    var request =
        parse("topic {topic: 't' config {" + config + "}} " + rest, UpdateTopicRequest.class);
    image = Images.apply(image, TopicCommands.update(image, request, 0).value());
    return topic();
  }

  private Topic topic() {
    return TopicSources.described(TopicQueries.topic(image, "t").value());
  }

  @Test
  void everySettingCanHaveADefault() {
    assertThat(Arrays.stream(TopicSetting.values()).map(one -> one.name().toLowerCase(Locale.ROOT)))
        .containsExactlyInAnyOrderElementsOf(
            TopicConfig.getDescriptor().getFields().stream()
                .map(FieldDescriptor::getName)
                .filter(name -> !name.equals("max_record_bytes") && !name.endsWith("_from"))
                .toList());
  }

  @Test
  void aTopicHasItsOwnValueThenTheClustersThenTheBuiltInOne() {
    defaults(
        "partitions: 4 replication_factor: 2 kafka_configs {key: 'segment.ms' value: '9'}"
            + " config {retention_time_ms: -1 max_batch_bytes: 5000000 retention_records: 7}");

    Topic topic = create("config {retention_records: 9}", "");

    assertThat(List.of(topic.getPartitions(), topic.getReplicationFactor())).containsExactly(4, 2);
    assertThat(topic.getConfig().getRetentionTimeMs()).isEqualTo(-1);
    assertThat(topic.getConfig().getMaxRecordBytes()).isEqualTo(5_000_000);
    assertThat(topic.getConfig().getRetentionRecords()).isEqualTo(9);
    assertThat(topic.getConfig().getDurability()).isEqualTo(Durability.DURABILITY_QUORUM_SYNCED);
    assertThat(topic.getLabelsMap()).containsEntry("kafka.segment.ms", "9");
    assertThat(topic.getSources().getOwnList()).containsExactly("retention.records");
    assertThat(topic.getSources().getClusterList())
        .containsExactly(
            "kafka.segment.ms",
            "max.batch.bytes",
            "partitions",
            "replication-factor",
            "retention.time");
    Checkpoints.assertRestored(image);
  }

  @Test
  void aClientsNumberOfPartitionsCountsOnlyWithoutADefault() {
    String request = "topic {topic: 't' partitions: 2} sources {cluster: 'partitions'}";
    var asked = parse(request, CreateTopicRequest.class);
    assertThat(TopicInheritance.ofNew(asked, image).getTopic().getPartitions()).isEqualTo(2);

    defaults("partitions: 5");

    assertThat(TopicInheritance.ofNew(asked, image).getTopic().getPartitions()).isEqualTo(5);
  }

  @Test
  void aDefaultFactorIsLoweredToTheBrokersWithAWarning() {
    defaults("replication_factor: 5");

    assertThat(create("").getReplicationFactor()).isEqualTo(3);
    assertThat(TopicDefaultsCommands.warnings(image.topicDefaults(), image))
        .singleElement()
        .asString()
        .contains("3 in place of 5");
  }

  @Test
  void addedPartitionsAreTheTopicsOwn() {
    defaults("partitions: 2");
    create("", "");
    var grow = parse("topic {topic: 't' partitions: 3}", UpdateTopicRequest.class);

    image = Images.apply(image, TopicCommands.grow(image, grow, Images.limits(99), 0).value());

    assertThat(topic().getSources().getOwnList()).containsExactly("partitions");
    assertThat(topic().getSources().getClusterList()).isEmpty();
  }

  @Test
  void aTopicCanSwitchOffWhatTheClusterSwitchesOn() {
    defaults(
        "config {compaction: COMPACTION_ON tiering: TIERING_ON tiering_lag_ms: 5000"
            + " dedup_window_ms: 5000 retention_group: 'g' retention_group_max_bytes: -1}"
            + " kafka_configs {key: 'cleanup.policy' value: 'compact'}");

    Topic topic =
        create(
            "partitions: 1 config {compaction: COMPACTION_OFF tiering: TIERING_OFF}",
            "sources {own: 'dedup.window' own: 'retention.group'}");

    assertThat(topic.getConfig())
        .isEqualTo(TopicConfigs.withDefaults(TopicConfig.getDefaultInstance()));
    assertThat(topic.getLabelsMap()).isEmpty();
  }

  @Test
  void aTopicThatAsksForCompactionTakesNoRetentionLimit() {
    defaults("config {retention_time_ms: 60000 retention_records: 5 compaction_min_age_ms: 0}");

    TopicConfig config = create("compaction: COMPACTION_ON").getConfig();

    assertThat(List.of(config.getRetentionTimeMs(), config.getRetentionRecords()))
        .containsOnly(-1L);
    assertThat(config.getCompactionMinAgeMs()).isZero();
  }

  @Test
  void compactionLiftsTakenLimitsAndTakesItsOwnDefaults() {
    defaults("config {retention_time_ms: 60000 retention_records: 5 compaction_deletes_ms: 7}");
    assertThat(create("").getConfig().hasCompactionDeletesMs()).isFalse();

    Topic topic = update("compaction: COMPACTION_ON", "update_mask {paths: 'config.compaction'}");

    assertThat(topic.getConfig().getRetentionTimeMs()).isEqualTo(-1);
    assertThat(topic.getConfig().getRetentionRecords()).isEqualTo(-1);
    assertThat(topic.getConfig().getCompactionDeletesMs()).isEqualTo(7);
    assertThat(topic.getSources().getClusterList()).containsExactly("compaction.deletes");
  }

  @Test
  void aResetOfAnOwnValueTakesTheClustersDefault() {
    defaults(FOREVER);
    create("retention_time_ms: 60000");

    Topic topic = update("", RETENTION);

    assertThat(topic.getConfig().getRetentionTimeMs()).isEqualTo(-1);
    assertThat(topic.getSources().getClusterList()).containsExactly("retention.time");
  }

  @Test
  void onlyAnExpressResetTakesANewerDefault() {
    defaults(FOREVER);
    create("");
    defaults(MINUTE);

    assertThat(update("", "update_mask {paths: 'config'}").getConfig().getRetentionTimeMs())
        .isEqualTo(-1);
    assertThat(
            update("", RETENTION + " sources {cluster: 'retention.time'}")
                .getConfig()
                .getRetentionTimeMs())
        .isEqualTo(60_000);
  }

  @Test
  void settingsThatAreSentBackSwitchNothingOn() {
    TopicConfig before = create("").getConfig();
    defaults("config {compaction: COMPACTION_ON tiering: TIERING_ON dedup_window_ms: 5000}");

    String mask = "update_mask {paths: ['config', 'config.compaction', 'config.tiering']}";
    assertThat(update(before.toString(), mask).getConfig()).isEqualTo(before);
  }

  @Test
  void aResetOfTieringRemembersThatItWasOn() {
    create("tiering: TIERING_ON");

    Topic topic = update("", "update_mask {paths: 'config.tiering'} sources {cluster: 'tiering'}");

    assertThat(topic.getConfig().getTiering()).isEqualTo(Tiering.TIERING_OFF);
  }

  @Test
  void aMirroredTopicTakesOnlyWhatNoMirrorCopies() {
    defaults("config {compaction: COMPACTION_ON durability: DURABILITY_QUORUM_BUFFERED}");
    var request = parse("topic {topic: 't' partitions: 1}", CreateTopicRequest.class);

    Topic topic = create(TopicInheritance.ofMirrored(request, image));

    assertThat(topic.getConfig().getCompaction()).isEqualTo(Compaction.COMPACTION_UNSPECIFIED);
    assertThat(topic.getSources().getClusterList()).containsExactly("durability");
  }

  @Test
  void aTopicWithoutStoredSourcesKeepsItsValues() {
    var request = CreateTopicRequest.newBuilder();
    request
        .getTopicBuilder()
        .setTopic("t")
        .setPartitions(1)
        .getConfigBuilder()
        .setRetentionRecords(5);
    image =
        Images.apply(
            image, TopicCommands.create(image, request.build(), Images.limits(10), 1).value());
    assertThat(image.topic("t").sources()).isNull();

    defaults(MINUTE);

    assertThat(topic().getSources().getOwnList())
        .containsExactly("partitions", "replication-factor", "retention.records");
    assertThat(update("", RETENTION).getConfig().getRetentionTimeMs()).isEqualTo(WEEK_MS);
  }

  @Test
  void aChangeOfTheDefaultsNeedsTheirEtag() {
    MetadataCommand late = planDefaults(MINUTE, "etag: '0'").value();
    defaults(FOREVER);

    assertThat(planDefaults(MINUTE, "etag: '0'").error().reason())
        .isEqualTo(ErrorReason.ERROR_REASON_ETAG_MISMATCH);
    assertThat(MetadataImages.apply(image, image.revision() + 1, late).outcome().error().reason())
        .isEqualTo(ErrorReason.ERROR_REASON_ETAG_MISMATCH);
  }

  @Test
  void wrongDefaultsAndSourcesAreRefused() {
    for (String wrong :
        List.of(
            "partitions: -1",
            "partitions: 1001",
            "replication_factor: 101",
            "config {retention_time_ms: 5}",
            "config {compaction: 9}",
            "config {retention_group: 'g'}")) {
      assertThat(planDefaults(wrong, "").error().reason())
          .as(wrong)
          .isEqualTo(ErrorReason.ERROR_REASON_INVALID_ARGUMENT);
    }
    for (String wrong : List.of("own: 'retention'", "own: 'tiering' cluster: 'tiering'")) {
      assertThat(TopicSources.check(parse(wrong, SettingSources.class)).isRefused()).isTrue();
    }
  }

  @Test
  void noUpdateThatGivesNoLimitShortensTheRetentionOfATopicWithoutItsOwn() {
    List<String> defaults =
        List.of("", FOREVER, MINUTE, "config {compaction: COMPACTION_ON retention_time_ms: 9000}");
    List<String> configs = List.of("", "compaction: COMPACTION_ON", "tiering: TIERING_ON");
    List<String> paths = List.of("config", "config.retention_time_ms", "config.tiering", "labels");
    MetadataImage start = image;
    for (int seed = 0; seed < 100; seed++) {
      Random random = new Random(seed);
      image = start;
      defaults(defaults.get(random.nextInt(defaults.size())));
      long keptMs = create("").getConfig().getRetentionTimeMs();
      for (int step = 0; step < 8; step++) {
        defaults(defaults.get(random.nextInt(defaults.size())));
        String mask = "update_mask {paths: '" + paths.get(random.nextInt(paths.size())) + "'}";
        long nowMs =
            update(configs.get(random.nextInt(configs.size())), mask)
                .getConfig()
                .getRetentionTimeMs();
        assertThat(Long.compareUnsigned(nowMs, keptMs)).as("seed %d", seed).isNotNegative();
        keptMs = nowMs;
      }
    }
  }
}
