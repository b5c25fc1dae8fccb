// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.topics.TopicMirrors;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.codec.kafka.KafkaBatchCheck;
import dev.almadia.v1.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the configs that a mirrored topic takes from its source, and applies them. Any thread.
 */
public final class CopiedConfigs {
  /** Among the copied values: the source does not compact the topic, whatever its policy says. */
  private static final String ONLY_LABELLED = "almadia.only.labelled";

  private static final List<String> LAGS =
      List.of(TopicConfigKeys.MIN_LAG_MS, TopicConfigKeys.MAX_LAG_MS);

  private CopiedConfigs() {}

  /**
   * Takes what is set on the topic, and those defaults of the source that would act differently
   * here.
   *
   * @param kind what the source is
   */
  public static MirrorSource.Configs of(
      List<DescribeConfigsResourceResult> described, long batchBytesMax, MirrorSource.Kind kind) {
    Map<String, String> values = new TreeMap<>();
    Set<String> leftOut = new TreeSet<>();
    for (DescribeConfigsResourceResult config : described) {
      String name = config.name();
      boolean isSet = config.configSource() == ConfigSource.TOPIC_CONFIG.id();
      String value = TopicMirrors.isCopied(name) ? validValue(config) : null;
      if (value != null && (isSet || actsDifferently(name, value))) {
        values.put(name, value);
      } else if (isSet && !name.equals("min.insync.replicas")) {
        leftOut.add(name);
      }
    }
    List<String> differences = new ArrayList<>();
    if (!leftOut.isEmpty()) {
      differences.add("these configs are not mirrored: " + SafeText.of(String.join(", ", leftOut)));
    }
    long bytes = Long.parseLong(TopicConfigKeys.valueOf(values, TopicConfigKeys.MAX_MESSAGE_BYTES));
    if (bytes > batchBytesMax) {
      differences.add(
          "max.message.bytes falls from "
              + bytes
              + " to "
              + batchBytesMax
              + ", and a batch above 10 MiB stops the copy");
    }
    if (kind == MirrorSource.Kind.ALMADIA
        && TopicConfigKeys.valueOf(values, TopicConfigKeys.CLEANUP_POLICY).contains("compact")) {
      // In Almadia, a lag that is not set shows Kafka's default only while compaction is off.
      List<String> unset =
          described.stream()
              .filter(config -> config.configSource() != ConfigSource.TOPIC_CONFIG.id())
              .map(DescribeConfigsResourceResult::name)
              .filter(LAGS::contains)
              .toList();
      if (unset.isEmpty()) {
        differences.add(
            "it is compacted here, and the source does not show whether it compacts it too; check that with 'almadia topics describe'");
      } else if (unset.stream().noneMatch(values::containsKey)) {
        values.put(ONLY_LABELLED, "true");
      }
    }
    return new MirrorSource.Configs(values, differences);
  }

  /** Kafka's default for a record's size is above the limit here, and a copy would not raise it. */
  private static boolean actsDifferently(String name, String sourceDefault) {
    return name.equals("max.decompressed.message.bytes")
        ? Long.parseLong(sourceDefault) < KafkaBatchCheck.RECORD_BYTES_MAX
        : TopicConfigKeys.hasEffect(name)
            && !sourceDefault.equals(TopicConfigKeys.valueOf(Map.of(), name));
  }

  private static @Nullable String validValue(DescribeConfigsResourceResult config) {
    try {
      return TopicConfigKeys.normalize(config.name(), config.value());
    } catch (InvalidConfigurationException e) {
      return null;
    }
  }

  /** The topic with exactly these copied configs. Its local ones stay. */
  public static Topic apply(Topic topic, Map<String, String> copied, long batchBytesMax) {
    var mapping = new TopicConfigMapping(batchBytesMax, false);
    Map<String, String> wanted = mapping.overridesOf(topic);
    wanted.keySet().removeIf(TopicMirrors::isCopied);
    wanted.putAll(copied);
    if (wanted.remove(ONLY_LABELLED) == null) {
      return mapping.withOverrides(topic, wanted, true);
    }
    Topic.Builder uncompacted = topic.toBuilder();
    uncompacted.getConfigBuilder().clearCompaction();
    return mapping.withOverrides(uncompacted.build(), wanted, false);
  }
}
