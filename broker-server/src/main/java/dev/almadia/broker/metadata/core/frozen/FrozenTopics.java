// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.frozen;

import dev.almadia.v1.Durability;
import dev.almadia.v1.TopicCompression;
import dev.almadia.v1.TopicConfig;

/**
 * Name rules and defaults for applying topic commands. They never change; see the package
 * description.
 */
public final class FrozenTopics {
  /** The topic of the schema registry. It exists only from feature level 3. */
  public static final String SCHEMAS = ".schemas";

  private static final String INTERNAL = ".groups";
  private static final int NAME_CHARS_MAX = 200;
  private static final int LONG_NAME_CHARS_MAX = 249;
  private static final long BATCH_BYTES = 1 << 20;
  private static final long RETENTION_TIME_MS = 7L * 24 * 3600 * 1000;
  private static final long UNLIMITED = -1;

  private FrozenTopics() {}

  /** Whether it is the topic that keeps the consumer groups. */
  public static boolean isInternal(String name) {
    return name.equals(INTERNAL);
  }

  /** Whether it is a topic of the brokers, which can neither grow nor be deleted. */
  public static boolean isPermanent(String name) {
    return isInternal(name) || name.equals(SCHEMAS);
  }

  /** Whether any other topic can have this name at this feature level. */
  public static boolean isName(String name, int featureLevel) {
    return !name.isEmpty()
        && name.length()
            <= (featureLevel < FrozenLevels.LONG_TOPIC_NAMES ? NAME_CHARS_MAX : LONG_NAME_CHARS_MAX)
        && name.charAt(0) != '.'
        && name.chars().allMatch(FrozenTopics::isOfName);
  }

  private static boolean isOfName(int c) {
    return (c >= 'a' && c <= 'z')
        || (c >= 'A' && c <= 'Z')
        || (c >= '0' && c <= '9')
        || c == '.'
        || c == '_'
        || c == '-';
  }

  /** The settings with those filled in that the command does not give. */
  public static TopicConfig withDefaults(TopicConfig config) {
    TopicConfig.Builder filled = config.toBuilder();
    if (config.getDurabilityValue() == Durability.DURABILITY_UNSPECIFIED_VALUE) {
      filled.setDurability(Durability.DURABILITY_QUORUM_SYNCED);
    }
    if (config.getMaxBatchBytes() == 0) {
      filled.setMaxBatchBytes(BATCH_BYTES);
    }
    if (config.getCompressionValue() == TopicCompression.TOPIC_COMPRESSION_UNSPECIFIED_VALUE) {
      filled.setCompression(TopicCompression.TOPIC_COMPRESSION_ANY);
    }
    if (config.getRetentionTimeMs() == 0) {
      filled.setRetentionTimeMs(RETENTION_TIME_MS);
    }
    if (config.getRetentionBytes() == 0) {
      filled.setRetentionBytes(UNLIMITED);
    }
    if (config.getRetentionRecords() == 0) {
      filled.setRetentionRecords(UNLIMITED);
    }
    return filled.build();
  }
}
