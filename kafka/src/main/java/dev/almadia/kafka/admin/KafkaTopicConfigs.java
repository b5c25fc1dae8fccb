// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicDefaults;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.errors.InvalidConfigurationException;

/** Offers the Kafka port's mapping of topic configs to the CLI. Any thread. */
public final class KafkaTopicConfigs {
  /**
   * What a request needs to change Kafka's configs of a topic.
   *
   * @param sources the values that the topic sets itself, and those that take their default
   */
  public record Edit(Topic topic, SettingSources sources) {}

  private KafkaTopicConfigs() {}

  public static boolean isKnown(String name) {
    return TopicConfigKeys.all().stream().anyMatch(key -> key.name.equals(name));
  }

  /** Says in whole sentences what a known config does here. */
  public static String effectOf(String name) {
    return TopicConfigKeys.get(name).documentation;
  }

  /** Whether a known config does more than being stored. */
  public static boolean hasEffect(String name) {
    return TopicConfigKeys.hasEffect(name);
  }

  /**
   * Returns the topic as IncrementalAlterConfigs would leave it.
   *
   * @param configs the configs to set; the value "default" removes one
   * @param batchBytesMax the brokers' limit
   * @throws IllegalArgumentException with one line, if a value is wrong
   */
  public static Edit apply(
      Topic topic, Map<String, String> configs, TopicDefaults defaults, long batchBytesMax) {
    var mapping = new InheritedConfigs(new TopicConfigMapping(batchBytesMax, true), defaults);
    Map<String, String> wanted = mapping.overridesOf(topic);
    wanted.putAll(configs);
    Set<String> resets = new TreeSet<>(configs.keySet());
    resets.removeIf(name -> !"default".equals(configs.get(name)));
    wanted.keySet().removeAll(resets);
    try {
      return mapping.withOverrides(
          topic, wanted, configs.containsKey(TopicConfigKeys.CLEANUP_POLICY), resets);
    } catch (InvalidConfigurationException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** The cluster-wide config that a broker or topic config names; empty if Kafka has none. */
  public static Optional<String> clusterNameOf(String name) {
    return ClusterConfigs.isDefault(name)
        ? Optional.of(name)
        : Optional.ofNullable(TopicConfigKeys.fallbackOf(name)).map(ConfigRow.Fallback::name);
  }

  /**
   * Returns the defaults of new topics as IncrementalAlterConfigs would leave them.
   *
   * @param configs by the names that {@link #clusterNameOf} gives; the value "default" removes one
   * @throws IllegalArgumentException with one line, if a value is wrong
   */
  public static TopicDefaults apply(
      TopicDefaults defaults, Map<String, String> configs, long batchBytesMax) {
    Map<String, String> wanted = ClusterConfigs.of(defaults);
    wanted.putAll(configs);
    configs.keySet().forEach(name -> wanted.remove(name, "default"));
    try {
      return ClusterConfigs.with(defaults, wanted, batchBytesMax);
    } catch (InvalidConfigurationException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
