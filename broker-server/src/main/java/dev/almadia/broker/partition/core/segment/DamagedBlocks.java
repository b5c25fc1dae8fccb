// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.partition.core.record.BatchRecords;
import dev.almadia.broker.partition.core.record.CompressedSet;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.v1.ProducerStamp;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the intact batches among bytes whose checksum is wrong or unknown.
 *
 * <p>A batch has a checksum of its records, and its head repeats its end and its highest time. Its
 * other fields, such as the term, have only the block's checksum. They are trusted if they are well
 * formed, and the damage shows in another batch.
 */
final class DamagedBlocks {
  /** A batch, and the bytes that it takes with its head. */
  record Found(int start, int end, SegmentReader.Batch batch) {}

  private DamagedBlocks() {}

  /** The batches of a block that should have this checksum, without those that may be damaged. */
  static List<Found> search(byte[] block, long endOffset, int crc32c) {
    List<Found> found = search(block, endOffset);
    if (found.stream().mapToInt(one -> one.end - one.start).sum() < block.length) {
      return found;
    }
    List<Integer> suspects = suspects(block, crc32c);
    return suspects.isEmpty()
        ? List.of()
        : found.stream()
            .filter(one -> suspects.stream().noneMatch(at -> one.start <= at && at < one.end))
            .toList();
  }

  /** The batches that pass their own checks, and end at this offset at the latest. */
  static List<Found> search(byte[] bytes, long endOffset) {
    List<Found> found = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    for (int start = 0; start < bytes.length; ) {
      Found next = framedAt(in, start, endOffset);
      if (next == null) {
        start++;
      } else if (isSound(next.batch)) {
        found.add(next);
        start = next.end;
      } else {
        start = isLengthRight(next) ? next.end : start + 1;
      }
    }
    return found;
  }

  private static @Nullable Found framedAt(ByteBuffer in, int start, long endOffset) {
    int body = start + SegmentIndex.BATCH_HEAD_BYTES;
    if (body >= in.limit()) {
      return null;
    }
    int length = in.position(start).getInt();
    byte flags = in.get();
    long nextOffset = in.getLong();
    boolean fits =
        length > 0
            && length <= in.limit() - body
            && (flags & ~SegmentIndex.ABORTED) == 0
            && nextOffset > 0
            && nextOffset <= endOffset;
    return fits
        ? new Found(
            start,
            body + length,
            new SegmentReader.Batch(
                new ByteSlice(in.array(), in.arrayOffset() + body, length),
                nextOffset,
                in.getLong(),
                flags != 0))
        : null;
  }

  /**
   * Whether a damaged batch has the right length. If so, the search skips the batch, because its
   * values could look like batches.
   */
  private static boolean isLengthRight(Found damaged) {
    return parse(damaged.batch) != null;
  }

  /** Null unless the fields around the records can be read, and agree with the head. */
  private static StoredBatches.@Nullable Stored parse(SegmentReader.Batch batch) {
    try {
      StoredBatches.Stored stored = StoredBatches.read(batch.bytes());
      return stored.count() > 0 && stored.nextOffset() == batch.nextOffset() ? stored : null;
    } catch (RuntimeException e) {
      return null; // The parser is made for checked bytes, and fails in many ways on others.
    }
  }

  private static boolean isSound(SegmentReader.Batch batch) {
    StoredBatches.Stored stored = parse(batch);
    try {
      return stored != null
          && hasItsChecksum(stored)
          && hasItsRecords(stored, batch)
          && hasItsEnd(stored);
    } catch (RuntimeException e) {
      return false; // The frames of compressed and Kafka batches lie outside of their checksums.
    }
  }

  private static boolean hasItsChecksum(StoredBatches.Stored stored) {
    return switch (stored.form()) {
      case PLAIN -> stored.records().crc32c() == stored.crc32c();
      case COMPRESSED ->
          CompressedSet.readChecked(stored.records()).data().crc32c() == stored.crc32c();
      case KAFKA -> KafkaBatches.split(stored.records()).stream().allMatch(KafkaBatch::hasValidCrc);
    };
  }

  private static boolean hasItsRecords(StoredBatches.Stored stored, SegmentReader.Batch batch) {
    LongSummaryStatistics times = new LongSummaryStatistics();
    BatchRecords.forEach(
        stored,
        (offset, timeMs, key, isTombstone) -> {
          if (offset == stored.offsetOf((int) times.getCount())) {
            times.accept(timeMs);
          }
        });
    return times.getCount() == stored.count() && times.getMax() == batch.highestTimeMs();
  }

  /** Checks the producer and the transaction id, which the records' checksum does not cover. */
  private static boolean hasItsEnd(StoredBatches.Stored stored) {
    ByteSlice producer = stored.producer();
    ByteSlice id = stored.transaction().id();
    boolean isText = IntStream.range(id.offset(), id.end()).allMatch(at -> id.array()[at] > 0);
    byte[] stamp = Arrays.copyOfRange(producer.array(), producer.offset(), producer.end());
    try {
      // A field that damage has zeroed still parses, but then serializes to other bytes.
      return isText && Arrays.equals(ProducerStamp.parseFrom(stamp).toByteArray(), stamp);
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
  }

  /**
   * The positions at which one wrong byte would explain the checksum. A CRC is linear, so the
   * difference of two is the CRC of the error. Run backwards, it shrinks to that byte.
   */
  private static List<Integer> suspects(byte[] block, int crc32c) {
    List<Integer> positions = new ArrayList<>();
    int difference = ByteSlice.of(block).crc32c() ^ crc32c;
    for (int at = block.length - 1; at >= 0; at--) {
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        difference =
            difference < 0
                ? ((difference ^ SegmentSummary.CRC_POLYNOMIAL) << 1) | 1
                : difference << 1;
      }
      if (difference >>> Byte.SIZE == 0) {
        positions.add(at);
      }
    }
    return positions;
  }
}
