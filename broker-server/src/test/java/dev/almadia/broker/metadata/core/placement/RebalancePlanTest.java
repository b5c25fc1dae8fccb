// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Commands;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.GroupTarget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RebalancePlanTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void withoutZonesItEvensOutEachTopicAndTheTotalWithFewMoves(long seed) {
    Random random = new Random(seed);
    MetadataImage image = grown(random, 1);
    Set<Integer> all = image.brokers().keySet();

    List<Move> plan = RebalancePlan.of(image, all, Map.of(), 10_000);
    MetadataImage after = applied(image, plan);

    assertThat(spread(holds(after))).isLessThanOrEqualTo(1);
    int neededByTopics = 0;
    for (String topic : image.topics().keySet()) {
      assertThat(spread(sums(after, topic, false, Map.of()))).as(topic).isLessThanOrEqualTo(1);
      neededByTopics += fewestMoves(sums(image, topic, false, Map.of()));
    }
    // Each topic's remainder may have to move once more to even out the total.
    int needed = Math.max(neededByTopics, fewestMoves(holds(image)));
    assertThat(moved(plan)).isBetween(needed, needed + image.topics().size());
    assertThat(RebalancePlan.of(after, all, Map.of(), 10_000)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void withZonesEachPartitionIsSpreadAsWellAsItCanBe(long seed) {
    Random random = new Random(seed);
    MetadataImage image = grown(random, 2 + random.nextInt(3));
    Set<Integer> all = image.brokers().keySet();

    MetadataImage after = applied(image, RebalancePlan.of(image, all, Map.of(), 10_000));

    assertZonesAreBest(after);
    assertThat(RebalancePlan.of(after, all, Map.of(), 10_000)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void newPartitionsAreSpreadOverZonesAsWellAsCanBe(long seed) {
    Random random = new Random(seed);
    MetadataImage image = MetadataImage.EMPTY;
    int brokers = 3 + random.nextInt(5);
    for (int id = 1; id <= brokers; id++) {
      image = Images.register(image, id, "i" + id, "z" + random.nextInt(3));
    }
    for (int topic = 0; topic < 5; topic++) {
      image = Images.with(image, "t" + topic, 1 + random.nextInt(6), 1 + random.nextInt(3));
    }

    assertZonesAreBest(image);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void preferredLeadersAreAsEvenAsTheReplicasAllow(long seed) {
    Random random = new Random(seed);
    MetadataImage image = Images.with(Images.brokers(4), "t", 6, 2);
    for (long group : image.partitionsByRaftGroup().keySet()) {
      int first = 1 + random.nextInt(4);
      int second = 1 + (first + random.nextInt(3)) % 4;
      image = Images.apply(image, Commands.targets(Commands.target(group, first, second)).build());
    }
    MetadataImage start = image;

    MetadataImage after =
        applied(start, RebalancePlan.of(start, start.brokers().keySet(), Map.of(), 100));

    assertThat(squares(leads(after).values())).isEqualTo(fewestSquares(after));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void anotherPlaceKeepsWhatMayStay(long seed) {
    Random random = new Random(seed);
    MetadataImage image = grown(random, 1 + random.nextInt(3));
    Set<Integer> usable = new TreeSet<>(image.brokers().keySet());
    int leaver = 1 + random.nextInt(3);
    usable.remove(leaver);
    ReplicaPlacement placement = new ReplicaPlacement(image, usable, Map.of());
    image
        .partitionsByRaftGroup()
        .values()
        .forEach(placed -> {
          List<Integer> present = placed.partition().replicas();
          int factor = 1 + random.nextInt(usable.size() + 1);
          List<Integer> fitted = placement.refit(placed, factor, Set.of(leaver));
          if (factor > usable.size()) {
            assertThat(fitted).isNull();
            return;
          }
          assertThat(fitted).hasSize(factor).doesNotContain(leaver).doesNotHaveDuplicates();
          List<Integer> kept = new ArrayList<>(present);
          kept.remove(Integer.valueOf(leaver));
          long stays = fitted.stream().filter(kept::contains).count();
          assertThat(stays).isEqualTo(Math.min(factor, kept.size()));
          if (present.get(0) != leaver) {
            assertThat(fitted.get(0)).isEqualTo(present.get(0));
          }
        });
  }

  /** Topics on three brokers, and then more brokers. */
  private static MetadataImage grown(Random random, int zones) {
    MetadataImage image = MetadataImage.EMPTY;
    for (int id = 1; id <= 3; id++) {
      image = Images.register(image, id, "i" + id, "z" + random.nextInt(zones));
    }
    for (int topic = 0; topic < 4; topic++) {
      image = Images.with(image, "t" + topic, 1 + random.nextInt(12), 1 + random.nextInt(3));
    }
    int more = 1 + random.nextInt(5);
    for (int id = 4; id < 4 + more; id++) {
      image = Images.register(image, id, "i" + id, "z" + random.nextInt(zones));
    }
    return image;
  }

  private static MetadataImage applied(MetadataImage image, List<Move> plan) {
    GroupTarget[] targets =
        plan.stream()
            .map(move -> Commands.target(move.raftGroupId(), move.after()))
            .toArray(GroupTarget[]::new);
    return Images.apply(image, Commands.targets(targets).build());
  }

  private static int moved(List<Move> plan) {
    int moved = 0;
    for (Move move : plan) {
      List<Integer> fresh = new ArrayList<>(move.after());
      fresh.removeAll(move.before());
      moved += fresh.size();
    }
    return moved;
  }

  /** Whoever has too many gives, whoever has too few gets: the larger sum is needed. */
  private static int fewestMoves(Map<Integer, Integer> holds) {
    int total = holds.values().stream().mapToInt(Integer::intValue).sum();
    int floor = total / holds.size();
    int ceiling = floor + (total % holds.size() == 0 ? 0 : 1);
    int gives = holds.values().stream().mapToInt(count -> Math.max(0, count - ceiling)).sum();
    int gets = holds.values().stream().mapToInt(count -> Math.max(0, floor - count)).sum();
    return Math.max(gives, gets);
  }

  private static void assertZonesAreBest(MetadataImage image) {
    image
        .partitionsByRaftGroup()
        .values()
        .forEach(placed -> {
          List<Integer> replicas = placed.partition().replicas();
          List<Integer> all = List.copyOf(image.brokers().keySet());
          assertThat(zoneCost(image, replicas))
              .as("%s on %s", placed.resource(), replicas)
              .isEqualTo(bestCost(image, all, new ArrayList<>(), replicas.size()));
        });
  }

  /** Tries all sets of brokers. */
  private static int bestCost(
      MetadataImage image, List<Integer> left, List<Integer> chosen, int size) {
    if (chosen.size() == size) {
      return zoneCost(image, chosen);
    }
    int best = Integer.MAX_VALUE;
    for (int i = 0; i < left.size(); i++) {
      chosen.add(left.get(i));
      best = Math.min(best, bestCost(image, left.subList(i + 1, left.size()), chosen, size));
      chosen.remove(chosen.size() - 1);
    }
    return best;
  }

  private static int zoneCost(MetadataImage image, List<Integer> ids) {
    Map<String, Integer> perZone = new TreeMap<>();
    ids.forEach(id -> perZone.merge(image.brokers().get(id).zone(), 1, Integer::sum));
    return squares(perZone.values());
  }

  private static int squares(Collection<Integer> counts) {
    return counts.stream().mapToInt(count -> count * count).sum();
  }

  /** Tries all choices of leaders. */
  private static int fewestSquares(MetadataImage image) {
    List<List<Integer>> replicas =
        image.partitionsByRaftGroup().values().stream()
            .map(placed -> placed.partition().replicas())
            .toList();
    return fewestSquares(replicas, 0, new TreeMap<>());
  }

  private static int fewestSquares(
      List<List<Integer>> replicas, int at, Map<Integer, Integer> leads) {
    if (at == replicas.size()) {
      return squares(leads.values());
    }
    int best = Integer.MAX_VALUE;
    for (int leader : replicas.get(at)) {
      leads.merge(leader, 1, Integer::sum);
      best = Math.min(best, fewestSquares(replicas, at + 1, leads));
      leads.merge(leader, -1, Integer::sum);
    }
    return best;
  }

  private static NavigableMap<Integer, Integer> holds(MetadataImage image) {
    NavigableMap<Integer, Integer> holds = new TreeMap<>();
    image.brokers().keySet().forEach(id -> holds.put(id, 0));
    image
        .partitionsByRaftGroup()
        .values()
        .forEach(placed ->
            placed.partition().replicas().forEach(id -> holds.merge(id, 1, Integer::sum)));
    return holds;
  }

  private static NavigableMap<Integer, Integer> leads(MetadataImage image) {
    NavigableMap<Integer, Integer> leads = new TreeMap<>();
    image
        .partitionsByRaftGroup()
        .values()
        .forEach(placed -> leads.merge(placed.partition().preferredLeader(), 1, Integer::sum));
    return leads;
  }

  private static int spread(Map<Integer, Integer> counts) {
    IntSummaryStatistics stats =
        counts.values().stream().mapToInt(Integer::intValue).summaryStatistics();
    return stats.getMax() - stats.getMin();
  }

  @Test
  void anAddedBrokerGetsItsShareOfTheBusyTopic() {
    MetadataImage image = Images.with(Images.with(Images.brokers(3), "idle", 48, 3), "busy", 12, 3);
    Map<Long, Long> sizes = new HashMap<>();
    image
        .partitionsByRaftGroup()
        .forEach(
            (group, one) -> sizes.put(group, one.topic().name().equals("busy") ? 8L << 20 : 0));
    image = Images.register(image, 4, "i4", image.brokers().get(1).zone());

    List<Move> plan = RebalancePlan.of(image, image.brokers().keySet(), sizes, 10_000);

    MetadataImage after = applied(image, plan);
    assertThat(sums(after, "busy", false, Map.of()).values()).containsOnly(9);
    assertThat(sums(after, "busy", true, Map.of()).values()).containsOnly(3);
    assertThat(sums(after, "idle", true, Map.of()).values()).containsOnly(12);
    assertThat(moved(plan)).isEqualTo(45);
  }

  @Test
  void bytesAreEvenedOutBySwapsThatKeepTheCounts() {
    MetadataImage image = Images.with(Images.brokers(4), "t", 16, 1);
    Map<Long, Long> sizes = new HashMap<>();
    image
        .partitionsByRaftGroup()
        .forEach((group, one) ->
            sizes.put(group, one.partition().preferredLeader() == 1 ? 100L << 20 : 1L << 20));

    List<Move> plan = RebalancePlan.of(image, image.brokers().keySet(), sizes, 10_000);

    MetadataImage after = applied(image, plan);
    assertThat(sums(after, "t", false, sizes).values()).containsOnly(103 << 20);
    assertThat(holds(after).values()).containsOnly(4);
    assertThat(moved(plan)).isEqualTo(6);
    assertThat(RebalancePlan.of(after, after.brokers().keySet(), sizes, 10_000)).isEmpty();
  }

  @Test
  void smallDifferencesInBytesMoveNothing() {
    MetadataImage image = Images.with(Images.brokers(4), "t", 16, 1);
    Map<Long, Long> sizes = new HashMap<>();
    image
        .partitionsByRaftGroup()
        .forEach(
            (group, one) -> sizes.put(group, (100L + one.partition().preferredLeader()) << 20));

    assertThat(RebalancePlan.of(image, image.brokers().keySet(), sizes, 10_000)).isEmpty();
  }

  @Test
  void aDrainSpreadsTheLeadersOfEachTopic() {
    MetadataImage image = Images.with(Images.with(Images.brokers(3), "a", 12, 3), "b", 12, 3);
    for (PartitionOfTopic one : image.partitionsByRaftGroup().values()) {
      List<Integer> replicas = one.topic().name().equals("a") ? List.of(1, 2, 3) : List.of(1, 3, 2);
      image = applied(image, List.of(new Move(one.partition().raftGroupId(), List.of(), replicas)));
    }

    Map<Long, Integer> successors = LeaderSpread.successors(image, Set.of(2, 3));

    for (TopicImage topic : image.topics().values()) {
      assertThat(
              topic.partitions().stream()
                  .collect(
                      Collectors.groupingBy(
                          one -> successors.get(one.raftGroupId()), Collectors.counting())))
          .isEqualTo(Map.of(2, 6L, 3, 6L));
    }
  }

  @Test
  void aDecommissionSpreadsEachTopicOverTheOthers() {
    MetadataImage image = Images.with(Images.with(Images.brokers(2), "a", 12, 1), "b", 12, 1);
    for (int id = 3; id <= 5; id++) {
      image = Images.register(image, id, "i" + id, image.brokers().get(1).zone());
    }
    ReplicaPlacement placement = new ReplicaPlacement(image, Set.of(2, 3, 4, 5), Map.of());
    List<Move> plan =
        image.partitionsByRaftGroup().values().stream()
            .map(one ->
                new Move(
                    one.partition().raftGroupId(), List.of(), placement.refit(one, 1, Set.of(1))))
            .toList();

    MetadataImage after = applied(image, plan);

    for (String topic : List.of("a", "b")) {
      assertThat(sums(after, topic, false, Map.of()).values()).containsExactly(0, 6, 2, 2, 2);
    }
  }

  /** A topic's replicas or leaders by broker. A partition counts with its size, or else as 1. */
  private static Map<Integer, Integer> sums(
      MetadataImage image, String topic, boolean onlyLeaders, Map<Long, Long> sizes) {
    Map<Integer, Integer> sums = new TreeMap<>();
    image.brokers().keySet().forEach(id -> sums.put(id, 0));
    for (PartitionImage one : image.topic(topic).partitions()) {
      int weight = sizes.getOrDefault(one.raftGroupId(), 1L).intValue();
      one.replicas().stream()
          .limit(onlyLeaders ? 1 : Long.MAX_VALUE)
          .forEach(id -> sums.merge(id, weight, Integer::sum));
    }
    return sums;
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void withZonesAndSizesASecondPlanHasNothingToDo(long seed) {
    Random random = new Random(seed);
    MetadataImage image = grown(random, 1 + random.nextInt(3));
    Set<Integer> all = image.brokers().keySet();
    Map<Long, Long> sizes = new HashMap<>();
    image
        .partitionsByRaftGroup()
        .keySet()
        .forEach(group -> sizes.put(group, 1L << random.nextInt(32)));

    MetadataImage after = applied(image, RebalancePlan.of(image, all, sizes, 10_000));

    assertZonesAreBest(after);
    assertThat(RebalancePlan.of(after, all, sizes, 10_000)).isEmpty();
  }
}
