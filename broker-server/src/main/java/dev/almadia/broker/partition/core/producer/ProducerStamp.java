// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import java.util.List;

/**
 * The producer information stored in a data entry.
 *
 * @param producerId the producer
 * @param epoch its epoch
 * @param routed whether the broker chose the partition of each record
 * @param completeFrom if routed: the partition has all its records from this sequence up to this
 *     entry
 * @param ranges one per batch in the entry, in record order
 */
public record ProducerStamp(
    String producerId, long epoch, boolean routed, long completeFrom, List<SequenceRange> ranges) {
  public ProducerStamp {
    ranges = List.copyOf(ranges);
    if (ranges.isEmpty()) {
      throw new IllegalArgumentException("no records");
    }
    checkComplete(routed, completeFrom, ranges.get(0));
  }

  /** Checks that the range that a sender vouches for does not start after its records. */
  static void checkComplete(boolean routed, long completeFrom, SequenceRange first) {
    if (routed && (completeFrom < 1 || completeFrom > first.firstSequence())) {
      throw new IllegalArgumentException(
          "complete from " + completeFrom + " up to " + first.firstSequence());
    }
  }
}
