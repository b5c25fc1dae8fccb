// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.v1.Durability;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.TopicCompression;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Defaults and limits of a topic's settings. */
public final class TopicConfigs {
  public static final long MAX_BATCH_BYTES_DEFAULT = 1 << 20;

  /** Maximum of max.batch.bytes. */
  public static final long MAX_BATCH_BYTES_MAX = 10 << 20;

  /** Every topic takes records of this size, if its batches can hold them. */
  public static final int RECORD_BYTES_DEFAULT = 1 << 20;

  /** Minimum of max.batch.bytes; a single small record should always fit. */
  public static final long MAX_BATCH_BYTES_MIN = 1024;

  /**
   * Minimum of dedup.window, other than 0. Below it, clock skew between brokers matters too much.
   */
  public static final long DEDUP_WINDOW_MS_MIN = 1000;

  /** Maximum of dedup.window; all ids in the window are kept in memory. */
  public static final long DEDUP_WINDOW_MS_MAX = 7L * 24 * 3600 * 1000;

  /** In a topic's settings: keep without this limit. */
  public static final long UNLIMITED = -1;

  /** Default of retention.time: 7 days. */
  public static final long RETENTION_TIME_MS_DEFAULT = 7L * 24 * 3600 * 1000;

  /** Minimum of retention.time; logs are checked once a second. */
  public static final long RETENTION_TIME_MS_MIN = 1000;

  /** Maximum of retention.time: 100 years. Use no limit to keep records longer. */
  public static final long RETENTION_TIME_MS_MAX = 36_525L * 24 * 3600 * 1000;

  /** Minimum of retention.bytes; less would hardly hold more than one batch. */
  public static final long RETENTION_BYTES_MIN = 1 << 20;

  private static final int NUMBERS_SHOWN_MAX = 10;

  private TopicConfigs() {}

  /** The settings with all that is not set filled in. */
  public static TopicConfig withDefaults(TopicConfig config) {
    TopicConfig.Builder filled = config.toBuilder();
    if (config.getDurabilityValue() == Durability.DURABILITY_UNSPECIFIED_VALUE) {
      filled.setDurability(Durability.DURABILITY_QUORUM_SYNCED);
    }
    if (config.getMaxBatchBytes() == 0) {
      filled.setMaxBatchBytes(MAX_BATCH_BYTES_DEFAULT);
    }
    if (config.getCompressionValue() == TopicCompression.TOPIC_COMPRESSION_UNSPECIFIED_VALUE) {
      filled.setCompression(TopicCompression.TOPIC_COMPRESSION_ANY);
    }
    TopicCompaction.fillDefaults(filled);
    TopicTiering.fillDefaults(filled);
    TopicSchemas.normalize(filled);
    if (filled.getRetentionTimeMs() == 0) {
      filled.setRetentionTimeMs(RETENTION_TIME_MS_DEFAULT);
    }
    if (config.getRetentionBytes() == 0) {
      filled.setRetentionBytes(UNLIMITED);
    }
    if (config.getRetentionRecords() == 0) {
      filled.setRetentionRecords(UNLIMITED);
    }
    return filled.build();
  }

  /** The largest record of a topic. */
  public static int recordBytesMax(TopicConfig config) {
    return (int) Math.max(RECORD_BYTES_DEFAULT, config.getMaxRecordBytes());
  }

  /**
   * Lets a record be as large as a batch. Only a request that sets max.batch.bytes does that, so
   * older topics keep their limit.
   */
  static TopicConfig withRecordLimit(TopicConfig config) {
    long batchBytes = config.getMaxBatchBytes();
    return config.toBuilder()
        .setMaxRecordBytes(batchBytes > RECORD_BYTES_DEFAULT ? batchBytes : 0)
        .build();
  }

  /**
   * Applies an update to settings that released clients do not know. The path {@code config} leaves
   * those alone that are not set.
   */
  static void mergeNewer(
      TopicConfig.Builder merged, TopicConfig wanted, List<String> paths, List<String> newer) {
    for (String path : newer) {
      FieldDescriptor field =
          TopicConfig.getDescriptor().findFieldByName(path.substring(path.indexOf('.') + 1));
      if (wanted.hasField(field) && (paths.contains(path) || paths.contains("config"))) {
        merged.setField(field, wanted.getField(field));
      } else if (paths.contains(path)) {
        merged.clearField(field);
      }
    }
  }

  /** Whether an acknowledgement of such a topic waits for fsync. */
  public static boolean isSynced(TopicConfig config) {
    return config.getDurability() != Durability.DURABILITY_QUORUM_BUFFERED;
  }

  /**
   * Refuses settings of a newer version. Ignoring them would promise behaviour that no broker
   * provides. For requests only: log entries are applied as they are.
   */
  public static Decision<Ok> checkKnownSettings(TopicConfig requested) {
    Set<Integer> unknown = requested.getUnknownFields().asMap().keySet();
    if (unknown.isEmpty()) {
      return Decision.ok();
    }
    String numbers =
        new TreeSet<>(unknown)
            .stream().limit(NUMBERS_SHOWN_MAX).map(String::valueOf).collect(joining(","));
    return Decision.refuse(
        BrokerError.of(
            ErrorReason.ERROR_REASON_FEATURE_NOT_ENABLED,
            "The topic's settings have fields that this broker does not know (numbers in TopicConfig: "
                + numbers
                + "), so nothing was done; leave them out, or bring all brokers to the version that the"
                + " client was made for",
            "feature",
            "topic.config." + numbers));
  }

  public static Decision<Ok> check(TopicConfig config) {
    if (config.getDurability() == Durability.UNRECOGNIZED) {
      return Decision.refuse(
          Errors.invalid(
              "topic.config.durability",
              String.valueOf(config.getDurabilityValue()),
              "must be QUORUM_SYNCED or QUORUM_BUFFERED"));
    }
    if (config.getCompression() == TopicCompression.UNRECOGNIZED) {
      return Decision.refuse(
          Errors.invalid(
              "topic.config.compression",
              String.valueOf(config.getCompressionValue()),
              "must be ANY, NONE, GZIP, LZ4 or ZSTD"));
    }
    long batchBytes = config.getMaxBatchBytes();
    if (batchBytes != 0 && (batchBytes < MAX_BATCH_BYTES_MIN || batchBytes > MAX_BATCH_BYTES_MAX)) {
      return Decision.refuse(
          Errors.invalid(
              "topic.config.max_batch_bytes",
              String.valueOf(batchBytes),
              "must be from " + MAX_BATCH_BYTES_MIN + " to " + MAX_BATCH_BYTES_MAX));
    }
    long windowMs = config.getDedupWindowMs();
    if (windowMs != 0 && (windowMs < DEDUP_WINDOW_MS_MIN || windowMs > DEDUP_WINDOW_MS_MAX)) {
      return Decision.refuse(
          Errors.invalid(
              "topic.config.dedup_window_ms",
              String.valueOf(windowMs),
              "must be 0, or from " + DEDUP_WINDOW_MS_MIN + " to " + DEDUP_WINDOW_MS_MAX));
    }
    return TopicCompaction.check(config)
        .then(ok -> TopicTiering.check(config))
        .then(ok -> TopicSchemas.check(config))
        .then(ok -> checkRetention(config));
  }

  private static Decision<Ok> checkRetention(TopicConfig config) {
    long timeMs = config.getRetentionTimeMs();
    if (!isLimit(timeMs, RETENTION_TIME_MS_MIN) || timeMs > RETENTION_TIME_MS_MAX) {
      return Decision.refuse(
          Errors.invalid(
              "topic.config.retention_time_ms",
              String.valueOf(timeMs),
              ("must be from " + RETENTION_TIME_MS_MIN + " to " + RETENTION_TIME_MS_MAX)
                  + ", -1 for ever, or 0 for the default"));
    }
    if (!isLimit(config.getRetentionBytes(), RETENTION_BYTES_MIN)) {
      return Decision.refuse(
          Errors.invalid(
              "topic.config.retention_bytes",
              String.valueOf(config.getRetentionBytes()),
              "must be at least " + RETENTION_BYTES_MIN + ", or -1 for no limit"));
    }
    if (!isLimit(config.getRetentionRecords(), 1)) {
      return Decision.refuse(
          Errors.invalid(
              "topic.config.retention_records",
              String.valueOf(config.getRetentionRecords()),
              "must be at least 1, or -1 for no limit"));
    }
    String group = config.getRetentionGroup();
    if (!group.isEmpty() && !GroupNames.isValid(group)) {
      return Decision.refuse(
          Errors.invalid(
              "topic.config.retention_group", group, "is not a valid consumer group name"));
    }
    long groupBytes = config.getRetentionGroupMaxBytes();
    boolean isBounded = groupBytes != 0 && isLimit(groupBytes, RETENTION_BYTES_MIN);
    return group.isEmpty() || isBounded
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "topic.config.retention_group_max_bytes",
                String.valueOf(groupBytes),
                "must be at least "
                    + RETENTION_BYTES_MIN
                    + ", or -1 for no limit, to wait for a group"));
  }

  private static boolean isLimit(long value, long min) {
    return value == 0 || value == UNLIMITED || value >= min;
  }
}
