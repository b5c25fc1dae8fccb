// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/** RocksDB's numbers of variable length. Bad input gives an {@link IllegalArgumentException}. */
final class Varints {
  private Varints() {}

  static long get(ByteBuffer from) {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE && from.hasRemaining(); shift += 7) {
      byte next = from.get();
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw new IllegalArgumentException("a number has no end");
  }

  /** Reads a length, and as many bytes. */
  static byte[] getBytes(ByteBuffer from) {
    return take(from, get(from));
  }

  static byte[] take(ByteBuffer from, long count) {
    if (count < 0 || count > from.remaining()) {
      throw new IllegalArgumentException("a length of " + count);
    }
    byte[] bytes = new byte[(int) count];
    from.get(bytes);
    return bytes;
  }

  static void put(ByteArrayOutputStream into, long... values) {
    for (long value : values) {
      long rest = value;
      for (; rest >= 0x80; rest >>>= 7) {
        into.write((int) (rest | 0x80));
      }
      into.write((int) rest);
    }
  }

  static void putBytes(ByteArrayOutputStream into, byte[] bytes) {
    put(into, bytes.length);
    into.writeBytes(bytes);
  }
}
