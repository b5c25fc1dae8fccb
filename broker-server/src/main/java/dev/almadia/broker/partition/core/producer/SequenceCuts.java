// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import java.util.List;

/**
 * Maps a producer's routed sequences to generations of its topic. So a record's partition depends
 * on its key and sequence, and never on its batch.
 *
 * @param lastSequences for each growth, the highest sequence that was stored before it
 */
public record SequenceCuts(List<Long> lastSequences) {
  /** The generation among whose partitions this sequence is routed. */
  public int generationOf(long sequence) {
    int generation = 0;
    while (generation < lastSequences.size() && sequence > lastSequences.get(generation)) {
      generation++;
    }
    return generation;
  }
}
