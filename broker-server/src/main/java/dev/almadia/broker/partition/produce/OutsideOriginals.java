// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.WriteOutcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The records of a part with sequences whose originals are in other partitions, because the topic
 * has grown. The part's own partition uses their sequences, and the answer names the originals.
 * Immutable.
 */
final class OutsideOriginals {
  private record Place(int partition, long offset) {}

  /** By the record's position in the part, ascending. */
  private final Map<Integer, Place> places;

  private OutsideOriginals(Map<Integer, Place> places) {
    this.places = places;
  }

  /** Adds what a search has found to a part. Its leader finds those in its own partition. */
  static BatchParts.Part mark(BatchParts.Part part, GrownTopics.Search search) {
    Map<Integer, Place> places = new TreeMap<>();
    for (int i = 0; i < part.batch().count(); i++) {
      int record = part.indexOf(i);
      if (search.offsets()[record] >= 0 && search.hashes()[record] != part.partition()) {
        places.put(i, new Place(search.hashes()[record], search.offsets()[record]));
      }
    }
    return places.isEmpty()
        ? part
        : new BatchParts.Part(
            part.partition(), part.batch(), part.recordIndexes(), new OutsideOriginals(places));
  }

  /** Their positions in the part, ascending. */
  List<Integer> records() {
    return List.copyOf(places.keySet());
  }

  /**
   * Moves these records out of the part's results, into results for their originals' partitions.
   */
  List<PartitionResult> placed(List<PartitionResult> results) {
    List<PartitionResult> placed = new ArrayList<>();
    for (PartitionResult result : results) {
      if (result.getOutcome() == WriteOutcome.WRITE_OUTCOME_DUPLICATE) {
        split(result).forEach(one -> placed.add(one.build()));
      } else {
        placed.add(result);
      }
    }
    placed.sort(Comparator.comparingInt(PartitionResult::getPartition));
    return placed;
  }

  private List<PartitionResult.Builder> split(PartitionResult result) {
    Map<Integer, PartitionResult.Builder> byPartition = new TreeMap<>();
    for (int i = 0; i < result.getRecordCount(); i++) {
      int record = result.getRecordIndexesCount() == 0 ? i : result.getRecordIndexes(i);
      long offset =
          result.getRecordOffsetsCount() == 0
              ? RecordOutcomes.offsetAt(result.getFirstOffset(), i)
              : result.getRecordOffsets(i);
      Place place = places.getOrDefault(record, new Place(result.getPartition(), offset));
      PartitionResult.Builder one =
          byPartition.computeIfAbsent(place.partition(), _ -> begin(result, place));
      one.setRecordCount(one.getRecordCount() + 1)
          .addRecordIndexes(record)
          .addRecordOffsets(place.offset());
    }
    return List.copyOf(byPartition.values());
  }

  private static PartitionResult.Builder begin(PartitionResult like, Place first) {
    PartitionResult.Builder result =
        like.toBuilder()
            .clearRecordCount()
            .clearRecordIndexes()
            .clearRecordOffsets()
            .setPartition(first.partition())
            .setFirstOffset(first.offset());
    // The hint and the sequences are those of the part's own partition.
    return first.partition() == like.getPartition()
        ? result
        : result.clearHint().clearFirstSequence().clearLastSequence();
  }
}
