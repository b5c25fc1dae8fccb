// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import com.google.protobuf.FieldMask;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicLabels;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metadata.core.topics.UnmetConfigs;
import dev.almadia.codec.kafka.KafkaBatchCheck;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicConfigOrBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/**
 * Maps Kafka's topic configs to a topic's settings and labels, and back. Immutable.
 *
 * <p>Each config that a client overrides is a label {@code kafka.NAME}. Some of them also set the
 * nearest valid value of a setting. If that setting is changed through gRPC, Kafka's clients see
 * the setting instead of the label.
 */
final class TopicConfigMapping {
  private static final String LABEL_PREFIX = TopicLabels.KAFKA_PREFIX;

  private static final List<Mapped> OF_COMPACTION =
      List.of(
          new Mapped(
              TopicConfigKeys.MIN_LAG_MS,
              TopicConfigMapping::minAge,
              TopicConfig::getCompactionMinAgeMs,
              TopicConfig.Builder::setCompactionMinAgeMs),
          new Mapped(
              TopicConfigKeys.MAX_LAG_MS,
              TopicConfigMapping::maxAge,
              TopicConfig::getCompactionMaxAgeMs,
              TopicConfig.Builder::setCompactionMaxAgeMs),
          new Mapped(
              TopicConfigKeys.DELETE_RETENTION_MS,
              overrides ->
                  age(
                      overrides,
                      TopicConfigKeys.DELETE_RETENTION_MS,
                      TopicCompaction.DELETES_MS_DEFAULT),
              TopicConfig::getCompactionDeletesMs,
              TopicConfig.Builder::setCompactionDeletesMs));

  private static final List<Mapped> OF_TIERING =
      List.of(
          new Mapped(
              TopicConfigKeys.LOCAL_MS,
              overrides ->
                  local(overrides, TopicConfigKeys.LOCAL_MS, TopicConfigs.RETENTION_TIME_MS_MAX),
              TopicConfig::getLocalRetentionTimeMs,
              TopicConfig.Builder::setLocalRetentionTimeMs),
          new Mapped(
              TopicConfigKeys.LOCAL_BYTES,
              overrides -> local(overrides, TopicConfigKeys.LOCAL_BYTES, Long.MAX_VALUE),
              TopicConfig::getLocalRetentionBytes,
              TopicConfig.Builder::setLocalRetentionBytes));

  private final List<Mapped> mapped;

  /** Without an object store, remote.storage.enable sets nothing, so the leader refuses it. */
  private final boolean hasStore;

  /** A config that has a setting. */
  private record Mapped(
      String name,
      ToLongFunction<Map<String, String>> settingFor,
      ToLongFunction<TopicConfig> read,
      ObjLongConsumer<TopicConfig.Builder> write) {}

  TopicConfigMapping(long batchBytesMax, boolean hasStore) {
    this.hasStore = hasStore;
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
                overrides -> batchBytes(overrides, batchBytesMax),
                TopicConfig::getMaxBatchBytes,
                TopicConfig.Builder::setMaxBatchBytes));
  }

  /**
   * The configs that have a setting in a topic. Those of compaction and of tiering have one only
   * while it is on.
   */
  private List<Mapped> mappedIn(TopicConfigOrBuilder settings) {
    List<Mapped> all = new ArrayList<>(mapped);
    all.addAll(settings.getCompaction() == Compaction.COMPACTION_ON ? OF_COMPACTION : List.of());
    all.addAll(TopicTiering.isOn(settings) ? OF_TIERING : List.of());
    return all;
  }

  private void setTiering(TopicConfig.Builder settings, Map<String, String> overrides) {
    boolean isWanted =
        Boolean.parseBoolean(TopicConfigKeys.valueOf(overrides, TopicConfigKeys.REMOTE_STORAGE));
    if (TopicTiering.isOn(settings) && !isWanted) {
      settings.setTiering(Tiering.TIERING_OFF);
    } else if (!TopicTiering.isOn(settings) && isWanted && hasStore) {
      settings.setTiering(Tiering.TIERING_ON);
      OF_TIERING.forEach(
          config -> config.write.accept(settings, config.settingFor.applyAsLong(overrides)));
    }
  }

  /** The fields of a topic that its configs may change. */
  FieldMask changedFields() {
    return FieldMask.newBuilder()
        .addAllPaths(
            List.of(
                "config.retention_time_ms",
                "config.retention_bytes",
                "config.max_batch_bytes",
                "labels"))
        .addAllPaths(TopicTiering.PATHS)
        .addAllPaths(SchemaValidation.PATHS)
        .addAllPaths(TopicCompaction.PATHS)
        .build();
  }

  private static long age(Map<String, String> overrides, String name, long usualMs) {
    String text = overrides.get(name);
    return Math.min(
        TopicConfigs.RETENTION_TIME_MS_MAX, text == null ? usualMs : Long.parseLong(text));
  }

  /** Kafka never compacts the segment that is being written, so its time stands in for a lag. */
  private static long minAge(Map<String, String> overrides) {
    long segmentMs = age(overrides, TopicConfigKeys.SEGMENT_MS, Long.MAX_VALUE);
    return age(
        overrides,
        TopicConfigKeys.MIN_LAG_MS,
        Math.min(segmentMs, TopicCompaction.MIN_AGE_MS_DEFAULT));
  }

  /** The default must not lower a lag that was asked for. */
  private static long maxAge(Map<String, String> overrides) {
    long usualMs = Math.max(TopicCompaction.MAX_AGE_MS_DEFAULT, 2 * minAge(overrides));
    return Math.max(
        TopicCompaction.MAX_AGE_MS_MIN, age(overrides, TopicConfigKeys.MAX_LAG_MS, usualMs));
  }

  /** A topic that is only compacted must keep the last record of each key, so it has no limit. */
  private static long retention(Map<String, String> overrides, String name, long min, long max) {
    long limit = Long.parseLong(TopicConfigKeys.valueOf(overrides, name));
    boolean deletes =
        TopicConfigKeys.valueOf(overrides, TopicConfigKeys.CLEANUP_POLICY).contains("delete");
    return !deletes || limit < 0 || limit > max ? TopicConfigs.UNLIMITED : Math.max(min, limit);
  }

  /** Kafka's -2 keeps on the disks all that retention keeps. */
  private static long local(Map<String, String> overrides, String name, long max) {
    long limit = Long.parseLong(TopicConfigKeys.valueOf(overrides, name));
    return limit < 0 || limit > max ? TopicConfigs.UNLIMITED : Math.max(1, limit);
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
    if (TopicCompaction.isOn(settings)) {
      overrides.put(
          TopicConfigKeys.CLEANUP_POLICY,
          TopicCompaction.cleanupPolicy(settings, topic.getLabelsMap()));
    }
    if (TopicTiering.isOn(settings)) {
      overrides.put(TopicConfigKeys.REMOTE_STORAGE, "true");
    } else if (settings.getTiering() == Tiering.TIERING_OFF) {
      overrides.replace(TopicConfigKeys.REMOTE_STORAGE, "false");
    }
    SchemaValidation.show(settings, overrides);
    for (Mapped config : mappedIn(settings)) {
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
   *
   * @param setsPolicy whether the request names cleanup.policy. No other change switches compaction
   *     on for a topic that was promised all its records
   */
  Topic withOverrides(Topic topic, Map<String, String> wanted, boolean setsPolicy) {
    Map<String, String> before = overridesOf(topic);
    Map<String, String> after = new TreeMap<>();
    wanted.forEach((name, text) -> after.put(name, TopicConfigKeys.normalize(name, text)));
    Topic.Builder changed = topic.toBuilder();
    before.keySet().forEach(name -> changed.removeLabels(LABEL_PREFIX + name));
    after.forEach((name, value) -> changed.putLabels(LABEL_PREFIX + name, value));
    boolean wasOn = TopicCompaction.isOn(topic.getConfig());
    boolean isOn =
        (wasOn || setsPolicy)
            && TopicConfigKeys.valueOf(after, TopicConfigKeys.CLEANUP_POLICY).contains("compact");
    TopicConfig.Builder settings = changed.getConfigBuilder();
    settings.setCompaction(isOn ? Compaction.COMPACTION_ON : Compaction.COMPACTION_UNSPECIFIED);
    if (isOn && !wasOn) {
      OF_COMPACTION.forEach(
          config -> config.write.accept(settings, config.settingFor.applyAsLong(after)));
      // Unlike Kafka's, the default of a compacted topic has no limit.
      settings.setRetentionTimeMs(
          TopicConfigs.withDefaults(topic.getConfig()).getRetentionTimeMs());
    }
    setTiering(settings, after);
    SchemaValidation.set(settings, after);
    for (Mapped config : mappedIn(settings)) {
      long setting = config.settingFor.applyAsLong(after);
      if (setting != config.settingFor.applyAsLong(before)
          || !Objects.equals(before.get(config.name), after.get(config.name))) {
        config.write.accept(settings, setting);
      }
    }
    return changed.build();
  }

  /**
   * A config that is set reads back as it was set, because operators such as Terraform compare the
   * two. The others show the limit in effect. So do the two sizes of messages: clients size their
   * batches by them.
   */
  private String valueShown(Topic topic, Map<String, String> overrides, String name) {
    if (name.equals(TopicConfigKeys.MAX_DECOMPRESSED_BYTES)) {
      int wanted = Integer.parseInt(TopicConfigKeys.valueOf(overrides, name));
      return Integer.toString(Math.min(wanted, KafkaBatchCheck.RECORD_BYTES_MAX));
    }
    if (overrides.containsKey(name) && !name.equals(TopicConfigKeys.MAX_MESSAGE_BYTES)) {
      return TopicConfigKeys.valueOf(overrides, name);
    }
    TopicConfig settings = TopicConfigs.withDefaults(topic.getConfig());
    long limit =
        name.equals(TopicConfigKeys.MAX_MESSAGE_BYTES)
            ? settings.getMaxBatchBytes()
            : mappedIn(settings).stream()
                .filter(config -> config.name.equals(name))
                .mapToLong(config -> config.read.applyAsLong(settings))
                .findAny()
                .orElse(TopicConfigs.UNLIMITED);
    return limit == TopicConfigs.UNLIMITED || limit == TopicConfigs.RETENTION_TIME_MS_MAX
        ? TopicConfigKeys.valueOf(overrides, name)
        : Long.toString(limit);
  }

  List<ConfigRow> describe(Topic topic) {
    Map<String, String> overrides = overridesOf(topic);
    var unmet = UnmetConfigs.of(topic);
    return TopicConfigKeys.all().stream()
        .filter(key -> !key.internalConfig || overrides.containsKey(key.name))
        .map(key ->
            new ConfigRow(
                key.name,
                valueShown(topic, overrides, key.name),
                key.type,
                overrides.containsKey(key.name)
                    ? ConfigSource.TOPIC_CONFIG
                    : ConfigSource.DEFAULT_CONFIG,
                UnmetConfigs.documentation(unmet, key.name, key.documentation),
                TopicConfigKeys.fallbackOf(key.name)))
        .toList();
  }
}
