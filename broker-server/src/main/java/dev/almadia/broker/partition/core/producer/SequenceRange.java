// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

/**
 * The sequences of one batch in one partition. They ascend. They have gaps only if the broker
 * routed some of the batch's records elsewhere.
 *
 * @param firstSequence sequence of the first record, at least 1
 * @param lastSequence sequence of the last record
 * @param count number of records, at least 1
 */
public record SequenceRange(long firstSequence, long lastSequence, int count) {
  public SequenceRange {
    if (firstSequence < 1 || count < 1 || lastSequence - firstSequence < count - 1L) {
      throw new IllegalArgumentException(
          count + " records from sequence " + firstSequence + " to " + lastSequence);
    }
  }

  /** Whether no sequence is left out. */
  boolean isDense() {
    return lastSequence - firstSequence == count - 1L;
  }
}
