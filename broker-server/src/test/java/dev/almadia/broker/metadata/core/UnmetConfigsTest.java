// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.UnmetConfigs;
import dev.almadia.internal.v1.CreateTopic;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnmetConfigsTest {
  private static final String MIN_ISR = "kafka.min.insync.replicas";

  @ParameterizedTest
  @CsvSource({
    "max.message.bytes, 10485760, 50000000, max_batch_bytes: 10485760",
    "max.message.bytes, 1024, 100, max_batch_bytes: 1024",
    "max.decompressed.message.bytes, 2147483639, 20000000, ''",
    "compression.type, lz4, zstd, compression: TOPIC_COMPRESSION_LZ4",
    "compression.type, producer, snappy, compression: TOPIC_COMPRESSION_NONE",
    "min.insync.replicas, 2, 3, ''",
    "flush.messages, 9223372036854775807, 1, durability: DURABILITY_QUORUM_BUFFERED",
    "flush.ms, soon, 1000, durability: DURABILITY_QUORUM_BUFFERED",
    "unclean.leader.election.enable, false, true, ''",
    "message.timestamp.difference.max.ms, 9223372036854775807, 1000, ''",
    "remote.storage.enable, false, true, ''",
    "remote.log.copy.disable, false, true, tiering: TIERING_ON",
    "remote.copy.lag.ms, 0, 1000, tiering: TIERING_ON",
    "remote.copy.lag.bytes, -1, 1000, tiering: TIERING_ON",
    "remote.log.delete.on.disable, false, true, tiering: TIERING_OFF"
  })
  void onlyAValueThatTheTopicDoesNotObeyIsReported(
      String name, String obeyed, String unmet, String settings) throws Exception {
    Topic.Builder topic = topic().setConfig(TextFormat.parse(settings, TopicConfig.class));

    assertThat(UnmetConfigs.of(topic.putLabels("kafka." + name, obeyed).build())).isEmpty();
    assertThat(UnmetConfigs.of(topic.putLabels("kafka." + name, unmet).build()))
        .extracting("name")
        .containsExactly(name);
  }

  @ParameterizedTest
  @CsvSource({
    "compression.zstd.level, 22, 3",
    "min.insync.replicas, 2, 1",
    "min.insync.replicas, 3, 2",
    "unclean.leader.election.enable, true, 1",
    "remote.log.copy.disable, true, 3",
    "flush.messages, 1, 3",
    "segment.bytes, 1000, 3"
  })
  void aValueThatCannotChangeAResultIsAccepted(String name, String value, int replicas) {
    Topic.Builder topic =
        topic()
            .setReplicationFactor(replicas)
            .putLabels("kafka.compression.type", "zstd")
            .putLabels("kafka." + name, value);

    assertThat(isRefused(creation(topic), null)).isFalse();
  }

  @Test
  void aNewTopicIsRefusedOnlyForAConfigThatItSetsItself() {
    Topic.Builder topic = topic().putLabels(MIN_ISR, "3");

    assertThat(UnmetConfigs.check(Images.formed(3), creation(topic).build()).error().message())
        .startsWith("min.insync.replicas is '3'")
        .contains("set min.insync.replicas=2");
    topic.getSourcesBuilder().addCluster(MIN_ISR);
    assertThat(isRefused(creation(topic), null)).isFalse();
  }

  @Test
  void aTopicKeepsAnUnmetConfigThroughOtherChangesAndCannotGetAnother() {
    Topic.Builder old = topic().putLabels(MIN_ISR, "3");

    assertThat(isRefused(update(old.clone().putLabels("team", "a")), old)).isFalse();
    assertThat(isRefused(update(topic()), old)).isFalse();
    assertThat(isRefused(update(topic().putLabels(MIN_ISR, "4")), old)).isTrue();
  }

  @Test
  void aSettingThatWouldDefeatAConfigIsRefusedUnlessItReplacesIt() {
    Topic.Builder old =
        topic()
            .putLabels("kafka.remote.log.copy.disable", "true")
            .putLabels("kafka.max.message.bytes", "500000");
    old.getConfigBuilder().setMaxBatchBytes(500_000);
    Topic.Builder tiered = old.clone();
    tiered.getConfigBuilder().setTiering(Tiering.TIERING_ON);
    Topic.Builder smaller = old.clone();
    smaller.getConfigBuilder().setMaxBatchBytes(200_000);

    assertThat(isRefused(update(tiered), old)).isTrue();
    assertThat(isRefused(update(smaller), old)).isFalse();
  }

  @Test
  void hintNamesAValueBecauseTheClustersDefaultMayBeTheUnmetOne() {
    Topic topic = topic().putLabels("kafka.unclean.leader.election.enable", "true").build();

    assertThat(UnmetConfigs.of(topic))
        .extracting("hint")
        .containsExactly("almadia topics alter t --config unclean.leader.election.enable=false");
  }

  @Test
  void groupThatWantsNoCopiesIsReportedOnceItHasDeadLetters() {
    var group = StoredQueueGroup.newBuilder().setGroup("mail");
    group.getConfigBuilder().putKafkaConfigs("errors.deadletterqueue.copy.record.enable", "false");
    assertThat(UnmetConfigs.of(group.build())).isEmpty();

    group.getConfigBuilder().setDeadLetterTopic("dead");

    assertThat(UnmetConfigs.of(group.build())).hasSize(1);
  }

  private static MetadataCommand.Builder creation(Topic.Builder topic) {
    return MetadataCommand.newBuilder().setCreateTopic(CreateTopic.newBuilder().setTopic(topic));
  }

  private static MetadataCommand.Builder update(Topic.Builder topic) {
    return MetadataCommand.newBuilder()
        .setUpdateTopic(
            UpdateTopic.newBuilder()
                .setTopic(topic.getTopic())
                .setConfig(TopicConfigs.withDefaults(topic.getConfig()))
                .putAllLabels(topic.getLabelsMap()));
  }

  /** Checks a command in a cluster that has stored this topic unchecked, or has none. */
  private static boolean isRefused(MetadataCommand.Builder command, Topic.@Nullable Builder old) {
    MetadataImage image = Images.formed(3);
    if (old != null) {
      var request = CreateTopicRequest.newBuilder().setTopic(old.clone().setPartitions(1)).build();
      image =
          Images.apply(image, TopicCommands.create(image, request, Images.limits(10), 1).value());
    }
    return UnmetConfigs.check(image, command.build()).isRefused();
  }

  private static Topic.Builder topic() {
    return Topic.newBuilder().setTopic("t").setReplicationFactor(3);
  }
}
