// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.mirror;

import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.OffsetDeltas;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.TransactionFields;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.internal.v1.MirrorStamp;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.MirrorStateOrBuilder;
import dev.almadia.internal.v1.StagedStamp;
import dev.almadia.v1.MirrorOrigin;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a mirror, before it has a place in the log.
 *
 * @param batch Kafka batches of one kind and fate; null for an entry that only changes the state
 * @param firstOffset the offset of the first record
 */
public record MirrorEntry(
    MirrorStamp stamp, @Nullable ProducedBatch batch, long firstOffset, OffsetDeltas deltas) {
  /** The most bytes that a record's offset takes in an entry with gaps. */
  static final int DELTA_BYTES_MAX = 5;

  private static final int OVERHEAD_BYTES = 256;

  /** Readers tell transactional batches by an id, and the source does not reveal its own. */
  private static final String TRANSACTION_ID = "mirrored";

  /** No search by time stops at a filler. The times 0 and -1 would stand for its append time. */
  private static final long FILLER_TIME_MS = 1;

  /**
   * An entry without records that takes the log to a new end. A gap ends in a <i>filler</i>: a
   * commit marker of no producer, which every reader passes and none looks up.
   */
  static MirrorEntry until(long fromOffset, long endOffset, MirrorState state) {
    MirrorStamp stamp = MirrorStamp.newBuilder().setFromOffset(fromOffset).setState(state).build();
    if (endOffset == fromOffset) {
      return new MirrorEntry(stamp, null, fromOffset, OffsetDeltas.DENSE);
    }
    KafkaBatch filler = filler(endOffset - 1, state);
    return new MirrorEntry(
        stamp, KafkaBatches.join(List.of(filler), false), endOffset - 1, OffsetDeltas.DENSE);
  }

  private static KafkaBatch filler(long offset, MirrorStateOrBuilder state) {
    // The coordinator's epoch stands for the last record, so an equal filler proves as much.
    int history = Long.hashCode(state.getLastDigest() + state.getLastOffset()) >>> 1;
    KafkaBatch filler = KafkaBatchWriter.marker(-1, -1, true, history, FILLER_TIME_MS);
    filler.place(offset, 0, FILLER_TIME_MS);
    return filler;
  }

  /** Whether a source's batch proves that it never had a record between the state's last and it. */
  static boolean isFillerAfter(MirrorStateOrBuilder state, KafkaBatch batch) throws CodecException {
    return batch.isControl()
        && Objects.equals(
            RecordPrint.first(batch, 0), RecordPrint.first(filler(batch.baseOffset(), state), 0));
  }

  /**
   * The entry that hands a log to its mirror. The records of an adopted one must prove themselves
   * first.
   */
  public static MirrorEntry switchOn(MirrorState before, MirrorOrigin origin) {
    MirrorState.Builder state =
        MirrorState.newBuilder()
            .setRevision(origin.getRevision())
            .setOn(true)
            .setCopiedOffset(before.getCopiedOffset());
    if (before.hasLastOffset()) {
      state
          .setLastOffset(before.getLastOffset())
          .setLastDigest(before.getLastDigest())
          .setCaughtUpMs(before.getCaughtUpMs())
          .setDiverged(origin.getAdoptedMs() > 0);
    }
    return until(before.getCopiedOffset(), before.getCopiedOffset(), state.build());
  }

  /**
   * The entry that hands a log to clients. They get no offset that the source is known to have
   * used.
   */
  public static MirrorEntry switchOff(MirrorState before, MirrorOrigin origin) {
    long writeOffset =
        Math.max(before.getCopiedOffset(), before.getSourceEndOffset()) + origin.getSkipOffsets();
    return until(
        before.getCopiedOffset(),
        writeOffset,
        before.toBuilder()
            .setRevision(origin.getRevision())
            .setOn(false)
            .setWriteOffset(writeOffset)
            .build());
  }

  public int recordBytes() {
    return batch == null ? 0 : batch.records().length();
  }

  public int count() {
    return batch == null ? 0 : batch.count();
  }

  public int costBytes() {
    return OVERHEAD_BYTES + recordBytes() + (deltas.hasGaps() ? DELTA_BYTES_MAX * count() : 0);
  }

  /** The stored fields of an entry that has a batch. */
  public TransactionFields fields(long keptFrom) {
    ByteSlice records = Objects.requireNonNull(batch).records();
    KafkaBatch first = new KafkaBatch(records.array(), records.offset(), KafkaBatch.HEADER_BYTES);
    return TransactionFields.ofKafka(
        first.isTransactional() && !first.isControl() ? TRANSACTION_ID : "",
        StagedStamp.newBuilder().setMirrored(stamp).build(),
        keptFrom);
  }
}
