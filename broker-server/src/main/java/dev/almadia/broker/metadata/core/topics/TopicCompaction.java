// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicConfigOrBuilder;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * A topic's settings of compaction. A topic that never had any stores none, so brokers of feature
 * level 1 understand it.
 */
public final class TopicCompaction {
  public static final long MIN_AGE_MS_DEFAULT = TimeUnit.HOURS.toMillis(1);
  public static final long MAX_AGE_MS_DEFAULT = TimeUnit.DAYS.toMillis(7);
  public static final long DELETES_MS_DEFAULT = TimeUnit.DAYS.toMillis(1);

  /** Partitions are checked once a second. */
  public static final long MAX_AGE_MS_MIN = 1000;

  /** Their paths in the mask of an update. */
  public static final List<String> PATHS =
      List.of(
          "config.compaction",
          "config.compaction_min_age_ms",
          "config.compaction_max_age_ms",
          "config.compaction_deletes_ms");

  /** The label that holds Kafka's cleanup.policy. */
  public static final String POLICY_LABEL = "kafka.cleanup.policy";

  private TopicCompaction() {}

  public static boolean isOn(TopicConfigOrBuilder config) {
    return config.getCompaction() == Compaction.COMPACTION_ON;
  }

  /** Refuses a call that needs a compacted topic. */
  public static Decision<Ok> checkOn(TopicImage topic) {
    return isOn(topic.config())
        ? Decision.ok()
        : Decision.refuse(
            BrokerError.of(
                ErrorReason.ERROR_REASON_NOT_COMPACTED,
                "Topic '" + topic.name() + "' is not compacted",
                "topic",
                topic.name()));
  }

  /**
   * Whether a topic reports {@code cleanup.policy=compact} and is not compacted. It got the policy
   * below feature level 2, and was promised all its records.
   */
  public static boolean isOnlyLabelled(TopicConfig config, Map<String, String> labels) {
    return !isOn(config) && labels.getOrDefault(POLICY_LABEL, "").contains("compact");
  }

  /** Kafka's {@code cleanup.policy}: the label, unless the settings of a compacted topic differ. */
  public static String cleanupPolicy(TopicConfig config, Map<String, String> labels) {
    String label = labels.getOrDefault(POLICY_LABEL, "delete");
    boolean hasLimit =
        config.getRetentionTimeMs() > 0
            || config.getRetentionBytes() > 0
            || config.getRetentionRecords() > 0;
    if (!isOn(config) || (label.contains("compact") && (label.contains("delete") || !hasLimit))) {
      return label;
    }
    return hasLimit ? "compact,delete" : "compact";
  }

  /** Fills in what a compacted topic has not set. */
  static void fillDefaults(TopicConfig.Builder config) {
    if (config.getCompaction() != Compaction.COMPACTION_ON) {
      config.clearCompaction();
      return;
    }
    if (!config.hasCompactionMinAgeMs()) {
      config.setCompactionMinAgeMs(MIN_AGE_MS_DEFAULT);
    }
    if (config.getCompactionMaxAgeMs() == 0) {
      config.setCompactionMaxAgeMs(MAX_AGE_MS_DEFAULT);
    }
    if (!config.hasCompactionDeletesMs()) {
      config.setCompactionDeletesMs(DELETES_MS_DEFAULT);
    }
    if (config.getRetentionTimeMs() == 0) {
      config.setRetentionTimeMs(TopicConfigs.UNLIMITED);
    }
  }

  /** Applies an update's settings of compaction. */
  static void merge(TopicConfig.Builder merged, TopicConfig wanted, List<String> paths) {
    boolean wasOn = merged.getCompaction() == Compaction.COMPACTION_ON;
    TopicConfigs.mergeNewer(merged, wanted, paths, PATHS);
    boolean setsRetention = paths.contains("config") || paths.contains("config.retention_time_ms");
    if (!wasOn
        && merged.getCompaction() == Compaction.COMPACTION_ON
        && !setsRetention
        && merged.getRetentionTimeMs() == TopicConfigs.RETENTION_TIME_MS_DEFAULT) {
      // The default would remove the only record of a key after a week.
      merged.setRetentionTimeMs(TopicConfigs.UNLIMITED);
    }
  }

  /** The labels after an update. Once compaction is switched off, Kafka's clients must see that. */
  static Map<String, String> labelsAfter(
      TopicConfig before, TopicConfig merged, Map<String, String> labels) {
    boolean isSwitchedOff = isOn(before) || merged.getCompaction() == Compaction.COMPACTION_OFF;
    Map<String, String> kept = new TreeMap<>(labels);
    if (isSwitchedOff && isOnlyLabelled(merged, labels)) {
      kept.remove(POLICY_LABEL);
    }
    return kept;
  }

  /**
   * Whether the topic's tombstones never expire. After partitions were added, a key's former
   * partition still holds its old value, and only the tombstone says that this was deleted. A
   * compaction.deletes that the user has set applies nevertheless.
   */
  public static boolean keepsTombstones(TopicImage topic) {
    return topic.growthCount() > 0
        && !TopicSources.isChosen(TopicSetting.COMPACTION_DELETES_MS, topic);
  }

  static Decision<Ok> check(TopicConfig config) {
    if (config.getCompaction() == Compaction.UNRECOGNIZED) {
      return Decision.refuse(
          Errors.invalid(
              "topic.config.compaction",
              String.valueOf(config.getCompactionValue()),
              "must be ON or OFF"));
    }
    long maxAgeMs = config.getCompactionMaxAgeMs();
    return checkAge("compaction_min_age_ms", config.getCompactionMinAgeMs(), 0)
        .then(ok -> checkAge("compaction_deletes_ms", config.getCompactionDeletesMs(), 0))
        .then(
            ok -> checkAge("compaction_max_age_ms", maxAgeMs, maxAgeMs == 0 ? 0 : MAX_AGE_MS_MIN));
  }

  private static Decision<Ok> checkAge(String field, long ageMs, long minMs) {
    return ageMs >= minMs && ageMs <= TopicConfigs.RETENTION_TIME_MS_MAX
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "topic.config." + field,
                String.valueOf(ageMs),
                "must be from " + minMs + " to " + TopicConfigs.RETENTION_TIME_MS_MAX));
  }
}
