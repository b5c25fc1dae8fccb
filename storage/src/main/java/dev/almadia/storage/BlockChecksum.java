// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.ByteBuffer;

/**
 * Checks a block of a table file. A block ends with its kind of compression, which is 0 here, and
 * the lower half of its content's XXH3 hash.
 */
final class BlockChecksum {
  static final int TRAILER_BYTES = 1 + Integer.BYTES;

  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  private BlockChecksum() {}

  static boolean isRight(byte[] block) {
    int bytes = block.length - TRAILER_BYTES;
    return bytes > 0
        && block[bytes] == 0
        && Integer.reverseBytes(ByteBuffer.wrap(block).getInt(bytes + 1))
            == (int) XXH3.hashBytesToLong(block, 0, bytes);
  }

  /**
   * Flips the one bit that makes the block right, if there is one. The time grows with the square
   * of the size.
   */
  static boolean maybeCorrect(byte[] block) {
    for (int at = 0; at < block.length; at++) {
      byte found = block[at];
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        block[at] = (byte) (found ^ (1 << bit));
        if (isRight(block)) {
          return true;
        }
      }
      block[at] = found;
    }
    return false;
  }
}
