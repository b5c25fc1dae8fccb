// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.coordinator.core.Assignor.Pool;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AssignorTest {
  private static final int NOBODY = Assignor.NOBODY;

  @Test
  void sharesEvenlyAmongThoseWhoReadTheSame() {
    int[] chosen = assign(3, all(3, free(8)));

    assertThat(counts(3, chosen)).containsExactly(3, 3, 2);
  }

  @Test
  void takesFromEachAsLittleAsCanBeForWhoComes() {
    List<Integer> held = IntStream.range(0, 100).mapToObj(i -> i % 4).toList();

    int[] chosen = assign(5, all(5, held));

    assertThat(counts(5, chosen)).containsOnly(20);
    assertThat(moves(held, chosen)).isEqualTo(20);
  }

  @Test
  void sharesOutOnlyWhatSomebodyLeavesBehind() {
    List<Integer> held =
        IntStream.range(0, 100).mapToObj(i -> i % 5 == 4 ? NOBODY : i % 5).toList();

    int[] chosen = assign(4, all(4, held));

    assertThat(counts(4, chosen)).containsOnly(25);
    assertThat(moves(held, chosen)).isZero();
  }

  @Test
  void handsOnOverAThirdMemberIfOneCannotReadWhatAnotherHas() {
    Pool left = ofOneTopic(List.of(0, 1), List.of(), Collections.nCopies(4, 0));
    Pool right = ofOneTopic(List.of(1, 2), List.of(), Collections.nCopies(2, 1));

    List<int[]> chosen = Assignor.assign(3, List.of(left, right));

    assertThat(counts(3, chosen.get(0))).containsExactly(2, 2, 0);
    assertThat(counts(3, chosen.get(1))).containsExactly(0, 0, 2);
  }

  @Test
  void prefersTheZoneOfTheLeaderWhenAPartitionGetsANewMember() {
    Pool east = ofOneTopic(List.of(0, 1), List.of(0), free(2));
    Pool west = ofOneTopic(List.of(0, 1), List.of(1), free(2));

    List<int[]> chosen = Assignor.assign(2, List.of(west, east));

    assertThat(chosen.get(0)).containsOnly(1);
    assertThat(chosen.get(1)).containsOnly(0);
  }

  @Test
  void movesNothingForTheZoneAlone() {
    Pool east = ofOneTopic(List.of(0, 1), List.of(0), List.of(1, 1));
    Pool west = ofOneTopic(List.of(0, 1), List.of(1), List.of(0, 0));

    List<int[]> chosen = Assignor.assign(2, List.of(west, east));

    assertThat(chosen.get(0)).containsOnly(0);
    assertThat(chosen.get(1)).containsOnly(1);
  }

  @Test
  void whatNobodyReadsIsNobodys() {
    assertThat(assign(2, ofOneTopic(List.of(), List.of(), List.of(0, NOBODY))))
        .containsOnly(NOBODY);
  }

  @Test
  void nothingIsEvenerOrMovesLess() {
    Random random = new Random(7);
    for (int round = 0; round < 3_000; round++) {
      int members = 1 + random.nextInt(4);
      List<Pool> pools = new ArrayList<>();
      int partitions = 0;
      for (int i = random.nextInt(4); i >= 0 && partitions < 7; i--) {
        Pool pool = randomPool(random, members, 7 - partitions);
        partitions += pool.holders().size();
        pools.add(pool);
      }

      List<int[]> chosen = Assignor.assign(members, pools);

      assertThat(costOf(members, pools, chosen))
          .as("round %s: %s", round, pools)
          .isEqualTo(leastCost(pools, 0, 0, new int[members], 0));
    }
  }

  private static Pool randomPool(Random random, int members, int partitionsMax) {
    List<Integer> readers =
        IntStream.range(0, members).filter(i -> random.nextInt(3) > 0).boxed().toList();
    List<Integer> local = readers.stream().filter(i -> random.nextBoolean()).toList();
    List<Integer> holders =
        random.ints(random.nextInt(partitionsMax + 1), NOBODY, members).boxed().toList();
    // Each partition has a topic of its own, so that no move is made to balance a topic.
    return new Pool(readers, local, holders, random.longs(holders.size()).boxed().toList());
  }

  /**
   * Tries all there are, from one partition of one pool on.
   *
   * @param loads partitions that each member got before it
   * @param spentCost of the moves before it
   */
  private static long leastCost(
      List<Pool> pools, int at, int partition, int[] loads, long spentCost) {
    if (at == pools.size()) {
      return spentCost + unevenness(loads);
    }
    Pool pool = pools.get(at);
    if (partition == pool.holders().size() || pool.readers().isEmpty()) {
      return leastCost(pools, at + 1, 0, loads, spentCost);
    }
    long least = Long.MAX_VALUE;
    for (int reader : pool.readers()) {
      loads[reader]++;
      long cost = spentCost + moveCost(pool, partition, reader);
      least = Math.min(least, leastCost(pools, at, partition + 1, loads, cost));
      loads[reader]--;
    }
    return least;
  }

  /** Unevenness, then moves, then new members in other zones. */
  private static long costOf(int members, List<Pool> pools, List<int[]> chosen) {
    int[] loads = new int[members];
    long cost = 0;
    for (int p = 0; p < pools.size(); p++) {
      Pool pool = pools.get(p);
      for (int i = 0; i < chosen.get(p).length; i++) {
        int member = chosen.get(p)[i];
        if (pool.readers().isEmpty()) {
          assertThat(member).isEqualTo(NOBODY);
        } else {
          assertThat(pool.readers()).contains(member);
          loads[member]++;
          cost += moveCost(pool, i, member);
        }
      }
    }
    return cost + unevenness(loads);
  }

  private static long moveCost(Pool pool, int partition, int member) {
    if (member == pool.holders().get(partition)) {
      return 0;
    }
    return pool.local().contains(member) ? 100 : 101;
  }

  private static long unevenness(int[] loads) {
    long cost = 0;
    for (int load : loads) {
      cost += 10_000L * load * load;
    }
    return cost;
  }

  private static Pool all(int members, List<Integer> holders) {
    return ofOneTopic(IntStream.range(0, members).boxed().toList(), List.of(), holders);
  }

  private static List<Integer> free(int partitions) {
    return Collections.nCopies(partitions, NOBODY);
  }

  private static int[] assign(int members, Pool pool) {
    return Assignor.assign(members, List.of(pool)).get(0);
  }

  private static int[] counts(int members, int[] chosen) {
    int[] counts = new int[members];
    for (int member : chosen) {
      counts[member]++;
    }
    return counts;
  }

  /** Partitions that leave the member that has them. */
  private static long moves(List<Integer> held, int[] chosen) {
    return IntStream.range(0, chosen.length)
        .filter(i -> held.get(i) != NOBODY && held.get(i) != chosen[i])
        .count();
  }

  private static Pool ofOneTopic(
      List<Integer> readers, List<Integer> local, List<Integer> holders) {
    return new Pool(readers, local, holders, Collections.nCopies(holders.size(), 1L));
  }

  private static Pool ofTopics(int members, List<Integer> holders, List<Long> topics) {
    return new Pool(IntStream.range(0, members).boxed().toList(), List.of(), holders, topics);
  }

  @Test
  void aTopicThatOneMemberHasAloneIsSpreadBySwaps() {
    int[] chosen = assign(2, ofTopics(2, List.of(0, 0, 1, 1), List.of(1L, 1L, 2L, 2L)));

    assertThat(counts(2, Arrays.copyOf(chosen, 2))).containsOnly(1);
    assertThat(counts(2, chosen)).containsOnly(2);
  }

  @Test
  void eachTopicStaysSpreadWhileMembersComeAndGoAndFewPartitionsMoveForIt() {
    Random random = new Random(11);
    long needed = 0;
    long made = 0;
    for (int round = 0; round < 200; round++) {
      List<Long> topics = new ArrayList<>();
      for (long topic = random.nextInt(8); topic >= 0; topic--) {
        topics.addAll(Collections.nCopies(1 + random.nextInt(20), topic));
      }
      List<Integer> held = free(topics.size());
      int members = 1 + random.nextInt(8);
      for (int change = 0; change < 10; change++) {
        int[] chosen = assign(members, ofTopics(members, held, topics));
        assertSpread(members, chosen, topics);
        needed += moves(held, assign(members, all(members, held)));
        made += moves(held, chosen);
        held = Arrays.stream(chosen).boxed().toList();
        assertThat(assign(members, ofTopics(members, held, topics))).isEqualTo(chosen);
        if (members > 1 && random.nextBoolean()) {
          int gone = random.nextInt(members--);
          held = held.stream().map(m -> m == gone ? NOBODY : m > gone ? m - 1 : m).toList();
        } else {
          members++;
        }
      }
    }
    assertThat(made).as("beside the fewest that balance the totals").isLessThan(needed * 5 / 4);
  }

  private static void assertSpread(int members, int[] chosen, List<Long> topics) {
    List<int[]> parts = new ArrayList<>(List.of(chosen));
    for (long topic : new TreeSet<>(topics)) {
      parts.add(Arrays.copyOfRange(chosen, topics.indexOf(topic), topics.lastIndexOf(topic) + 1));
    }
    for (int[] part : parts) {
      var counts = Arrays.stream(counts(members, part)).summaryStatistics();
      assertThat(counts.getMax() - counts.getMin()).isLessThanOrEqualTo(1);
    }
  }
}
