// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.NewerVersionException;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;

/** Finds out what a round with a wrong checksum still proves. A buffer begins with the round. */
final class DamagedRounds {
  private DamagedRounds() {}

  /** Whether a round of this directory begins there, allowing for one flipped bit. */
  static boolean beginsAt(ByteBuffer content, int at, long incarnation) {
    return content.limit() - at >= RoundRecord.HEADER_BYTES
        && Long.bitCount(content.getLong(at) ^ RoundStamp.MAGIC)
                + Long.bitCount(content.getLong(at + Long.BYTES) ^ incarnation)
            <= 1;
  }

  /** The number that the round gives itself. */
  static long numberOf(ByteBuffer round) {
    return round.getLong(2 * Long.BYTES);
  }

  /** The size that the round gives itself; 0 if it cannot be right. */
  static int bytesOf(ByteBuffer round) {
    int bodyBytes = round.getInt(RoundRecord.SIZE_AT);
    return bodyBytes < 0 || bodyBytes > round.limit() - RoundRecord.HEADER_BYTES
        ? 0
        : RoundRecord.HEADER_BYTES + bodyBytes;
  }

  /**
   * Corrects one flipped bit in the buffer. In a large round other damage can imitate one, so the
   * rows' own checksums must agree.
   */
  static boolean maybeCorrect(ByteBuffer round, long incarnation) {
    BooleanSupplier isRight =
        () -> RoundRecord.bytesAt(round, 0, incarnation) > 0 && hasIntactRows(round);
    int bytes = bytesOf(round);
    if (bytes > 0) {
      int syndrome =
          round.getInt(RoundRecord.CHECKSUM_AT)
              ^ RoundRecord.checksum(round, 0, bytes - RoundRecord.HEADER_BYTES);
      long bit = BitFlips.find(syndrome, bytes - Integer.BYTES);
      // The checksum does not cover its own field.
      int skipped = bit < Byte.SIZE * RoundRecord.CHECKSUM_AT ? 0 : Integer.SIZE;
      if (bit >= 0 && BitFlips.maybeFlip(round, bit + skipped, isRight)) {
        return true;
      }
    }
    return BitFlips.maybeFlipAny(round, RoundRecord.SIZE_AT, 2 * Integer.BYTES, isRight);
  }

  private static boolean hasIntactRows(ByteBuffer round) {
    return maybeVisit(
        round,
        (family, key, value, isRange) -> {
          if (isRange || !value.hasRemaining()) {
            return;
          }
          if (family == RocksFiles.META) {
            var _ = GroupMeta.decode(RoundRecord.bytes(value), key.getLong(1));
          } else if (family == RocksFiles.STATE) {
            var _ = CheckpointCodec.decode(key.getLong(0), RoundRecord.bytes(value));
          } else if (family == RocksFiles.HEADERS) {
            var _ =
                HeaderCodec.getRow(
                    RoundRecord.bytes(value), key.getLong(0), key.getLong(Long.BYTES));
          } else if (RocksFiles.isLog(family) && syndromeOfEntry(key, value) != 0) {
            throw new IllegalArgumentException("entry checksum is wrong");
          }
        });
  }

  /**
   * Whether all the damage is in the payloads of new entries.
   *
   * <p>An entry's checksum ends with its payload, so its syndrome is the error that the payload
   * leaves in any CRC32C. The same error in the next four bytes cancels it. The round's checksum
   * then proves all other bytes as firmly as those of an intact round.
   */
  static boolean lacksOnlyPayloads(ByteBuffer round, long incarnation) {
    ByteBuffer found = ByteBuffer.wrap(RoundRecord.bytes(round.slice(0, bytesOf(round))));
    ByteBuffer cancelled = ByteBuffer.wrap(found.array().clone());
    return maybeVisit(
            found,
            (family, key, value, isRange) -> {
              byte kind = found.get(key.arrayOffset() - RoundRecord.OPERATION_BYTES);
              if (kind == RoundRecord.PUT && RocksFiles.isLog(family)) {
                int end = value.arrayOffset() + value.limit();
                cancelled.putInt(
                    end, found.getInt(end) ^ Integer.reverseBytes(syndromeOfEntry(key, value)));
              }
            })
        && RoundRecord.bytesAt(cancelled, 0, incarnation) > 0;
  }

  private static int syndromeOfEntry(ByteBuffer key, ByteBuffer row) {
    EntryHeader header = HeaderCodec.get(row, key.getLong(Long.BYTES));
    return header.crc32c()
        ^ Entry.checksum(
            key.getLong(0),
            new EntryId(header.term(), header.index()),
            header.kind(),
            header.nextOffset(),
            header.maxTimestampMs(),
            RoundRecord.bytes(row));
  }

  private static boolean maybeVisit(
      ByteBuffer round, RoundRecord.Visitor<RuntimeException> visitor) {
    try {
      RoundRecord.forEach(round, visitor);
      return true;
    } catch (IllegalArgumentException | IndexOutOfBoundsException | NewerVersionException e) {
      return false;
    }
  }
}
