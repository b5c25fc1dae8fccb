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

  /** Whether a batch is kept for the reader. If false, it is false for all earlier batches. */
  public boolean keeps(LoggedBatch batch, RetentionLimits.LogEnd end) {
    return batch.nextOffset() > offset && end.bytes() - batch.endBytes() < bytesMax;
  }
}
