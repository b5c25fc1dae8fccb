// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import java.util.List;

/**
 * Maps a producer's routed sequences to growth counts of its topic. So a record's partition depends
 * on its key and sequence, and never on its batch.
 *
 * @param lastSequences for each growth, the highest sequence that was stored before it
 */
public record SequenceCuts(List<Long> lastSequences) {
  /** The growth count among whose partitions this sequence is routed. */
  public int growthCountOf(long sequence) {
    int growthCount = 0;
    while (growthCount < lastSequences.size() && sequence > lastSequences.get(growthCount)) {
      growthCount++;
    }
    return growthCount;
  }
}
