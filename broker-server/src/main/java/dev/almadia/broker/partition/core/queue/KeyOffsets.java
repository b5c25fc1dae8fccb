// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A sorted set of pairs of a key's hash and an offset. It needs no object for a pair, because it
 * holds millions. One thread at a time.
 */
final class KeyOffsets {
  /** Stands for no offset, and is above all. */
  static final long NONE = Long.MAX_VALUE;

  private static final int PAGE_PAIRS_MAX = 128;

  /** The heap of a page beside its pairs. */
  private static final int PAGE_BYTES = 80;

  private record Pair(long key, long offset) implements Comparable<Pair> {
    @Override
    public int compareTo(Pair other) {
      return compare(key, offset, other);
    }

    static int compare(long key, long offset, Pair other) {
      return key == other.key ? Long.compare(offset, other.offset) : Long.compare(key, other.key);
    }
  }

  /** By their first pair. A page has keys and offsets in turn, and is never empty. */
  private final NavigableMap<Pair, long[]> pages = new TreeMap<>();

  private long size;

  /** Fills an empty set, much faster than {@link #add} would. The offsets must ascend. */
  void load(int[] keys, long[] offsets, int count) {
    long[] order = new long[count];
    Arrays.setAll(order, i -> ((long) keys[i] << Integer.SIZE) | i);
    Arrays.sort(order);
    for (int from = 0; from < count; from += PAGE_PAIRS_MAX) {
      long[] page = new long[2 * Math.min(PAGE_PAIRS_MAX, count - from)];
      for (int at = 0; at < page.length; at += 2) {
        int i = (int) order[from + at / 2];
        page[at] = keys[i];
        page[at + 1] = offsets[i];
      }
      store(page);
    }
    size = count;
  }

  /** The pair must be new. */
  void add(int key, long offset) {
    Pair pair = new Pair(key, offset);
    long[] old = takePageOf(pair);
    int at = positionOf(pair, old);
    long[] page = Arrays.copyOf(old, old.length + 2);
    System.arraycopy(old, at, page, at + 2, old.length - at);
    page[at] = key;
    page[at + 1] = offset;
    if (page.length > 2 * PAGE_PAIRS_MAX) {
      store(Arrays.copyOf(page, PAGE_PAIRS_MAX));
      store(Arrays.copyOfRange(page, PAGE_PAIRS_MAX, page.length));
    } else {
      store(page);
    }
    size++;
  }

  /** The pair must exist. */
  void remove(int key, long offset) {
    Pair pair = new Pair(key, offset);
    long[] old = takePageOf(pair);
    int at = positionOf(pair, old);
    long[] page = Arrays.copyOf(old, old.length - 2);
    System.arraycopy(old, at + 2, page, at, page.length - at);
    store(page);
    size--;
  }

  /** The lowest offset of a key, or {@link #NONE}. */
  long first(int key) {
    Pair lowest = new Pair(key, -1);
    Map.Entry<Pair, long[]> before = pages.floorEntry(lowest);
    if (before != null) {
      long[] page = before.getValue();
      int at = positionOf(lowest, page);
      if (at < page.length) {
        return page[at] == key ? page[at + 1] : NONE;
      }
    }
    Pair next = pages.higherKey(lowest);
    return next != null && next.key == key ? next.offset : NONE;
  }

  long bytes() {
    return size * 2 * Long.BYTES + (long) pages.size() * PAGE_BYTES;
  }

  private long[] takePageOf(Pair pair) {
    Map.Entry<Pair, long[]> before = pages.floorEntry(pair);
    Map.Entry<Pair, long[]> found = before == null ? pages.firstEntry() : before;
    if (found == null) {
      return new long[0];
    }
    pages.remove(found.getKey());
    return found.getValue();
  }

  private void store(long[] page) {
    if (page.length > 0) {
      pages.put(new Pair(page[0], page[1]), page);
    }
  }

  /** The index of the first pair that is not below this one. */
  private static int positionOf(Pair pair, long[] page) {
    int low = 0;
    int high = page.length / 2;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Pair.compare(page[2 * middle], page[2 * middle + 1], pair) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return 2 * low;
  }
}
