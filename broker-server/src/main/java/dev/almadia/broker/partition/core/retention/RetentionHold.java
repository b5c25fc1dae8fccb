// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

/**
 * Protects a reader's unread records from retention, up to a size limit.
 *
 * @param offset first unread offset
 * @param bytesMax at most this many of the newest bytes are protected
 */
public record RetentionHold(long offset, long bytesMax) {
  /** Retention waits for no reader. */
  public static final RetentionHold NONE = new RetentionHold(Long.MAX_VALUE, 0);

  /** Few batches grow more than this when they are copied without their compression. */
  private static final int COPY_GROWTH_MAX = 32;

  /**
   * The hold on the compaction of a mirrored log. Without any limit, a stalled group would fill the
   * disks of a standby.
   */
  public RetentionHold whileMirrored() {
    return new RetentionHold(
        offset, Math.min(bytesMax, Long.MAX_VALUE / COPY_GROWTH_MAX) * COPY_GROWTH_MAX);
  }

  /** Whether a batch is kept for the reader. If false, it is false for all earlier batches. */
  public boolean keeps(LoggedBatch batch, RetentionLimits.LogEnd end) {
    return batch.nextOffset() > offset && end.bytes() - batch.endBytes() < bytesMax;
  }
}
