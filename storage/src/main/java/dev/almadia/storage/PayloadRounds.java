// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;
import java.util.Objects;
import org.rocksdb.RocksDBException;

/** Finds the entries in a file of the journal whose rounds are all flushed. Any thread. */
final class PayloadRounds {
  /** Sees an entry's key and row, and the position of its payload in the file. */
  interface Visitor {
    void visit(ByteBuffer key, ByteBuffer row, int position);
  }

  private PayloadRounds() {}

  /**
   * Visits the entries of all rounds whose structure is proven. Their payloads may be damaged, or
   * have {@link PayloadHoles}.
   *
   * @param content the whole file, in an array of its own
   */
  static void forEachEntry(RocksFiles files, ByteBuffer content, Visitor visitor)
      throws RocksDBException {
    long incarnation = Objects.requireNonNull(files.flushedRound()).incarnation();
    for (int at = 0; at < content.limit(); ) {
      int bytes = roundBytesAt(content, at, incarnation);
      if (bytes > 0) {
        RoundRecord.forEach(
            content.slice(at, bytes),
            (family, key, value, isRange) -> {
              if (RocksFiles.isLog(family) && !isRange && value.hasRemaining()) {
                visitor.visit(key, value, value.arrayOffset() + HeaderCodec.HEADER_BYTES);
              }
            });
      }
      at += Math.max(bytes, RoundRecord.ALIGNMENT);
    }
  }

  private static int roundBytesAt(ByteBuffer content, int at, long incarnation) {
    int bytes = RoundRecord.bytesAt(content, at, incarnation);
    if (bytes > 0 || !DamagedRounds.beginsAt(content, at, incarnation)) {
      return bytes;
    }
    ByteBuffer round = content.slice(at, content.limit() - at);
    return DamagedRounds.lacksOnlyPayloads(round, incarnation) ? DamagedRounds.bytesOf(round) : 0;
  }
}
