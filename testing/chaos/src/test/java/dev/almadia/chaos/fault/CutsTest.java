// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.loopback.Direction;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks the connectivity of every partition shape at every cluster size. */
class CutsTest {
  private static List<Integer> brokers(int count) {
    return IntStream.rangeClosed(1, count).boxed().toList();
  }

  private static boolean see(Set<Direction> cut, int a, int b) {
    return !cut.contains(new Direction(a, b)) && !cut.contains(new Direction(b, a));
  }

  @Test
  void betweenCutsBothWaysAndNothingElse() {
    Set<Direction> cut = Cuts.between(List.of(1, 2), List.of(3, 0));

    for (int from = 0; from <= 4; from++) {
      for (int to = 0; to <= 4; to++) {
        boolean crosses = (from == 1 || from == 2) && (to == 3 || to == 0);
        boolean crossesBack = (to == 1 || to == 2) && (from == 3 || from == 0);
        assertThat(cut.contains(new Direction(from, to))).isEqualTo(crosses || crossesBack);
      }
    }
  }

  @Test
  void oneWayLeavesTheWayBack() {
    assertThat(Cuts.oneWay(List.of(1, 2), List.of(2, 3)))
        .containsExactly(new Direction(1, 2), new Direction(1, 3), new Direction(2, 3));
  }

  @Test
  void bridgeSeesAllAndIsTheOnlyOneThatDoes() {
    for (int count = 3; count <= 9; count++) {
      Set<Direction> cut = Cuts.bridge(brokers(count));
      for (int broker = 1; broker <= count; broker++) {
        int self = broker;
        long seen = brokers(count).stream().filter(other -> see(cut, self, other)).count();
        assertThat(seen == count).as("broker %s of %s", broker, count).isEqualTo(broker == 1);
      }
    }
  }

  @Test
  void ringGivesEachBrokerAnotherMajority() {
    for (int count = 4; count <= 9; count++) {
      Set<Direction> cut = Cuts.ring(brokers(count));
      Set<Set<Integer>> views = new HashSet<>();
      for (int broker : brokers(count)) {
        Set<Integer> view = new HashSet<>(brokers(count));
        view.removeIf(other -> !see(cut, broker, other));
        assertThat(view.size()).as("of %s", count).isGreaterThan(count / 2).isLessThan(count);
        views.add(view);
      }
      assertThat(views).as("of %s", count).hasSize(count);
    }
  }
}
