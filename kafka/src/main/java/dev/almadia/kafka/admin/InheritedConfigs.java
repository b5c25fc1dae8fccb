// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicLabels;
import dev.almadia.broker.metadata.core.topics.TopicSetting;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.kafka.admin.KafkaTopicConfigs.Edit;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicDefaults;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/**
 * Tells the configs that a topic overrides from those that it has taken from the cluster's
 * defaults. Kafka's clients change only the overrides. The metadata leader resolves the rest, so an
 * edit only names the values that are to take their default.
 */
record InheritedConfigs(TopicConfigMapping mapping, TopicDefaults defaults) {
  private static final String POLICY = TopicConfigKeys.CLEANUP_POLICY;
  private static final String TIME = TopicConfigKeys.RETENTION_MS;

  /** The configs that the topic sets itself, in a new map. */
  Map<String, String> overridesOf(Topic topic) {
    Map<String, String> overrides = mapping.overridesOf(topic);
    overrides.keySet().removeIf(name -> isTaken(topic, name));
    return overrides;
  }

  private static boolean isTaken(Topic topic, String name) {
    List<String> taken = topic.getSources().getClusterList();
    TopicSetting setting = TopicConfigKeys.SETTINGS.get(name);
    return topic.containsLabels(labelOf(name))
        ? taken.contains(labelOf(name))
        : (setting != null && taken.contains(setting.key()))
            || (name.equals(TIME) && tookForever(topic));
  }

  /** A topic that took compaction with another limit has no time, which looks like an override. */
  private static boolean tookForever(Topic topic) {
    SettingSources sources = topic.getSources();
    return TopicCompaction.isOn(topic.getConfig())
        && sources.getClusterList().contains(TopicSetting.COMPACTION.key())
        && !sources.getOwnList().contains(TopicSetting.RETENTION_TIME_MS.key())
        && TopicCompaction.cleanupPolicy(topic.getConfig(), topic.getLabelsMap())
            .contains("delete");
  }

  private static String labelOf(String name) {
    return TopicLabels.KAFKA_PREFIX + name;
  }

  /**
   * Gives a topic exactly these overrides. One that it loses takes the cluster's present default,
   * and what it has taken before stays. Throws INVALID_CONFIG.
   *
   * @param topic it has no id if it is yet to be created
   * @param setsPolicy see {@link TopicConfigMapping#withOverrides}
   */
  Edit withOverrides(Topic topic, Map<String, String> wanted, boolean setsPolicy) {
    return withOverrides(topic, wanted, setsPolicy, Set.of());
  }

  /** Also gives these configs the present default, even if the topic does not override them. */
  Edit withOverrides(
      Topic topic, Map<String, String> wanted, boolean setsPolicy, Set<String> resets) {
    boolean isNew = topic.getTopicId() == 0;
    Set<String> own = new TreeSet<>(overridesOf(topic).keySet());
    own.addAll(isNew ? Set.of() : resets);
    Topic start = isNew ? withDefaultTiering(topic, wanted) : topic;
    // What the overrides mean depends on the configs beside them, above all on the policy.
    Map<String, String> all = mapping.overridesOf(start);
    long timeMs = topic.getConfig().getRetentionTimeMs();
    boolean keepsTime = keepsTime(topic) && !all.containsKey(TIME) && !own.contains(TIME);
    if (keepsTime) {
      all.put(TIME, Long.toString(timeMs));
    }
    all.keySet().removeAll(own);
    String policy = ClusterConfigs.valueOf(defaults, POLICY);
    boolean mayCompact = isNew || setsPolicy || TopicCompaction.isOn(topic.getConfig());
    boolean losesPolicy =
        isNew ? !TopicSetting.COMPACTION.isSetIn(topic.getConfig()) : own.contains(POLICY);
    if (policy != null && mayCompact && losesPolicy) {
      all.put(POLICY, policy);
      if (!wanted.containsKey(POLICY) && compactsForever()) {
        all.putIfAbsent(TIME, Long.toString(TopicConfigs.UNLIMITED));
      }
    }
    all.putAll(wanted);
    Topic.Builder changed =
        mapping.withOverrides(start, all, setsPolicy || (isNew && losesPolicy)).toBuilder();
    Set<String> labelled = new TreeSet<>(wanted.keySet());
    if (keepsTime && changed.getConfig().getRetentionTimeMs() != timeMs) {
      // While the policy deletes nothing, only a label can remember the time.
      labelled.add(TIME);
    }
    for (String name : all.keySet()) {
      boolean keepsLabel = topic.containsLabels(labelOf(name)) && !own.contains(name);
      if (!labelled.contains(name) && !keepsLabel) {
        changed.removeLabels(labelOf(name));
      }
    }
    Set<String> lost = new TreeSet<>(own);
    lost.removeAll(wanted.keySet());
    return new Edit(changed.build(), sourcesOf(topic, changed.getConfig(), labelled, lost));
  }

  /**
   * Whether a change of the policy must keep the retention time, even if that is no override. A
   * week, and a compacted topic's "forever", look like Kafka's defaults. The week of compact,delete
   * and the "forever" of an empty policy come from the policy, so they go with it.
   */
  private static boolean keepsTime(Topic topic) {
    String key = TopicSetting.RETENTION_TIME_MS.key();
    long timeMs = topic.getConfig().getRetentionTimeMs();
    boolean isForever = timeMs == TopicConfigs.UNLIMITED;
    if (topic.getSources().getOwnList().contains(key)) {
      return TopicCompaction.isOn(topic.getConfig()) ? isForever : timeMs > 0;
    }
    return isForever && topic.getSources().getClusterList().contains(key);
  }

  /** Whether the defaults compact, and name neither a time nor a policy with Kafka's week. */
  private boolean compactsForever() {
    return TopicCompaction.isOn(defaults.getConfig())
        && !TopicSetting.RETENTION_TIME_MS.isSetIn(defaults.getConfig())
        && !defaults.containsKafkaConfigs(POLICY);
  }

  /** Lets the local retention of a new topic count, if the topic is going to take tiering. */
  private Topic withDefaultTiering(Topic topic, Map<String, String> wanted) {
    Topic.Builder start = topic.toBuilder();
    if (TopicTiering.isOn(defaults.getConfig())
        && !TopicSetting.TIERING.isSetIn(topic.getConfig())
        && !wanted.containsKey(TopicConfigKeys.REMOTE_STORAGE)) {
      start.getConfigBuilder().setTiering(Tiering.TIERING_ON);
    }
    return start.build();
  }

  private SettingSources sourcesOf(
      Topic topic, TopicConfig after, Set<String> wanted, Set<String> lost) {
    TopicConfig from = TopicConfigs.withDefaults(topic.getConfig());
    TopicConfig to = TopicConfigs.withDefaults(after);
    Set<String> own = new TreeSet<>();
    Set<String> cluster = new TreeSet<>();
    wanted.forEach(name -> own.add(labelOf(name)));
    lost.stream()
        .filter(name -> !TopicConfigKeys.SETTINGS.containsKey(name))
        .forEach(name -> cluster.add(labelOf(name)));
    TopicConfigKeys.SETTINGS.forEach((name, setting) -> {
      boolean isOpen = topic.getTopicId() == 0 || lost.contains(name) || !setting.isSame(from, to);
      if (wanted.contains(name)) {
        own.add(setting.key());
      } else if (isOpen && takesDefault(setting, after)) {
        cluster.add(setting.key());
      }
    });
    return SettingSources.newBuilder().addAllOwn(own).addAllCluster(cluster).build();
  }

  /**
   * Whether the leader may choose a setting. It may not switch compaction on unasked, nor replace a
   * default of Kafka, such as the seven days of compact,delete, by another built-in value.
   */
  private boolean takesDefault(TopicSetting setting, TopicConfig after) {
    return setting == TopicSetting.COMPACTION
        ? TopicCompaction.isOn(after) == TopicCompaction.isOn(defaults.getConfig())
        : setting.isSetIn(defaults.getConfig()) || setting.isBuiltIn(after);
  }

  List<ConfigRow> describe(Topic topic) {
    return mapping.describe(topic).stream()
        .map(row -> withSource(topic, withLatentTime(topic, row)))
        .toList();
  }

  /** A topic whose policy deletes nothing shows the time that a policy with delete would give. */
  private ConfigRow withLatentTime(Topic topic, ConfigRow row) {
    if (!row.name().equals(TIME)
        || row.source() != ConfigSource.DEFAULT_CONFIG
        || topic.getConfig().getRetentionTimeMs() != TopicConfigs.UNLIMITED) {
      return row;
    }
    if (keepsTime(topic)) {
      return row.withValue(Long.toString(TopicConfigs.UNLIMITED));
    }
    String ofCluster = ClusterConfigs.valueOf(defaults, TIME);
    return ofCluster == null ? row : row.fromCluster(ofCluster);
  }

  private ConfigRow withSource(Topic topic, ConfigRow row) {
    if (isTaken(topic, row.name())) {
      return row.fromCluster(row.value());
    }
    String hidden =
        row.source() == ConfigSource.TOPIC_CONFIG && row.fallback() != null
            ? ClusterConfigs.valueOf(defaults, row.name())
            : null;
    return hidden == null ? row : row.hiding(row.fromCluster(hidden));
  }
}
