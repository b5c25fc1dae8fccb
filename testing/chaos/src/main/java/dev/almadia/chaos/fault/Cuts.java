// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.broker.loopback.Direction;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Network partition shapes, as sets of cut directions. Pure. */
final class Cuts {
  private Cuts() {}

  private static Set<Direction> none() {
    return new TreeSet<>((a, b) ->
        a.from() == b.from()
            ? Integer.compare(a.to(), b.to())
            : Integer.compare(a.from(), b.from()));
  }

  /** Nothing passes from one side to the other. */
  static Set<Direction> oneWay(Collection<Integer> from, Collection<Integer> to) {
    Set<Direction> ways = none();
    for (int sender : from) {
      for (int receiver : to) {
        if (sender != receiver) {
          ways.add(new Direction(sender, receiver));
        }
      }
    }
    return ways;
  }

  /** Nothing passes between two sides. */
  static Set<Direction> between(Collection<Integer> side, Collection<Integer> other) {
    Set<Direction> ways = oneWay(side, other);
    ways.addAll(oneWay(other, side));
    return ways;
  }

  /**
   * The first stands on a bridge: it sees all, and the rest is two halves that see only it and
   * themselves.
   */
  static Set<Direction> bridge(List<Integer> brokers) {
    int half = 1 + (brokers.size() - 1) / 2;
    return between(brokers.subList(1, half), brokers.subList(half, brokers.size()));
  }

  /**
   * Each sees only those next to it, as many as it needs for a majority, so that each has another
   * one. With fewer than four everybody sees everybody.
   */
  static Set<Direction> ring(List<Integer> brokers) {
    int count = brokers.size();
    int reach = (count / 2 + 1) / 2;
    Set<Direction> ways = none();
    for (int i = 0; i < count; i++) {
      for (int j = 0; j < count; j++) {
        int steps = Math.floorMod(i - j, count);
        if (Math.min(steps, count - steps) > reach) {
          ways.add(new Direction(brokers.get(i), brokers.get(j)));
        }
      }
    }
    return ways;
  }
}
