// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.recordid;

/**
 * A ring of record ids in log order, each with offset and time, and an open-addressed hash table
 * over it. Takes about 40 bytes per id and nothing when empty. One thread.
 *
 * <p>Only producers with sequences can add an id twice. The table then points to the newer one, and
 * the older one is ignored until it is dropped.
 */
// hot path
final class IdRing {
  /** No such id. */
  static final int NONE = -1;

  private static final int CELLS_MIN = 16;
  private static final long CELL_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES;

  /**
   * The ring shrinks when only 1/SHRINK_FACTOR is used, so that a burst does not hold memory
   * forever.
   */
  private static final int SHRINK_FACTOR = 8;

  private long[] highs = new long[0];
  private long[] lows = new long[0];
  private long[] offsets = new long[0];
  private long[] times = new long[0];

  /** Cells of the ring plus 1; 0 for nothing. Twice as many slots as the ring has cells. */
  private int[] table = new int[0];

  private int oldest;
  private int size;

  int size() {
    return size;
  }

  /** The heap that the ring takes once it has room for so many ids. */
  long bytesFor(int ids) {
    return CELL_BYTES * (ids <= highs.length ? highs.length : cellsFor(ids));
  }

  /** The heap of the smallest ring with room for so many ids. */
  static long bytesOf(int ids) {
    return CELL_BYTES * cellsFor(ids);
  }

  /** The most ids whose ring fits into so many bytes, but at least those of the smallest ring. */
  static int idsWithin(long bytes) {
    return Integer.highestOneBit(Math.clamp(bytes / CELL_BYTES, CELLS_MIN, Integer.MAX_VALUE));
  }

  private static int cellsFor(int ids) {
    return Math.max(CELLS_MIN, Integer.highestOneBit(2 * ids - 1));
  }

  boolean canShrink() {
    return cellsFor(size) < highs.length;
  }

  void shrink() {
    if (canShrink()) {
      resize(cellsFor(size));
    }
  }

  int cell(int fromOldest) {
    return (oldest + fromOldest) & (highs.length - 1);
  }

  long high(int cell) {
    return highs[cell];
  }

  long low(int cell) {
    return lows[cell];
  }

  long offset(int cell) {
    return offsets[cell];
  }

  long timeMs(int cell) {
    return times[cell];
  }

  /** The ring position of this id's newest occurrence; {@link #NONE} if it is absent. */
  int find(long high, long low) {
    if (size == 0) {
      return NONE;
    }
    return table[slotOf(high, low)] - 1;
  }

  /** Lowers all later times to this one, after the log's time was corrected backwards. */
  void clampTimesTo(long timeMs) {
    for (int i = size - 1; i >= 0 && times[cell(i)] > timeMs; i--) {
      times[cell(i)] = timeMs;
    }
  }

  /** Moves all times forward, together with the log's time. */
  void shiftTimes(long millis) {
    for (int i = 0; i < size; i++) {
      times[cell(i)] += millis;
    }
  }

  /** Appends an id. Its time must not be earlier than the others. */
  void add(long high, long low, long offset, long timeMs) {
    if (size == highs.length) {
      resize(Math.max(CELLS_MIN, 2 * size));
    }
    int cell = cell(size);
    highs[cell] = high;
    lows[cell] = low;
    offsets[cell] = offset;
    times[cell] = timeMs;
    size++;
    table[slotOf(high, low)] = cell + 1;
  }

  void dropOldest(int count) {
    if (count == 0) {
      return;
    }
    if (count == size) {
      clear();
      return;
    }
    for (int i = 0; i < count; i++) {
      int slot = slotOf(highs[oldest], lows[oldest]);
      if (table[slot] == oldest + 1) {
        vacate(slot);
      }
      oldest = cell(1);
      size--;
    }
    if (highs.length > CELLS_MIN && size < highs.length / SHRINK_FACTOR) {
      resize(highs.length / 2);
    }
  }

  /**
   * Drops the newest ids, which uncovers older equal ones. Takes time linear in the ring's size.
   */
  void dropNewest(int count) {
    size -= count;
    if (size == 0) {
      clear();
    } else if (count > 0) {
      resize(highs.length);
    }
  }

  void clear() {
    highs = new long[0];
    lows = new long[0];
    offsets = new long[0];
    times = new long[0];
    table = new int[0];
    oldest = 0;
    size = 0;
  }

  /** The number of ids at or before this time; they are the oldest. */
  int countUpTo(long timeMs) {
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (times[cell(middle)] <= timeMs) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** The slot that names an id, or the free one where it would be. */
  private int slotOf(long high, long low) {
    int mask = table.length - 1;
    int slot = (int) low & mask;
    while (table[slot] != 0) {
      int cell = table[slot] - 1;
      if (lows[cell] == low && highs[cell] == high) {
        return slot;
      }
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  /** Frees a slot, and shifts later slots back so that the hole does not hide them from probes. */
  private void vacate(int slot) {
    int mask = table.length - 1;
    int hole = slot;
    int next = (hole + 1) & mask;
    while (table[next] != 0) {
      int wanted = (int) lows[table[next] - 1] & mask;
      // Whether the hole is between where the entry wants to be and where it is, round the end.
      if (((next - wanted) & mask) >= ((next - hole) & mask)) {
        table[hole] = table[next];
        hole = next;
      }
      next = (next + 1) & mask;
    }
    table[hole] = 0;
  }

  private void resize(int cells) {
    long[] newHighs = new long[cells];
    long[] newLows = new long[cells];
    long[] newOffsets = new long[cells];
    long[] newTimes = new long[cells];
    for (int i = 0; i < size; i++) {
      int cell = cell(i);
      newHighs[i] = highs[cell];
      newLows[i] = lows[cell];
      newOffsets[i] = offsets[cell];
      newTimes[i] = times[cell];
    }
    highs = newHighs;
    lows = newLows;
    offsets = newOffsets;
    times = newTimes;
    oldest = 0;
    table = new int[2 * cells];
    for (int i = 0; i < size; i++) {
      table[slotOf(highs[i], lows[i])] = i + 1;
    }
  }
}
