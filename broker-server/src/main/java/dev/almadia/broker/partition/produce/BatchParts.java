// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.partition.core.producer.SequenceCuts;
import dev.almadia.broker.partition.core.record.BatchChecks;
import dev.almadia.broker.partition.core.record.KeySplitter;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordSetScanner;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.Murmur2;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.v1.PartitionResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Checks a batch and, if the caller named no partition, splits it by partition. */
final class BatchParts {
  /** In place of record indexes: the part holds all records of the request. */
  private static final int[] ALL = {};

  private BatchParts() {}

  /**
   * These records of a batch go to one partition.
   *
   * @param recordIndexes numbers of its records in the request; empty if the caller named the
   *     partition, and so all of them
   * @param outside its records with sequences whose ids other partitions have; null if there are
   *     none
   */
  @SuppressWarnings("ArrayRecordComponent") // equality of parts is never asked for
  record Part(
      int partition, ProducedBatch batch, int[] recordIndexes, @Nullable OutsideOriginals outside) {
    Part(int partition, ProducedBatch batch, int[] recordIndexes) {
      this(partition, batch, recordIndexes, null);
    }

    /** The number in the request of one of its records. */
    int indexOf(int record) {
      return recordIndexes.length == 0 ? record : recordIndexes[record];
    }

    /** Tells the leader which records of these sequences to leave out. */
    ProducerWrite.Part marked(ProducerWrite.Part sequences) {
      return outside == null ? sequences : sequences.withKnownElsewhere(outside.records());
    }

    /** The same for a write of only this part. */
    ProducerWrite marked(ProducerWrite write) {
      return outside == null ? write : write.with(List.of(marked(write.parts().get(0))));
    }

    /** The results of a part that was written, as the caller sees them. */
    List<PartitionResult> inRequest(List<PartitionResult> results) {
      return (outside == null ? results : outside.placed(results))
          .stream().map(this::inRequest).toList();
    }

    /**
     * The call that writes this part. After a growth, even a direct caller cannot know its leader.
     */
    CallContext callFor(TopicImage topic, CallContext call) {
      return call.hop() == Hop.DIRECT && topic.growthCount() > 0 && recordIndexes.length > 0
          ? call.ofSession()
          : call;
    }

    /** The result of the part as the caller sees it. */
    PartitionResult inRequest(PartitionResult result) {
      if (recordIndexes.length == 0) {
        return result;
      }
      List<Integer> some = result.getRecordIndexesList();
      IntStream inRequest =
          some.isEmpty()
              ? Arrays.stream(recordIndexes)
              : some.stream().mapToInt(record -> recordIndexes[record]);
      return result.toBuilder()
          .clearRecordIndexes()
          .addAllRecordIndexes(inRequest.boxed().toList())
          .build();
    }
  }

  /** Whether {@link #check} takes too long for an event loop. */
  static boolean isSlow(OpaqueRecordBatch batch) {
    return batch.hasCompressed() && BatchChecks.isSlow(batch, contentOf(batch));
  }

  /** Bytes of the records as they came. */
  static long bytesOf(OpaqueRecordBatch batch) {
    return batch.hasCompressed() ? batch.getCompressed().size() : batch.getRecords().size();
  }

  private static ByteSlice contentOf(OpaqueRecordBatch batch) {
    return ByteSlices.of(batch.hasCompressed() ? batch.getCompressed() : batch.getRecords());
  }

  /** Checks a batch against the topic's limits. */
  static Decision<ProducedBatch> check(
      TopicImage topic,
      OpaqueRecordBatch batch,
      RecordSetScanner.Scan.@Nullable Sound forwardedScan) {
    return BatchChecks.check(batch, contentOf(batch), topic.name(), topic.config(), forwardedScan);
  }

  /** The only part of a batch that names its partition. */
  static List<Part> whole(ProducedBatch batch, int partition) {
    return List.of(new Part(partition, batch, ALL));
  }

  /**
   * The parts of a numbered batch on a grown topic, ascending by partition and sequence. A part
   * never crosses a cut: a partition would refuse one of which it has only the beginning.
   */
  static List<Part> acrossCuts(
      ProducedBatch batch, TopicImage topic, ProducerClaim claim, SequenceCuts cuts) {
    byte[] name = claim.producerId().getBytes(StandardCharsets.UTF_8);
    ByteSlice records = batch.plainRecords();
    int[] slots =
        KeySplitter.hashes(
            records, batch.count(), Murmur2.hash(name, 0, name.length) & Integer.MAX_VALUE);
    int oldest = cuts.growthCountOf(claim.firstSequence());
    int growthCounts = topic.growthCount() - oldest + 1;
    for (int i = 0; i < slots.length; i++) {
      // A sequence that overflows is refused later.
      int growthCount = Math.max(oldest, cuts.growthCountOf(claim.firstSequence() + i));
      slots[i] = (slots[i] % topic.partitionsAt(growthCount)) * growthCounts + growthCount - oldest;
    }
    return KeySplitter.split(records, slots, topic.partitions().size() * growthCounts).stream()
        .map(slot ->
            new Part(slot.partition() / growthCounts, batch.part(slot), slot.recordIndexes()))
        .toList();
  }

  /** The parts of a split batch. Those of a compressed batch are compressed again. */
  static List<Part> of(ProducedBatch batch, List<KeySplitter.Part> split) {
    List<Part> parts = new ArrayList<>(split.size());
    for (KeySplitter.Part part : split) {
      parts.add(new Part(part.partition(), batch.part(part), part.recordIndexes()));
    }
    return parts;
  }

  static List<Integer> partitionsOf(List<Part> parts) {
    return parts.stream().map(Part::partition).toList();
  }
}
