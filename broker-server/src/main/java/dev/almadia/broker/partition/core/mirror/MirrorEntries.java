// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.mirror;

import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.OffsetDeltas;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchFilter;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.internal.v1.MirrorStamp;
import dev.almadia.internal.v1.MirrorState;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Turns one fetch into entries. It reads every record, because a batch that consumers cannot parse
 * would block them for ever. One use, on one thread.
 *
 * <p>A batch keeps its bytes, unless it starts before the wanted offset, compaction has thinned its
 * end, or its Zstandard window is too wide. Neighbours of one kind and fate share an entry.
 */
final class MirrorEntries {
  /** Counts inflated bytes, because gRPC's readers convert a whole entry at once. */
  private static final int JOINED_BYTES_MAX = 512 << 10;

  /** A small answer can inflate to gigabytes. The next fetch gets what is beyond this. */
  private static final int INFLATED_BYTES_MAX = 32 << 20;

  private final MirrorState.Builder state;
  private final boolean mayHaveMissedTombstones;
  private final List<MirrorEntry> entries = new ArrayList<>();
  private final List<Part> run = new ArrayList<>();
  private long runBytes;
  private long takenBytes;

  /** The first offset that is neither taken nor known to be a gap. */
  private long nextOffset;

  /** The offsets before the run that a promotion of the source has left unused. */
  private long skippedOffsets;

  private boolean hasRiskyGap;
  private @Nullable String problem;

  /** A checked batch. */
  private static final class Part {
    final KafkaBatch batch;
    final boolean isAborted;
    final KafkaRecords last;
    final int[] deltas;
    long inflatedBytes;
    boolean someWithoutTimestamp;

    Part(KafkaBatch batch, boolean isAborted) throws CodecException {
      this.batch = batch;
      this.isAborted = isAborted;
      last = KafkaRecords.of(batch);
      IntStream.Builder found = IntStream.builder();
      while (last.next()) {
        checkSize(last.recordBytes());
        found.add((int) (last.offset() - batch.baseOffset()));
        inflatedBytes += last.recordBytes();
        someWithoutTimestamp |= last.givenTimeMs(0) == 0;
      }
      deltas = found.build().toArray();
      if (deltas.length != batch.count()) {
        throw new CodecException("it has another number of records than it declares");
      }
      boolean hasGaps = last.offset() - firstOffset() >= deltas.length;
      checkSize(
          batch.sizeBytes() + (hasGaps ? (long) MirrorEntry.DELTA_BYTES_MAX * deltas.length : 0));
    }

    long firstOffset() {
      return batch.baseOffset() + deltas[0];
    }

    boolean mayFollow(Part first) {
      return batch.isControl() == first.batch.isControl()
          && batch.isTransactional() == first.batch.isTransactional()
          && isAborted == first.isAborted
          && (batch.isControl()
              || !batch.isTransactional()
              || batch.producerId() == first.batch.producerId())
          && batch.nextOffset() - first.firstOffset() < Integer.MAX_VALUE;
    }
  }

  /**
   * Makes the entries that continue a state, and moves that state on.
   *
   * @param mayHaveMissedTombstones whether a gap may have held a tombstone for a copied record
   */
  MirrorEntries(
      Fetched.Records fetched, MirrorState.Builder state, boolean mayHaveMissedTombstones) {
    this.state = state;
    this.mayHaveMissedTombstones = mayHaveMissedTombstones;
    nextOffset = Math.max(state.getCopiedOffset(), state.getStartOffset());
    SourceBatches batches = new SourceBatches(fetched);
    try {
      for (KafkaBatch batch = batches.next(); batch != null; batch = batches.next()) {
        add(batch, batches.isAborted(batch));
        if (takenBytes >= INFLATED_BYTES_MAX) {
          break;
        }
      }
      nextOffset = Math.max(nextOffset, batches.nextOffset());
    } catch (CodecException e) {
      problem = e.problem();
    }
    endRun();
    long fromOffset = state.getCopiedOffset();
    if (nextOffset > fromOffset) {
      advance(nextOffset, 0);
      entries.add(MirrorEntry.until(fromOffset, nextOffset, state.build()));
    }
  }

  /** Whether one of these entries has a gap that may have held a tombstone. */
  boolean hasRiskyGap() {
    return hasRiskyGap;
  }

  List<MirrorEntry> entries() {
    return entries;
  }

  /** Why the batch after the entries cannot be copied; null if all could. */
  @Nullable String problem() {
    return problem;
  }

  private static void checkSize(long bytes) throws CodecException {
    if (bytes > TopicConfigs.MAX_BATCH_BYTES_MAX) {
      throw new CodecException(
          "it is larger than " + (TopicConfigs.MAX_BATCH_BYTES_MAX >> 20) + " MiB");
    }
  }

  private void add(KafkaBatch whole, boolean isAborted) throws CodecException {
    KafkaBatch batch =
        whole.baseOffset() >= nextOffset
            ? whole
            : KafkaBatchFilter.keep(whole, offset -> offset >= nextOffset);
    if (batch == null) {
      return;
    }
    Part part = new Part(batch, isAborted);
    // With its former end, a consumer would move past the log's end.
    batch.endAt(part.last.offset());
    long bytes = Math.max(batch.sizeBytes(), part.inflatedBytes);
    if (!run.isEmpty() && (!part.mayFollow(run.get(0)) || runBytes + bytes > JOINED_BYTES_MAX)) {
      endRun();
    }
    if (run.isEmpty() && MirrorEntry.isFillerAfter(state, batch)) {
      skippedOffsets = batch.baseOffset() - state.getCopiedOffset();
    }
    run.add(part);
    runBytes += bytes;
    takenBytes += bytes;
    nextOffset = batch.nextOffset();
  }

  private void endRun() {
    if (run.isEmpty()) {
      return;
    }
    Part last = run.get(run.size() - 1);
    long firstOffset = run.get(0).firstOffset();
    ProducedBatch joined =
        KafkaBatches.join(
            run.stream().map(part -> part.batch).toList(),
            run.stream().anyMatch(part -> part.someWithoutTimestamp));
    int[] deltas = new int[joined.count()];
    int number = 0;
    for (Part part : run) {
      for (int delta : part.deltas) {
        deltas[number++] = (int) (part.batch.baseOffset() + delta - firstOffset);
      }
    }
    var stamp =
        MirrorStamp.newBuilder().setFromOffset(state.getCopiedOffset()).setAborted(last.isAborted);
    advance(last.batch.nextOffset(), joined.count());
    state.setLastOffset(last.last.offset()).setLastDigest(digestOf(last.last));
    entries.add(
        new MirrorEntry(
            stamp.setState(state).build(),
            joined,
            firstOffset,
            OffsetDeltas.DENSE.pick(deltas.length, i -> deltas[i])));
    run.clear();
    runBytes = 0;
  }

  private void advance(long endOffset, int records) {
    if (mayHaveMissedTombstones && endOffset - state.getCopiedOffset() > records + skippedOffsets) {
      state.setMayLackTombstones(true);
      hasRiskyGap = true;
    }
    skippedOffsets = 0;
    state.setCopiedOffset(endOffset);
  }

  private static long digestOf(KafkaRecords checked) {
    try {
      return RecordPrint.of(checked).digest();
    } catch (CodecException e) {
      throw new IllegalStateException("a checked record cannot be read", e);
    }
  }
}
