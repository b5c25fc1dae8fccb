// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

/**
 * An offset range of a partition.
 *
 * @param partition the partition, from 0
 * @param startOffset first offset to read, from 0
 * @param endOffset end of the range (exclusive); {@link #NO_END} to follow the partition
 *     indefinitely
 */
public record Stretch(int partition, long startOffset, long endOffset) {
  /** The end offset of an open-ended range. */
  public static final long NO_END = Long.MAX_VALUE;

  /** Checks the values. */
  public Stretch {
    if (partition < 0 || startOffset < 0 || endOffset < startOffset) {
      throw new IllegalArgumentException(
          "invalid range: partition "
              + partition
              + ", offsets "
              + startOffset
              + " to "
              + endOffset);
    }
  }
}
