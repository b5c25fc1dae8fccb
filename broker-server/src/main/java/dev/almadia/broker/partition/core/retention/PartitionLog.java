// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

/**
 * A snapshot of a partition's log bounds, for searches.
 *
 * @param firstIndex index of the first entry
 * @param lastIndex index of the last entry that may be trimmed; firstIndex - 1 if there is none
 * @param startOffset first offset kept
 * @param endOffset offset after the last record up to lastIndex
 * @param batches finds the batch that holds an offset from startOffset to below endOffset
 */
public record PartitionLog(
    long firstIndex, long lastIndex, long startOffset, long endOffset, Batches batches) {
  /** Looks into the log. */
  @FunctionalInterface
  public interface Batches {
    /** The batch that holds this offset. */
    LoggedBatch at(long offset);
  }

  public boolean isEmpty() {
    return startOffset == endOffset;
  }
}
