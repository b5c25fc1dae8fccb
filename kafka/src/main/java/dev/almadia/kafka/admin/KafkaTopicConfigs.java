// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.v1.Topic;
import java.util.Map;
import org.apache.kafka.common.errors.InvalidConfigurationException;

/** Offers the Kafka port's mapping of topic configs to the CLI. Any thread. */
public final class KafkaTopicConfigs {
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
   * Returns the topic as IncrementalAlterConfigs would leave it. It assumes all features, so a
   * cluster that lacks one refuses the result.
   *
   * @param configs the configs to set; the value {@code default} removes one
   * @param batchBytesMax the brokers' limit
   * @throws IllegalArgumentException with one line, if a value is wrong
   */
  public static Topic apply(Topic topic, Map<String, String> configs, long batchBytesMax) {
    TopicConfigMapping mapping = new TopicConfigMapping(() -> batchBytesMax, feature -> true, true);
    Map<String, String> wanted = mapping.overridesOf(topic);
    wanted.putAll(configs);
    configs.keySet().forEach(name -> wanted.remove(name, "default"));
    try {
      return mapping.withOverrides(
          topic, wanted, configs.containsKey(TopicConfigKeys.CLEANUP_POLICY));
    } catch (InvalidConfigurationException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
