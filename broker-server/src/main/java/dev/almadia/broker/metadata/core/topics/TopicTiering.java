// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.PartitionSource;
import dev.almadia.v1.RestoreSource;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicConfigOrBuilder;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A topic's settings of tiering. A topic that never had any stores none, so brokers of feature
 * level 1 understand it.
 */
public final class TopicTiering {
  public static final long LAG_MS_DEFAULT = TimeUnit.MINUTES.toMillis(10);
  public static final long LOCAL_TIME_MS_DEFAULT = TimeUnit.DAYS.toMillis(1);

  /** Partitions are checked once a second. */
  private static final long LAG_MS_MIN = 1000;

  /** Their paths in the mask of an update. */
  public static final List<String> PATHS =
      List.of(
          "config.tiering",
          "config.tiering_lag_ms",
          "config.local_retention_time_ms",
          "config.local_retention_bytes");

  private TopicTiering() {}

  public static boolean isOn(TopicConfigOrBuilder config) {
    return config.getTiering() == Tiering.TIERING_ON;
  }

  /** Whether the topic may have objects, even if tiering is off now. */
  public static boolean wasEverOn(TopicConfig config) {
    return config.getTiering() != Tiering.TIERING_UNSPECIFIED
        || !config.getRestoredFrom().getClusterId().isEmpty();
  }

  /**
   * The settings of a new topic. Only a restore names a source, because that gives access to its
   * records.
   */
  static TopicConfig ofNewTopic(TopicConfig requested) {
    TopicConfig.Builder config = requested.toBuilder().clearRestoredFrom().clearMirroredFrom();
    return (isOn(config) ? config : config.clearTiering()).build();
  }

  /** A partition of some cluster, from which another was restored. */
  public record Source(String clusterId, long raftGroupId) {}

  /** Where a partition was restored from; null if it was not. */
  public static @Nullable Source sourceOf(TopicConfig config, int partition) {
    RestoreSource from = config.getRestoredFrom();
    PartitionSource inPlace = restoreInPlace(config, partition);
    if (inPlace.getGroupId() != 0) {
      return new Source(inPlace.getClusterId(), inPlace.getGroupId());
    }
    return partition < from.getGroupIdsCount()
        ? new Source(from.getClusterId(), from.getGroupIds(partition))
        : null;
  }

  /** Whether a partition's log begins with a restore, or with the offset of an empty start. */
  public static boolean adopts(TopicConfig config, int partition) {
    return sourceOf(config, partition) != null
        || restoreInPlace(config, partition).getStartOffset() > 0;
  }

  /** A partition's last restore in place or empty start; the default instance if it had none. */
  public static PartitionSource restoreInPlace(TopicConfig config, int partition) {
    List<PartitionSource> all = config.getRestoredFrom().getPartitionsList();
    int found =
        Collections.binarySearch(
            all,
            PartitionSource.newBuilder().setPartition(partition).build(),
            Comparator.comparingInt(PartitionSource::getPartition));
    return found >= 0 ? all.get(found) : PartitionSource.getDefaultInstance();
  }

  /** Makes the command that creates a topic restore it. */
  public static MetadataCommand restoring(MetadataCommand create, RestoreSource source) {
    MetadataCommand.Builder command = create.toBuilder();
    command.getCreateTopicBuilder().getTopicBuilder().getConfigBuilder().setRestoredFrom(source);
    return command.build();
  }

  /** Fills in what a tiered topic has not set. */
  static void fillDefaults(TopicConfig.Builder config) {
    if (!isOn(config)) {
      return;
    }
    if (config.getTieringLagMs() == 0) {
      config.setTieringLagMs(LAG_MS_DEFAULT);
    }
    if (config.getLocalRetentionTimeMs() == 0) {
      config.setLocalRetentionTimeMs(LOCAL_TIME_MS_DEFAULT);
    }
    if (config.getLocalRetentionBytes() == 0) {
      config.setLocalRetentionBytes(TopicConfigs.UNLIMITED);
    }
  }

  /** Applies an update's settings of tiering. */
  static void merge(TopicConfig.Builder merged, TopicConfig wanted, List<String> paths) {
    boolean wasEverOn = merged.getTiering() != Tiering.TIERING_UNSPECIFIED;
    TopicConfigs.mergeNewer(merged, wanted, paths, PATHS);
    if (!isOn(merged) && merged.getTiering() != Tiering.UNRECOGNIZED) {
      merged.setTiering(wasEverOn ? Tiering.TIERING_OFF : Tiering.TIERING_UNSPECIFIED);
    }
  }

  static Decision<Ok> check(TopicConfig config) {
    long lagMs = config.getTieringLagMs();
    long timeMs = config.getLocalRetentionTimeMs();
    long longestMs = TopicConfigs.RETENTION_TIME_MS_MAX;
    if (config.getTiering() == Tiering.UNRECOGNIZED) {
      return refuse("tiering", config.getTieringValue(), "must be ON or OFF");
    }
    if (lagMs != 0 && (lagMs < LAG_MS_MIN || lagMs > longestMs)) {
      return refuse("tiering_lag_ms", lagMs, "must be from " + LAG_MS_MIN + " to " + longestMs);
    }
    if (timeMs < TopicConfigs.UNLIMITED || timeMs > longestMs) {
      return refuse(
          "local_retention_time_ms",
          timeMs,
          "must be from 1 to " + longestMs + ", or -1 for no limit");
    }
    return config.getLocalRetentionBytes() < TopicConfigs.UNLIMITED
        ? refuse(
            "local_retention_bytes",
            config.getLocalRetentionBytes(),
            "must be at least 1, or -1 for no limit")
        : Decision.ok();
  }

  private static Decision<Ok> refuse(String field, long value, String rule) {
    return Decision.refuse(Errors.invalid("topic.config." + field, String.valueOf(value), rule));
  }
}
