// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import java.util.Map;
import java.util.TreeMap;

/** Ranges of numbers that include both ends. One thread fills it; then threads may share it. */
final class Ranges {
  private final TreeMap<Integer, Integer> lastByFirst = new TreeMap<>();

  void add(int first, int last) {
    int from = first;
    int to = last;
    Map.Entry<Integer, Integer> near =
        lastByFirst.floorEntry((int) Math.min(to + 1L, Integer.MAX_VALUE));
    while (near != null && near.getValue() + 1L >= from) {
      from = Math.min(from, near.getKey());
      to = Math.max(to, near.getValue());
      lastByFirst.remove(near.getKey());
      near = lastByFirst.lowerEntry(near.getKey());
    }
    lastByFirst.put(from, to);
  }

  boolean contains(int number) {
    Map.Entry<Integer, Integer> below = lastByFirst.floorEntry(number);
    return below != null && below.getValue() >= number;
  }

  /** The last number of each range by its first, in order, with neighbours joined. */
  Map<Integer, Integer> joined() {
    return lastByFirst;
  }
}
