// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.partition.core.producer.SequenceRange;
import dev.almadia.broker.partition.core.producer.StreamNumbering;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.transport.core.ByteSlice;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The queue of one ProduceStream for one partition. One plain write is in flight at a time, so a
 * retry after a leader change is never overtaken. Waiting parts are merged into one entry; a slower
 * partition gets larger entries, so throughput does not depend on the round-trip time. Compressed
 * parts, parts with an expected offset and parts of different transactions are not merged. Runs in
 * the stream's synchronization context.
 */
final class ProduceLane {
  /** The most bytes that one entry merges. Larger entries are no faster. */
  private static final int MERGED_BYTES_MAX = 1 << 20;

  /** Most parts put together: each has sequences of its own beside its records. */
  private static final int MERGED_PARTS_MAX = 512;

  /**
   * A part that waits.
   *
   * @param item place of the part in its batch
   * @param sequences of its records, null if the producer has no name
   * @param conditions its expected offset or its transaction
   */
  record Waiting(
      ProduceStreamSession.Batch of,
      int item,
      BatchParts.Part part,
      ProducerWrite.@Nullable Part sequences,
      AppendConditions conditions) {
    /** Sequences of its records, null if the producer has no name. */
    @Nullable SequenceRange range() {
      return sequences == null ? null : sequences.range();
    }

    private boolean isAlone() {
      return part.batch().compressed() || conditions.expectedNextOffset() != AppendConditions.ANY;
    }
  }

  /**
   * Parts that are written together.
   *
   * @param parts in order
   * @param batch their records in one
   */
  record Write(List<Waiting> parts, ProducedBatch batch) {
    /** Describes the merged batches, so that the result can be split among them. */
    List<AppliedParts.Batch> batches() {
      return parts.stream()
          .map(one -> new AppliedParts.Batch(one.part().batch().count(), one.range()))
          .toList();
    }

    /** Sequences of the parts; none if the producer has no name. */
    List<ProducerWrite.Part> sequences() {
      List<ProducerWrite.Part> all = new ArrayList<>(parts.size());
      for (Waiting part : parts) {
        ProducerWrite.Part sequences = part.sequences();
        if (sequences != null) {
          all.add(sequences);
        }
      }
      return all;
    }

    /** The conditions of the merged write. */
    AppendConditions conditions(@Nullable StreamNumbering numbering) {
      AppendConditions first = parts.get(0).conditions();
      return numbering == null
          ? first
          : new AppendConditions(numbering.write(sequences()), first.expectedNextOffset())
              .routedIn(first.growthCount());
    }
  }

  /** Unsent parts, in stream order. */
  private final Deque<Waiting> waiting = new ArrayDeque<>();

  /** The conditions of each write in flight. */
  private final List<AppendConditions> inFlight = new ArrayList<>();

  /** Up to this batch, all parts go out alone. */
  private long aloneThrough = -1;

  void add(Waiting part) {
    waiting.add(part);
  }

  boolean mayStart() {
    if (waiting.isEmpty() || inFlight.isEmpty()) {
      return !waiting.isEmpty();
    }
    // The commit orders staged parts, so they wait only to be merged with more of their
    // transaction.
    AppendConditions next = waiting.getFirst().conditions();
    return next.isStaged()
        && !(inFlight.contains(next) && waiting.getLast().conditions().equals(next));
  }

  void ended(Write write) {
    inFlight.remove(write.parts().get(0).conditions());
  }

  /** Removes the next parts from the queue and merges them into one write. */
  Write start(long bytesMax) {
    AppendConditions conditions = waiting.element().conditions();
    inFlight.add(conditions);
    List<Waiting> parts = new ArrayList<>();
    long limit = Math.min(bytesMax, MERGED_BYTES_MAX);
    long bytes = 0;
    boolean alone = false;
    while (!waiting.isEmpty() && !alone) {
      Waiting next = waiting.element();
      int more = next.part().batch().records().length();
      alone = next.isAlone() || next.of().order() <= aloneThrough;
      boolean isFull = bytes + more > limit || parts.size() == MERGED_PARTS_MAX;
      if (!parts.isEmpty() && (alone || isFull || !next.conditions().equals(conditions))) {
        break;
      }
      bytes += more;
      parts.add(waiting.remove());
    }
    return new Write(parts, merged(parts, (int) bytes));
  }

  /**
   * Requeues the parts of a refused merged write. They are retried singly, to find the one at
   * fault.
   */
  void putBack(List<Waiting> parts) {
    for (int i = parts.size() - 1; i >= 0; i--) {
      waiting.addFirst(parts.get(i));
    }
    aloneThrough = parts.get(parts.size() - 1).of().order();
  }

  /** Gives up the parts of this and later batches; they have not been sent anywhere. */
  List<Waiting> dropFrom(long order) {
    List<Waiting> dropped = waiting.stream().filter(part -> part.of().order() >= order).toList();
    waiting.removeAll(dropped);
    return dropped;
  }

  private static ProducedBatch merged(List<Waiting> parts, int bytes) {
    if (parts.size() == 1) {
      return parts.get(0).part().batch();
    }
    byte[] records = new byte[bytes];
    int at = 0;
    int count = 0;
    long highest = Long.MIN_VALUE;
    boolean someWithout = false;
    List<RecordIds> ids = new ArrayList<>(parts.size());
    for (Waiting waiting : parts) {
      ProducedBatch batch = waiting.part().batch();
      ByteSlice from = batch.records();
      System.arraycopy(from.array(), from.offset(), records, at, from.length());
      at += from.length();
      count += batch.count();
      highest = Math.max(highest, batch.highestTimestampMs());
      someWithout |= batch.someWithoutTimestamp();
      ids.add(batch.ids());
    }
    ByteSlice all = ByteSlice.of(records);
    int[] counts = parts.stream().mapToInt(waiting -> waiting.part().batch().count()).toArray();
    RecordIds joined = RecordIds.join(ids, counts);
    return new ProducedBatch(
        all, count, all.crc32c(), highest, someWithout, RecordForm.PLAIN, joined);
  }
}
