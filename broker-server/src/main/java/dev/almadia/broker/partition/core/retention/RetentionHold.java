// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

/**
 * Protects a reader's unread records from retention, up to a size limit.
 *
 * @param offset first unread offset
 * @param bytesMax at most this many of the newest bytes are protected
 */
public record RetentionHold(long offset, long bytesMax) {
  /** Nobody is waited for. */
  public static final RetentionHold NONE = new RetentionHold(Long.MAX_VALUE, 0);

  /**
   * Whether a batch is kept for the reader. False of all batches before one of which it is false.
   */
  public boolean keeps(LoggedBatch batch, RetentionLimits.LogEnd end) {
    return batch.nextOffset() > offset && end.bytes() - batch.endBytes() < bytesMax;
  }
}
