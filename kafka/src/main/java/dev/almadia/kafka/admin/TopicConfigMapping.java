// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicLabels;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/**
 * Maps Kafka's topic configs to a topic's settings and labels, and back. Immutable.
 *
 * <p>Each config that a client overrides is a label {@code kafka.NAME}. Three of them also set the
 * nearest valid value of a setting. If that setting is changed through gRPC, Kafka's clients see
 * the setting instead of the label.
 */
final class TopicConfigMapping {
  private static final String LABEL_PREFIX = "kafka.";

  private final List<Mapped> mapped;

  /** A config that has a setting. */
  private record Mapped(
      String name,
      ToLongFunction<Map<String, String>> settingFor,
      ToLongFunction<TopicConfig> read,
      ObjLongConsumer<TopicConfig.Builder> write) {}

  TopicConfigMapping(LongSupplier batchBytesMax) {
    mapped =
        List.of(
            new Mapped(
                TopicConfigKeys.RETENTION_MS,
                overrides ->
                    retention(
                        overrides,
                        TopicConfigKeys.RETENTION_MS,
                        TopicConfigs.RETENTION_TIME_MS_MIN,
                        TopicConfigs.RETENTION_TIME_MS_MAX),
                TopicConfig::getRetentionTimeMs,
                TopicConfig.Builder::setRetentionTimeMs),
            new Mapped(
                TopicConfigKeys.RETENTION_BYTES,
                overrides ->
                    retention(
                        overrides,
                        TopicConfigKeys.RETENTION_BYTES,
                        TopicConfigs.RETENTION_BYTES_MIN,
                        Long.MAX_VALUE),
                TopicConfig::getRetentionBytes,
                TopicConfig.Builder::setRetentionBytes),
            new Mapped(
                TopicConfigKeys.MAX_MESSAGE_BYTES,
                overrides -> batchBytes(overrides, batchBytesMax.getAsLong()),
                TopicConfig::getMaxBatchBytes,
                TopicConfig.Builder::setMaxBatchBytes));
  }

  /** A topic that is only compacted must keep the last record of each key, so it keeps all. */
  private static long retention(Map<String, String> overrides, String name, long min, long max) {
    long limit = Long.parseLong(TopicConfigKeys.valueOf(overrides, name));
    boolean deletes =
        TopicConfigKeys.valueOf(overrides, TopicConfigKeys.CLEANUP_POLICY).contains("delete");
    return !deletes || limit < 0 || limit > max ? TopicConfigs.UNLIMITED : Math.max(min, limit);
  }

  private static long batchBytes(Map<String, String> overrides, long max) {
    long bytes =
        Long.parseLong(TopicConfigKeys.valueOf(overrides, TopicConfigKeys.MAX_MESSAGE_BYTES));
    return Math.max(TopicConfigs.MAX_BATCH_BYTES_MIN, Math.min(max, bytes));
  }

  /** The configs that are set on this topic, in a new map. */
  Map<String, String> overridesOf(Topic topic) {
    Map<String, String> overrides = new TreeMap<>();
    for (ConfigDef.ConfigKey key : TopicConfigKeys.all()) {
      labelOf(topic, key.name).ifPresent(value -> overrides.put(key.name, value));
    }
    TopicConfig settings = TopicConfigs.withDefaults(topic.getConfig());
    for (Mapped config : mapped) {
      long actual = config.read.applyAsLong(settings);
      if (actual != config.settingFor.applyAsLong(overrides)) {
        overrides.put(config.name, Long.toString(actual));
      }
    }
    return overrides;
  }

  /** Labels are free text for gRPC's clients, so an invalid one counts as absent. */
  private static Optional<String> labelOf(Topic topic, String name) {
    try {
      return Optional.ofNullable(topic.getLabelsMap().get(LABEL_PREFIX + name))
          .map(text -> TopicConfigKeys.normalize(name, text));
    } catch (InvalidConfigurationException e) {
      return Optional.empty();
    }
  }

  /**
   * The topic with exactly these overrides. Other settings and labels stay. Throws INVALID_CONFIG.
   */
  Topic withOverrides(Topic topic, Map<String, String> wanted) {
    Map<String, String> before = overridesOf(topic);
    Map<String, String> after = new TreeMap<>();
    wanted.forEach((name, text) -> after.put(name, TopicConfigKeys.normalize(name, text)));
    Topic.Builder changed = topic.toBuilder();
    before.keySet().forEach(name -> changed.removeLabels(LABEL_PREFIX + name));
    if (changed.getLabelsCount() + after.size() > TopicLabels.LABELS_MAX) {
      // Users of AlterConfigs write back every config that they have read. Defaults need no label.
      after
          .entrySet()
          .removeIf(one -> one.getValue().equals(TopicConfigKeys.valueOf(Map.of(), one.getKey())));
    }
    after.forEach((name, value) -> changed.putLabels(LABEL_PREFIX + name, value));
    for (Mapped config : mapped) {
      long setting = config.settingFor.applyAsLong(after);
      if (setting != config.settingFor.applyAsLong(before)
          || !Objects.equals(before.get(config.name), after.get(config.name))) {
        config.write.accept(changed.getConfigBuilder(), setting);
      }
    }
    return changed.build();
  }

  /** The limit that holds, where that is not the one that was asked for. */
  private String valueInEffect(Topic topic, Map<String, String> overrides, String name) {
    TopicConfig settings = TopicConfigs.withDefaults(topic.getConfig());
    long limit =
        name.equals(TopicConfigKeys.MAX_MESSAGE_BYTES)
            ? Math.min(settings.getMaxBatchBytes(), TopicConfigs.recordBytesMax(settings))
            : mapped.stream()
                .filter(config -> config.name.equals(name))
                .mapToLong(config -> config.read.applyAsLong(settings))
                .findAny()
                .orElse(TopicConfigs.UNLIMITED);
    return limit == TopicConfigs.UNLIMITED
        ? TopicConfigKeys.valueOf(overrides, name)
        : Long.toString(limit);
  }

  List<ConfigRow> describe(Topic topic) {
    Map<String, String> overrides = overridesOf(topic);
    return TopicConfigKeys.all().stream()
        .filter(key -> !key.internalConfig || overrides.containsKey(key.name))
        .map(
            key ->
                new ConfigRow(
                    key.name,
                    valueInEffect(topic, overrides, key.name),
                    key.type,
                    overrides.containsKey(key.name)
                        ? ConfigSource.TOPIC_CONFIG
                        : ConfigSource.DEFAULT_CONFIG,
                    key.documentation))
        .toList();
  }
}
