// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.raft.core.Invariant;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;

/**
 * The newest record of each key, as a hash table of 32 bytes per key. One thread.
 *
 * <p>A <i>place</i> is a record's offset times two, plus one if it is a tombstone.
 */
public final class KeyTable {
  /** The place of a key that is not there. */
  public static final long ABSENT = -1;

  /** A row has the two halves of the digest, and the place. */
  private static final int ROW_LONGS = 3;

  /** For sorting, a row's number replaces this many low bits of its digest. */
  private static final int NUMBER_BITS = 24;

  /** The most keys that can be sorted. */
  static final int KEYS_MAX = (1 << NUMBER_BITS) - 1;

  private static final int FIRST_ROWS = 16;

  private final MessageDigest sha256 = KeyDigest.newSha256();
  private long[] rows = new long[FIRST_ROWS * ROW_LONGS];

  /** Each slot has a row's number plus one, or 0. At most half of them are used. */
  private int[] slots = new int[2 * FIRST_ROWS];

  private int size;

  public static long offsetOf(long place) {
    return place >> 1;
  }

  public static boolean isTombstone(long place) {
    return (place & 1) != 0;
  }

  /** Notes a record, unless its key has a newer one. */
  public void put(ByteBuffer key, long offset, boolean isTombstone) {
    KeyDigest digest = KeyDigest.of(key, sha256);
    if (size == slots.length / 2) {
      grow();
    }
    int slot = slotOf(digest.high(), digest.low());
    if (slots[slot] == 0) {
      slots[slot] = ++size;
    }
    int at = (slots[slot] - 1) * ROW_LONGS;
    rows[at] = digest.high();
    rows[at + 1] = digest.low();
    rows[at + 2] = Math.max(rows[at + 2], offset << 1 | (isTombstone ? 1 : 0));
  }

  public long placeOf(KeyDigest digest) {
    int used = slots[slotOf(digest.high(), digest.low())];
    return used == 0 ? ABSENT : place(used - 1);
  }

  private int slotOf(long high, long low) {
    int slot = (int) low & (slots.length - 1);
    while (slots[slot] != 0 && (high(slots[slot] - 1) != high || low(slots[slot] - 1) != low)) {
      slot = (slot + 1) & (slots.length - 1);
    }
    return slot;
  }

  private void grow() {
    rows = Arrays.copyOf(rows, 2 * rows.length);
    slots = new int[2 * slots.length];
    for (int row = 0; row < size; row++) {
      slots[slotOf(high(row), low(row))] = row + 1;
    }
  }

  public int size() {
    return size;
  }

  public int memoryBytes() {
    return rows.length * Long.BYTES + slots.length * Integer.BYTES;
  }

  long high(int row) {
    return rows[row * ROW_LONGS];
  }

  long low(int row) {
    return rows[row * ROW_LONGS + 1];
  }

  long place(int row) {
    return rows[row * ROW_LONGS + 2];
  }

  /** The numbers of the rows, by digest. */
  int[] sorted() {
    long mask = (1L << NUMBER_BITS) - 1;
    Invariant.check(size <= KEYS_MAX, "{} keys in a segment", size);
    long[] prefixes = new long[size];
    Arrays.setAll(prefixes, row -> (high(row) & ~mask) | row);
    Arrays.sort(prefixes);
    int[] order = new int[size];
    // Only rows with the same prefix are still out of order, so insertion finishes it.
    for (int i = 0; i < size; i++) {
      int row = (int) (prefixes[i] & mask);
      int at = i;
      for (;
          at > 0
              && (prefixes[at - 1] & ~mask) == (prefixes[i] & ~mask)
              && isBefore(row, order[at - 1]);
          at--) {
        order[at] = order[at - 1];
      }
      order[at] = row;
    }
    return order;
  }

  private boolean isBefore(int row, int other) {
    return KeyDigest.compare(high(row), low(row), high(other), low(other)) < 0;
  }
}
