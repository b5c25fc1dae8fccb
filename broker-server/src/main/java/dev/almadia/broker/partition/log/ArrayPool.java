// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Keeps arrays for reuse. A new array costs as much as a copy into it, because it is zeroed and
 * lies in no cache. Any thread.
 *
 * <p>An array has one owner, who gives it back at most once. An array that nobody gives back is
 * plain garbage, so a path that ends in an error may just drop it.
 */
final class ArrayPool {
  static final int ARRAY_BYTES_MIN = 4 << 10;
  static final int ARRAY_BYTES_MAX = 16 << 20;

  /** A reader that has outlived its array then fails at once, not only under load. */
  private static final int WIPED_BYTES = 64;

  private final long freeBytesMax;

  // All that follows is guarded by this.
  /** By length. The last array of each is the most likely to be in a cache. */
  private final NavigableMap<Integer, ArrayDeque<byte[]>> free = new TreeMap<>();

  private long freeBytes;
  private long allocatedBytes;

  ArrayPool(long freeBytesMax) {
    this.freeBytesMax = freeBytesMax;
  }

  /** Rounds up by at most a quarter. */
  static int lengthFor(int bytes) {
    int step = Integer.highestOneBit(Math.max(ARRAY_BYTES_MIN, bytes)) / 4;
    return bytes > ARRAY_BYTES_MAX
        ? bytes
        : Math.max(ARRAY_BYTES_MIN, (bytes + step - 1) / step * step);
  }

  /** An array of at least this length, with any content. */
  byte[] take(int bytes) {
    int length = lengthFor(bytes);
    synchronized (this) {
      if (free.containsKey(length)) {
        return remove(length);
      }
      allocatedBytes += length;
    }
    return new byte[length];
  }

  /** Takes an array that nobody reads or writes any more. */
  synchronized void giveBack(byte[] array) {
    int length = array.length;
    if (length != lengthFor(length) || length > Math.min(ARRAY_BYTES_MAX, freeBytesMax)) {
      return;
    }
    Arrays.fill(array, 0, WIPED_BYTES, (byte) -1);
    while (freeBytes + length > freeBytesMax) {
      // The sizes in use have changed, so drop the size that is farthest from this one.
      var _ =
          remove(
              (long) length * length > (long) free.firstKey() * free.lastKey()
                  ? free.firstKey()
                  : free.lastKey());
    }
    free.computeIfAbsent(length, absent -> new ArrayDeque<>()).addLast(array);
    freeBytes += length;
  }

  private byte[] remove(int length) {
    ArrayDeque<byte[]> arrays = Objects.requireNonNull(free.get(length));
    if (arrays.size() == 1) {
      free.remove(length);
    }
    freeBytes -= length;
    return arrays.removeLast();
  }

  /** The bytes of all arrays that had to be made. They grow with the load if a path leaks. */
  synchronized long allocatedBytes() {
    return allocatedBytes;
  }

  synchronized long freeBytes() {
    return freeBytes;
  }
}
