// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import com.google.common.collect.Maps;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Limits of a topic's labels. Those that hold Kafka's configs have limits of their own. */
public final class TopicLabels {
  public static final int LABELS_MAX = 32;
  public static final String KAFKA_PREFIX = "kafka.";
  static final int KEY_CHARS_MAX = 63;
  static final int VALUE_CHARS_MAX = 255;

  /** Kafka has about 40 topic configs. */
  static final int KAFKA_LABELS_MAX = 64;

  /** Kafka's own limit. */
  static final int KAFKA_VALUE_CHARS_MAX = Short.MAX_VALUE;

  /** Room for both lists of throttled replicas at their longest, and for all other configs. */
  static final int KAFKA_BYTES_MAX = 72 << 10;

  private TopicLabels() {}

  /**
   * Whether a label describes the topic. The one that a restore sets is a state of this cluster, so
   * it does not count for the limits, and is neither exported nor mirrored.
   */
  static boolean isSetting(String key) {
    return !key.equals(TopicImage.AWAITS_OFFSETS);
  }

  static Decision<Ok> check(Map<String, String> all) {
    return check(Maps.filterKeys(all, key -> !isSetting(key)), 1, VALUE_CHARS_MAX)
        .then(ok -> checkSettings(Maps.filterKeys(all, TopicLabels::isSetting)));
  }

  private static Decision<Ok> checkSettings(Map<String, String> labels) {
    Map<String, String> configs = Maps.filterKeys(labels, key -> key.startsWith(KAFKA_PREFIX));
    return check(
            Maps.filterKeys(labels, key -> !key.startsWith(KAFKA_PREFIX)),
            LABELS_MAX,
            VALUE_CHARS_MAX)
        .then(ok -> check(configs, KAFKA_LABELS_MAX, KAFKA_VALUE_CHARS_MAX))
        .then(ok -> checkBytes(configs));
  }

  private static Decision<Ok> check(Map<String, String> labels, int labelsMax, int valueCharsMax) {
    if (labels.size() > labelsMax) {
      return refuse(labels.size() + " labels", "must be at most " + labelsMax);
    }
    for (Map.Entry<String, String> label : labels.entrySet()) {
      String key = label.getKey();
      if (key.isEmpty() || key.length() > KEY_CHARS_MAX || hasControl(key)) {
        return refuse(key, "a key must be 1 to 63 characters without control characters");
      }
      String value = label.getValue();
      if (value.length() > valueCharsMax || hasControl(value)) {
        return refuse(
            value,
            "a value must be at most " + valueCharsMax + " characters without control characters");
      }
    }
    return Decision.ok();
  }

  private static Decision<Ok> checkBytes(Map<String, String> configs) {
    int bytes =
        configs.values().stream()
            .mapToInt(value -> value.getBytes(StandardCharsets.UTF_8).length)
            .sum();
    return bytes > KAFKA_BYTES_MAX
        ? refuse(
            bytes + " bytes",
            "the values of Kafka's configs must have at most "
                + KAFKA_BYTES_MAX
                + " bytes together")
        : Decision.ok();
  }

  private static Decision<Ok> refuse(String value, String rule) {
    return Decision.refuse(Errors.invalid("topic.labels", value, rule));
  }

  private static boolean hasControl(String text) {
    return text.chars().anyMatch(Character::isISOControl);
  }
}
