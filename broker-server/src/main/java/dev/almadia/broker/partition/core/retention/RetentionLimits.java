// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.v1.TopicConfig;

/**
 * A topic's retention limits, per partition. A batch is trimmed when all of it is beyond any one of
 * them.
 *
 * @param timeMs time to keep a batch after its append
 * @param bytes number of newest bytes to keep
 * @param records number of newest records to keep
 * @param sparedOffset the time limit removes no record from this offset on
 */
public record RetentionLimits(long timeMs, long bytes, long records, long sparedOffset) {
  private static final long NONE = Long.MAX_VALUE;

  public static final RetentionLimits KEEP_ALL = new RetentionLimits(NONE, NONE, NONE);

  /**
   * A limit may be exceeded by 1/SLACK for a while, because even a small trim costs each replica a
   * write.
   */
  private static final int SLACK = 32;

  /** The same in an object, where a trim also costs requests. */
  private static final int OBJECT_SLACK = 8;

  /** This many excess bytes always justify a trim: writing them cost far more. */
  private static final long SLACK_BYTES_MAX = 8 << 20;

  /** Limits that spare no record. */
  public RetentionLimits(long timeMs, long bytes, long records) {
    this(timeMs, bytes, records, NONE);
  }

  /**
   * The limits in a topic's settings. A mirrored topic has none: its start follows the source's.
   */
  public static RetentionLimits of(TopicConfig config) {
    if (TopicImage.isMirrored(config)) {
      return KEEP_ALL;
    }
    long timeMs = config.getRetentionTimeMs();
    return new RetentionLimits(
        limit(timeMs == 0 ? TopicConfigs.RETENTION_TIME_MS_DEFAULT : timeMs),
        limit(config.getRetentionBytes()),
        limit(config.getRetentionRecords()));
  }

  private static long limit(long setting) {
    return setting <= 0 ? NONE : setting;
  }

  /** These limits, with a time limit that removes no record from an offset on. */
  public RetentionLimits sparing(long offset) {
    return new RetentionLimits(timeMs, bytes, records, offset);
  }

  /** The time limit without the two others. */
  public RetentionLimits onlyTime() {
    return new RetentionLimits(timeMs, NONE, NONE, sparedOffset);
  }

  /**
   * Whether the whole batch is outside the limits. If true, it is true for all earlier batches.
   *
   * @param end where the log ends
   */
  public boolean isOutside(LoggedBatch batch, LogEnd end) {
    return (end.nowMs() - batch.appendTimeMs() >= timeMs && batch.nextOffset() <= sparedOffset)
        || end.bytes() - batch.endBytes() >= bytes
        || end.offset() - batch.nextOffset() >= records;
  }

  /**
   * Estimates the first retained offset as the start of a search, assuming uniform batches.
   *
   * @param first the log's first batch, which is not retained
   */
  long likelyStart(LoggedBatch first, LogEnd end) {
    double gone =
        Math.max(
            share(first.appendTimeMs(), end.nowMs(), timeMs),
            Math.max(
                share(first.startBytes(), end.bytes(), bytes),
                share(first.firstOffset(), end.offset(), records)));
    return first.firstOffset() + (long) (gone * (end.offset() - first.firstOffset()));
  }

  /** How much of a stretch is outside of a limit that counts from its end. */
  private static double share(long start, long end, long limit) {
    return end <= start ? 0 : Math.max(0, (double) (end - start - limit) / (end - start));
  }

  public RetentionLimits withSlack() {
    long moreBytes = bytes == NONE ? NONE : bytes + Math.min(bytes / SLACK, SLACK_BYTES_MAX);
    return new RetentionLimits(more(timeMs), moreBytes, more(records), sparedOffset);
  }

  /**
   * The limits up to which records may stay in a segment that is only in the object store: an
   * eighth more, and at most one full segment more. Beyond them, its object is worth reading.
   */
  public RetentionLimits withObjectSlack(long fullBytes, long fullRecords) {
    return new RetentionLimits(
        moreInObject(timeMs, NONE),
        moreInObject(bytes, fullBytes),
        moreInObject(records, fullRecords),
        sparedOffset);
  }

  private static long moreInObject(long limit, long slackMax) {
    return limit + Math.min(NONE - limit, Math.min(limit / OBJECT_SLACK, slackMax));
  }

  private static long more(long limit) {
    return limit == NONE ? NONE : limit + limit / SLACK;
  }

  /**
   * Where limits count from.
   *
   * @param offset offset after the last record
   * @param bytes bytes of all batches since the partition's beginning
   * @param nowMs wall clock, milliseconds since 1970
   */
  public record LogEnd(long offset, long bytes, long nowMs) {}
}
