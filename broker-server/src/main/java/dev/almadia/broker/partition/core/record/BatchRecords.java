// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.core.WireReader;
import dev.almadia.broker.transport.core.WireWriter;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchFilter;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.v1.Codec;
import dev.almadia.v1.ErrorReason;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Looks at the keys and times of a stored batch of any form, and removes records from it. */
public final class BatchRecords {
  /** Gets the records of a batch in order. */
  public interface Visitor {
    /**
     * Takes one record.
     *
     * @param timeMs its time for look-ups
     * @param key valid only during the call; null if it has none
     */
    void visit(long offset, long timeMs, @Nullable ByteBuffer key, boolean isTombstone);
  }

  private BatchRecords() {}

  public static void forEach(StoredBatches.Stored batch, Visitor visitor) {
    try {
      if (batch.form() == RecordForm.KAFKA) {
        visitKafka(batch, visitor);
      } else {
        visitSet(batch, inflated(batch), visitor);
      }
    } catch (CodecException e) {
      throw unreadable(batch, e);
    }
  }

  /**
   * The highest time of a Kafka producer's records, if the headers prove it. That spares inflating
   * them. A header has the highest timestamp, but does not show whether some record lacks one, and
   * so has the append time. In that case the log's highest time has reached the append time too.
   *
   * @param logTimeMs the highest time of the log, up to and with this batch
   */
  public static OptionalLong highestTimeMs(StoredBatches.Stored batch, long logTimeMs) {
    if (batch.form() != RecordForm.KAFKA
        || batch.mirrored() != null
        || KafkaBatches.isMarker(batch)) {
      return OptionalLong.empty();
    }
    long givenMs = 0;
    for (KafkaBatch part : KafkaBatches.split(batch.records())) {
      givenMs = Math.max(givenMs, part.maxTimestampMs());
    }
    long appendTimeMs = batch.appendTimeMs();
    boolean isProven =
        RecordTimes.of(givenMs, appendTimeMs) == givenMs
            && (givenMs >= appendTimeMs || logTimeMs < appendTimeMs);
    return isProven ? OptionalLong.of(givenMs) : OptionalLong.empty();
  }

  /**
   * The highest time of a batch that is a whole entry, if that entry has raised the log's highest
   * time. It is then the batch's own, unless a timestamp far ahead was cut off.
   */
  public static OptionalLong highestTimeMs(
      StoredBatches.Stored batch, EntryHeader before, EntryHeader own) {
    long timeMs = own.maxTimestampMs();
    boolean isProven =
        before.index() + 1 == own.index()
            && before.nextOffset() == batch.firstOffset()
            && own.nextOffset() == batch.nextOffset()
            && batch.form() != RecordForm.KAFKA
            && batch.mirrored() == null
            && batch.transaction().id().length() == 0
            && timeMs > before.maxTimestampMs()
            && timeMs < batch.appendTimeMs() + RecordTimes.AHEAD_MS_MAX;
    return isProven ? OptionalLong.of(timeMs) : OptionalLong.empty();
  }

  private static void visitKafka(StoredBatches.Stored stored, Visitor visitor)
      throws CodecException {
    for (KafkaBatch batch : KafkaBatches.split(stored.records())) {
      for (KafkaRecords records = KafkaRecords.of(batch); records.next(); ) {
        long timeMs =
            RecordTimes.of(records.givenTimeMs(stored.appendTimeMs()), stored.appendTimeMs());
        visitor.visit(records.offset(), timeMs, records.key(), !records.hasValue());
      }
    }
  }

  /** As every parser does, it takes the last of two keys. */
  // hot path
  private static void visitSet(StoredBatches.Stored batch, ByteSlice set, Visitor visitor) {
    WireReader cursor = WireReader.ofChecked(set.array(), set.offset());
    for (int number = 0; cursor.at() < set.end(); number++) {
      int end = RecordRanges.enterRecord(cursor, set.end());
      ByteBuffer key = null;
      boolean hasValue = false;
      long timeMs = 0;
      while (cursor.at() < end) {
        int tag = cursor.tag(end);
        if (tag == RecordSetScanner.KEY_TAG) {
          int length = cursor.length(end);
          key = ByteBuffer.wrap(set.array(), cursor.at(), length);
          cursor.moveTo(cursor.at() + length);
        } else if (tag == RecordSetScanner.TIMESTAMP_TAG) {
          timeMs = cursor.varint(end);
        } else {
          hasValue |= tag == RecordSetScanner.VALUE_TAG;
          cursor.skip(tag, end);
        }
        RecordRanges.checkSound(cursor);
      }
      visitor.visit(
          batch.offsetOf(number), RecordTimes.of(timeMs, batch.appendTimeMs()), key, !hasValue);
    }
  }

  /**
   * Rebuilds a batch in its own form and codec.
   *
   * @param numbers the records to keep, ascending; at least one
   */
  public static StoredBatches.Stored keep(StoredBatches.Stored batch, int[] numbers) {
    try {
      ByteSlice content;
      int crc32c = 0;
      if (batch.form() == RecordForm.KAFKA) {
        content = keepKafka(batch, numbers);
      } else if (batch.compressed()) {
        Codec codec = CompressedSet.readChecked(batch.records()).codec();
        content =
            CompressedSet.compress(
                codec, RecordRanges.pick(inflated(batch), numbers), numbers.length);
        crc32c = CompressedSet.readChecked(content).data().crc32c();
      } else {
        content = RecordRanges.pick(inflated(batch), numbers);
        crc32c = content.crc32c();
      }
      return batch.part(batch.form(), content, crc32c, numbers.length, number -> numbers[number]);
    } catch (CodecException e) {
      throw unreadable(batch, e);
    }
  }

  private static ByteSlice keepKafka(StoredBatches.Stored stored, int[] numbers)
      throws CodecException {
    WireWriter out = new WireWriter(stored.records().length());
    for (KafkaBatch batch : KafkaBatches.split(stored.records())) {
      KafkaBatch kept =
          KafkaBatchFilter.keep(
              batch, offset -> Arrays.binarySearch(numbers, stored.recordsBefore(offset)) >= 0);
      if (kept != null) {
        out.raw(kept.array(), kept.arrayOffset(), kept.sizeBytes());
      }
    }
    return out.slice();
  }

  private static ByteSlice inflated(StoredBatches.Stored batch) throws CodecException {
    return batch.compressed()
        ? CompressedSet.readChecked(batch.records()).inflate()
        : batch.records();
  }

  private static BrokerException unreadable(StoredBatches.Stored batch, CodecException cause) {
    return new BrokerException(
        BrokerError.of(
            ErrorReason.ERROR_REASON_DATA_CORRUPTION,
            "The batch at offset "
                + batch.firstOffset()
                + " cannot be inflated: "
                + cause.problem(),
            "from_offset",
            batch.firstOffset()));
  }
}
