// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.TopicDefaults;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Validates a change of the defaults of new topics, and creates its command. */
public final class TopicDefaultsCommands {
  public static final String PARTITIONS = "partitions";
  public static final String REPLICATION_FACTOR = "replication_factor";
  public static final String CONFIG = "config";
  public static final String KAFKA_CONFIGS = "kafka_configs";

  /** The paths that replace all defaults. */
  public static final List<String> ALL =
      List.of(PARTITIONS, REPLICATION_FACTOR, CONFIG, KAFKA_CONFIGS);

  /** The factor may exceed the number of brokers, so this only catches mistakes. */
  private static final int REPLICATION_FACTOR_MAX = 100;

  private static final String POLICY = "cleanup.policy";

  private static final List<String> PATHS =
      Stream.concat(ALL.stream(), Arrays.stream(TopicSetting.values()).map(TopicSetting::path))
          .toList();

  private TopicDefaultsCommands() {}

  /**
   * The command carries all defaults, so it names the etag that it was made from.
   *
   * @param partitionsMax partitions that the cluster may have
   */
  public static Decision<MetadataCommand> update(
      MetadataImage image, UpdateTopicDefaultsRequest request, int partitionsMax, long nowMs) {
    TopicDefaults old = image.topicDefaults();
    List<String> paths = request.getUpdateMask().getPathsList();
    if (paths.isEmpty() || !PATHS.containsAll(paths)) {
      return Decision.refuse(
          Errors.invalid(
              "update_mask",
              String.join(",", paths),
              "must name some of " + String.join(", ", PATHS)));
    }
    if (!request.getEtag().isEmpty() && !request.getEtag().equals(old.getEtag())) {
      return Decision.refuse(TopicErrors.defaultsChanged(old.getEtag()));
    }
    return TopicConfigs.checkKnownSettings(request.getDefaults().getConfig())
        .map(ok -> merged(old, request.getDefaults(), paths))
        .then(merged -> check(merged, partitionsMax).map(ok -> merged))
        .map(merged ->
            MetadataCommand.newBuilder().setTimeMs(nowMs).setSetTopicDefaults(merged).build());
  }

  private static TopicDefaults merged(TopicDefaults old, TopicDefaults wanted, List<String> paths) {
    TopicDefaults.Builder merged = old.toBuilder();
    if (paths.contains(PARTITIONS)) {
      merged.setPartitions(wanted.getPartitions());
    }
    if (paths.contains(REPLICATION_FACTOR)) {
      merged.setReplicationFactor(wanted.getReplicationFactor());
    }
    for (TopicSetting setting : TopicSetting.values()) {
      if (paths.contains(CONFIG) || paths.contains(setting.path())) {
        setting.copy(wanted.getConfig(), merged.getConfigBuilder());
      }
    }
    if (paths.contains(KAFKA_CONFIGS)) {
      merged.clearKafkaConfigs().putAllKafkaConfigs(wanted.getKafkaConfigsMap());
    }
    if (!TopicCompaction.isOn(merged.getConfigOrBuilder())) {
      merged.removeKafkaConfigs(POLICY);
    }
    return merged.build();
  }

  private static Decision<Ok> check(TopicDefaults defaults, int partitionsMax) {
    Map<String, String> labels = new TreeMap<>();
    defaults
        .getKafkaConfigsMap()
        .forEach((name, value) -> labels.put(TopicLabels.KAFKA_PREFIX + name, value));
    return checkCount(
            PARTITIONS,
            defaults.getPartitions(),
            Math.min(partitionsMax, TopicCommands.TOPIC_PARTITIONS_MAX))
        .then(ok ->
            checkCount(REPLICATION_FACTOR, defaults.getReplicationFactor(), REPLICATION_FACTOR_MAX))
        .then(ok -> TopicConfigs.check(defaults.getConfig()))
        .then(ok -> TopicLabels.check(labels));
  }

  private static Decision<Ok> checkCount(String field, int count, int max) {
    return count >= 0 && count <= max
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "defaults." + field,
                String.valueOf(count),
                "must be from 1 to " + max + ", or 0 for no default"));
  }

  /** What an operator should know about these defaults. */
  public static List<String> warnings(TopicDefaults defaults, MetadataImage image) {
    List<String> warnings = new ArrayList<>();
    int brokers = NewReplicas.factorMax(image);
    if (defaults.getReplicationFactor() > brokers) {
      warnings.add(
          "new topics get replication factor "
              + brokers
              + " in place of "
              + defaults.getReplicationFactor()
              + ", until the cluster has more brokers");
    }
    if (TopicCompaction.isOn(defaults.getConfig())) {
      warnings.add(
          "new topics refuse records without a key, keep only the newest job of each key, and cannot"
              + " hold dead letters, unless they set compaction=off");
    }
    return warnings;
  }
}
