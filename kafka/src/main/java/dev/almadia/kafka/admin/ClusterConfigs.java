// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicSetting;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicDefaults;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.jspecify.annotations.Nullable;

/**
 * Maps Kafka's cluster-wide broker configs to the defaults of new topics, and back. A config that
 * stands for a setting is kept as that setting alone. Any thread.
 */
final class ClusterConfigs {
  static final String CLEANUP_POLICY = "log.cleanup.policy";
  static final String PARTITIONS = "num.partitions";
  static final String REPLICATION_FACTOR = "default.replication.factor";

  private ClusterConfigs() {}

  /** Whether a broker config can be set for the whole cluster. */
  static boolean isDefault(String name) {
    return name.equals(PARTITIONS)
        || name.equals(REPLICATION_FACTOR)
        || TopicConfigKeys.topicNameOf(name) != null;
  }

  /** The broker configs that are set, in a new map. */
  static Map<String, String> of(TopicDefaults defaults) {
    Map<String, String> values = new TreeMap<>();
    if (defaults.getPartitions() > 0) {
      values.put(PARTITIONS, Integer.toString(defaults.getPartitions()));
    }
    if (defaults.getReplicationFactor() > 0) {
      values.put(REPLICATION_FACTOR, Integer.toString(defaults.getReplicationFactor()));
    }
    for (ConfigDef.ConfigKey key : TopicConfigKeys.all()) {
      ConfigRow.Fallback synonym = TopicConfigKeys.fallbackOf(key.name);
      if (synonym != null) {
        String value = valueOf(defaults, key.name);
        if (value != null) {
          values.put(synonym.name(), value);
        }
      }
    }
    return values;
  }

  /** The default of a topic config that has a broker config; null if the cluster has none. */
  static @Nullable String valueOf(TopicDefaults defaults, String name) {
    TopicSetting setting = TopicConfigKeys.SETTINGS.get(name);
    TopicConfig config = defaults.getConfig();
    if (setting == null) {
      return storedValue(defaults, name);
    }
    if (!setting.isSetIn(config)) {
      return null;
    }
    if (setting != TopicSetting.COMPACTION) {
      return setting.valueIn(config).toString();
    }
    String policy = storedValue(defaults, name);
    return policy != null && policy.contains("compact")
        ? policy
        : TopicCompaction.cleanupPolicy(config, Map.of());
  }

  /** The text is free for gRPC's clients, so an invalid one counts as absent. */
  private static @Nullable String storedValue(TopicDefaults defaults, String name) {
    String text = defaults.getKafkaConfigsMap().get(name);
    try {
      return text == null ? null : TopicConfigKeys.normalize(name, text);
    } catch (InvalidConfigurationException e) {
      return null;
    }
  }

  /**
   * The defaults with exactly these broker configs, for all of which {@link #isDefault} holds.
   * Defaults without a broker config stay. Throws INVALID_CONFIG.
   */
  static TopicDefaults with(
      TopicDefaults defaults, Map<String, String> wanted, long batchBytesMax) {
    Map<String, String> before = of(defaults);
    Set<String> names = new TreeSet<>(before.keySet());
    names.addAll(wanted.keySet());
    names.removeIf(name -> Objects.equals(before.get(name), wanted.get(name)));
    TopicDefaults.Builder changed = defaults.toBuilder();
    if (!names.isEmpty() && "compact".equals(before.get(CLEANUP_POLICY))) {
      // Without this, a new retention limit would turn the policy compact into compact,delete.
      changed.putKafkaConfigs(TopicConfigKeys.CLEANUP_POLICY, "compact");
    }
    for (String name : names) {
      String text = wanted.get(name);
      switch (name) {
        case PARTITIONS -> changed.setPartitions(count(name, text));
        case REPLICATION_FACTOR -> changed.setReplicationFactor(count(name, text));
        default ->
            set(
                changed,
                Objects.requireNonNull(TopicConfigKeys.topicNameOf(name)),
                text,
                batchBytesMax);
      }
    }
    return changed.build();
  }

  private static int count(String name, @Nullable String text) {
    if (text == null) {
      return 0;
    }
    try {
      Object count = ConfigDef.parseType(name, text, ConfigDef.Type.INT);
      ConfigDef.Range.atLeast(1).ensureValid(name, count);
      return (Integer) count;
    } catch (ConfigException e) {
      throw new InvalidConfigurationException(e.getMessage(), e);
    }
  }

  /** Sets the default of a topic config, or removes it if the text is null. */
  private static void set(
      TopicDefaults.Builder defaults, String name, @Nullable String text, long batchBytesMax) {
    TopicSetting setting = TopicConfigKeys.SETTINGS.get(name);
    defaults.removeKafkaConfigs(name);
    if (text == null) {
      if (setting != null) {
        setting.clear(defaults.getConfigBuilder());
      }
      return;
    }
    String value = TopicConfigKeys.normalize(name, text);
    if (setting == null) {
      defaults.putKafkaConfigs(name, value);
    } else if (setting == TopicSetting.COMPACTION) {
      setPolicy(defaults, value);
    } else {
      setting.copy(settingsFor(name, value, batchBytesMax), defaults.getConfigBuilder());
    }
  }

  private static void setPolicy(TopicDefaults.Builder defaults, String policy) {
    if (policy.isEmpty()) {
      throw new InvalidConfigurationException(
          "log.cleanup.policy needs compact or delete. To keep all records, set log.retention.ms=-1.");
    }
    boolean compacts = policy.contains("compact");
    defaults
        .getConfigBuilder()
        .setCompaction(compacts ? Compaction.COMPACTION_ON : Compaction.COMPACTION_OFF);
    if (compacts) {
      defaults.putKafkaConfigs(TopicConfigKeys.CLEANUP_POLICY, policy);
    }
  }

  /** The settings of a topic that has this config, and on which every config takes effect. */
  private static TopicConfig settingsFor(String name, String value, long batchBytesMax) {
    if (name.equals(TopicConfigKeys.MAX_MESSAGE_BYTES)
        && (Long.parseLong(value) < TopicConfigs.MAX_BATCH_BYTES_MIN
            || Long.parseLong(value) > batchBytesMax)) {
      throw new InvalidConfigurationException(
          "message.max.bytes must be at least "
              + TopicConfigs.MAX_BATCH_BYTES_MIN
              + " and at most "
              + batchBytesMax
              + ", which is the brokers' max-batch-bytes.");
    }
    Map<String, String> configs =
        Map.of(
            name,
            value,
            TopicConfigKeys.CLEANUP_POLICY,
            "compact,delete",
            TopicConfigKeys.REMOTE_STORAGE,
            "true");
    return new TopicConfigMapping(batchBytesMax, true)
        .withOverrides(Topic.getDefaultInstance(), configs, true)
        .getConfig();
  }
}
