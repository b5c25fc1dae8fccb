// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;

/**
 * Finds one flipped bit by a CRC32C. The checksum is linear, so each bit changes it in its own way,
 * whatever the content. Among n bits, other damage looks like one flip with a chance of n in 2^32.
 */
final class BitFlips {
  private static final int POLYNOMIAL = 0x82F63B78;

  private BitFlips() {}

  /**
   * Returns the bit, counted from the lowest one of the first byte; -1 if none explains the damage.
   *
   * @param syndrome the stored checksum xor the computed one
   * @param bytes how many the checksum covers
   */
  static long find(int syndrome, int bytes) {
    int change = POLYNOMIAL;
    for (long bit = (long) Byte.SIZE * bytes - 1; bit >= 0; bit--) {
      if (change == syndrome) {
        return bit;
      }
      change = (change >>> 1) ^ (POLYNOMIAL & -(change & 1));
    }
    return -1;
  }

  /** Flips a bit, and flips it back unless the content is right then. */
  static boolean maybeFlip(ByteBuffer content, long bit, BooleanSupplier isRight) {
    int at = (int) (bit / Byte.SIZE);
    byte found = content.get(at);
    content.put(at, (byte) (found ^ (1 << (int) (bit % Byte.SIZE))));
    if (isRight.getAsBoolean()) {
      return true;
    }
    content.put(at, found);
    return false;
  }

  /** Tries each bit of a few bytes, such as a length or the checksum itself. */
  static boolean maybeFlipAny(ByteBuffer content, int at, int bytes, BooleanSupplier isRight) {
    for (int bit = 0; bit < Byte.SIZE * bytes; bit++) {
      if (maybeFlip(content, (long) Byte.SIZE * at + bit, isRight)) {
        return true;
      }
    }
    return false;
  }
}
