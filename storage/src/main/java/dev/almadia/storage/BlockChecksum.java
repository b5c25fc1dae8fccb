// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.HexFormat;

/**
 * Checks a block of a table file. A block ends with its kind of compression, which is 0 here, and
 * the lower half of its content's XXH3 hash. RocksDB does not offer that hash to Java.
 */
final class BlockChecksum {
  static final int TRAILER_BYTES = 1 + Integer.BYTES;

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final int STRIPE_BYTES = 64;
  private static final int STRIPES_PER_ROUND = 16;

  // These constants and the positions in the key are those of XXH3's specification.
  private static final long PRIME_32 = 0x9E3779B1L;
  private static final long PRIME_64 = 0x9E3779B185EBCA87L;
  private static final long[] FIRST_LANES = {
    0xC2B2AE3DL,
    PRIME_64,
    0xC2B2AE3D27D4EB4FL,
    0x165667B19E3779F9L,
    0x85EBCA77C2B2AE63L,
    0x85EBCA77L,
    0x27D4EB2F165667C5L,
    PRIME_32
  };
  private static final byte[] KEY =
      HexFormat.of()
          .parseHex(
              "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f"
                  + "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c"
                  + "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
                  + "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364"
                  + "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e"
                  + "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e");

  private BlockChecksum() {}

  /** A block with a row has more than 16 bytes, so the hash of shorter input is left out. */
  static boolean isRight(byte[] block) {
    int bytes = block.length - TRAILER_BYTES;
    return bytes > 16
        && block[bytes] == 0
        && (int) (word(block, block.length - Long.BYTES) >>> 32)
            == (int) avalanche(sum(block, bytes));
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

  private static long sum(byte[] input, int bytes) {
    long sum = bytes * PRIME_64;
    if (bytes <= 128) {
      for (int i = 0; i <= (bytes - 1) / 32; i++) {
        sum += mix(input, 16 * i, 32 * i) + mix(input, bytes - 16 * (i + 1), 32 * i + 16);
      }
    } else if (bytes <= 240) {
      for (int at = 0; at < 128; at += 16) {
        sum += mix(input, at, at);
      }
      sum = avalanche(sum) + mix(input, bytes - 16, 119);
      for (int at = 128; at + 16 <= bytes; at += 16) {
        sum += mix(input, at, at - 125);
      }
    } else {
      long[] lanes = lanes(input, bytes);
      for (int i = 0; i < lanes.length; i += 2) {
        sum += fold(lanes[i], lanes[i + 1], 11 + 8 * i);
      }
    }
    return sum;
  }

  private static long[] lanes(byte[] input, int bytes) {
    long[] lanes = FIRST_LANES.clone();
    for (int stripe = 0; stripe < (bytes - 1) / STRIPE_BYTES; stripe++) {
      addStripe(lanes, input, stripe * STRIPE_BYTES, 8 * (stripe % STRIPES_PER_ROUND));
      if ((stripe + 1) % STRIPES_PER_ROUND == 0) {
        for (int i = 0; i < lanes.length; i++) {
          lanes[i] = (lanes[i] ^ (lanes[i] >>> 47) ^ word(KEY, 128 + 8 * i)) * PRIME_32;
        }
      }
    }
    addStripe(lanes, input, bytes - STRIPE_BYTES, 121);
    return lanes;
  }

  private static void addStripe(long[] lanes, byte[] input, int at, int keyAt) {
    for (int i = 0; i < lanes.length; i++) {
      long plain = word(input, at + 8 * i);
      long keyed = plain ^ word(KEY, keyAt + 8 * i);
      lanes[i ^ 1] += plain;
      lanes[i] += (keyed & 0xFFFFFFFFL) * (keyed >>> 32);
    }
  }

  private static long mix(byte[] input, int at, int keyAt) {
    return fold(word(input, at), word(input, at + 8), keyAt);
  }

  /** Joins the halves of an unsigned product of 128 bits. */
  private static long fold(long first, long second, int keyAt) {
    long left = first ^ word(KEY, keyAt);
    long right = second ^ word(KEY, keyAt + 8);
    return (left * right)
        ^ (Math.multiplyHigh(left, right) + ((left >> 63) & right) + ((right >> 63) & left));
  }

  private static long avalanche(long hash) {
    long spread = (hash ^ (hash >>> 37)) * 0x165667919E3779F9L;
    return spread ^ (spread >>> 32);
  }

  private static long word(byte[] bytes, int at) {
    return (long) LONGS.get(bytes, at);
  }
}
