// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.Codecs;
import dev.almadia.codec.Unpacker;
import dev.almadia.v1.ErrorReason;

/**
 * Checks a compressed batch when it arrives: inflates it in pieces and scans them like plain
 * records. For any input it inflates at most the declared size plus one piece, and holds only one
 * record plus the codec's state.
 */
final class CompressedChecks {
  private static final int PIECE_BYTES = 64 << 10;

  private CompressedChecks() {}

  /** Checks the declared codec, record count and size, without inflating. */
  static Decision<Ok> checkHeader(CompressedSet set, long batchBytesMax) {
    if (!Codecs.isKnown(set.codec())) {
      return Decision.refuse(
          Errors.invalid(
              "batch.compressed.codec",
              String.valueOf(set.codecNumber()),
              "must be a codec that this server knows"));
    }
    if (set.count() < 1) {
      return Decision.refuse(
          Errors.invalid(
              "batch.compressed.record_count", String.valueOf(set.count()), "must be at least 1"));
    }
    if (set.uncompressedBytes() < 1) {
      return Decision.refuse(
          Errors.invalid(
              "batch.compressed.uncompressed_bytes",
              String.valueOf(set.uncompressedBytes()),
              "must be at least 1"));
    }
    return set.uncompressedBytes() > batchBytesMax
        ? Decision.refuse(BatchChecks.batchTooLarge(set.uncompressedBytes(), batchBytesMax))
        : Decision.ok();
  }

  /**
   * Inflates and scans.
   *
   * @param set one that is not refused for what it declares
   * @return what the scan gave, of a set of exactly the declared size
   */
  static Decision<RecordSetScanner.Scan.Sound> scan(
      CompressedSet set, RecordSetScanner.Rules rules) {
    int declared = Math.toIntExact(set.uncompressedBytes());
    RecordSetScanner scanner = RecordSetScanner.inPieces(declared, rules);
    int inflated;
    try {
      inflated = inflate(set, declared, scanner);
    } catch (CodecException e) {
      return Decision.refuse(RecordSetScanner.malformed(e.problem()));
    }
    // The size first: a set that is cut in the wrong place is not the producer's garbage.
    if (inflated != declared) {
      return Decision.refuse(sizeMismatch(declared, inflated));
    }
    RecordSetScanner.Scan scan = scanner.end();
    return scan instanceof RecordSetScanner.Scan.Unsound unsound
        ? Decision.refuse(unsound.error())
        : Decision.accept((RecordSetScanner.Scan.Sound) scan);
  }

  /**
   * Returns the inflated size. If it exceeds the declared size, returns the bytes inflated so far.
   */
  private static int inflate(CompressedSet set, int declared, RecordSetScanner scanner)
      throws CodecException {
    ByteSlice data = set.data();
    byte[] piece = new byte[(int) Math.min(PIECE_BYTES, declared + 1L)];
    int inflated = 0;
    try (Unpacker unpacker = Codecs.open(set.codec(), data.array(), data.offset(), data.length())) {
      int read = unpacker.read(piece, 0, piece.length);
      while (read >= 0 && inflated + read <= declared) {
        scanner.add(piece, read);
        inflated += read;
        read = unpacker.read(piece, 0, piece.length);
      }
      return read < 0 ? inflated : inflated + read;
    }
  }

  private static BrokerError sizeMismatch(int expected, int actual) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_SIZE_MISMATCH,
        "The batch inflates to "
            + (actual > expected ? "more than " + expected : actual)
            + " bytes, not "
            + expected
            + " as declared",
        "expected",
        expected,
        "actual",
        actual);
  }
}
