// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import java.util.ArrayList;
import java.util.List;

/**
 * The sequences that a producer wants to append to one partition in one entry.
 *
 * @param producerId the producer
 * @param epoch its epoch, 0 if it was never opened
 * @param routed whether the broker chose the partition of each record; the partition then sees gaps
 * @param completeFrom if routed: the partition has all its records from this sequence up to the
 *     first part
 * @param parts one per batch, at least one, in ascending order of sequences
 */
public record ProducerWrite(
    String producerId, long epoch, boolean routed, long completeFrom, List<Part> parts) {
  /**
   * One batch contributes these sequences.
   *
   * @param range its sequences
   * @param previousSequence the sequence that the partition must have before it, 0 if it does not
   *     matter or is not known
   */
  public record Part(SequenceRange range, long previousSequence) {}

  public ProducerWrite {
    parts = List.copyOf(parts);
    if (parts.isEmpty()) {
      throw new IllegalArgumentException("nothing to write");
    }
    ProducerStamp.checkComplete(routed, completeFrom, parts.get(0).range());
  }

  /** A write of one batch. If it is routed, it says nothing about sequences outside the batch. */
  public static ProducerWrite of(
      String producerId, long epoch, boolean routed, SequenceRange range, long previousSequence) {
    return new ProducerWrite(
        producerId,
        epoch,
        routed,
        routed ? range.firstSequence() : 0,
        List.of(new Part(range, previousSequence)));
  }

  /** The stamp of an entry that holds the parts from this one on. */
  public ProducerStamp stampFrom(int part) {
    List<SequenceRange> ranges = new ArrayList<>(parts.size() - part);
    for (Part appended : parts.subList(part, parts.size())) {
      ranges.add(appended.range());
    }
    return new ProducerStamp(producerId, epoch, routed, completeFrom, ranges);
  }
}
