// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.OperationState;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The replicas of a broker that stays down, in a model cluster. */
class RebuildsTest {
  private static final long AFTER_MILLIS = 10_000;
  private static final int AFTER_STEPS = (int) (AFTER_MILLIS / ToyCluster.STEP_MILLIS);
  private static final int ALL_STEPS = 6 * AFTER_STEPS;

  private ToyCluster cluster;
  private Rebuilds rebuilds = leader(AFTER_MILLIS);

  /** Free bytes by broker, if they are few. Each partition has 1,000. */
  private final Map<Integer, Long> free = new TreeMap<>();

  private static Rebuilds leader(long afterMillis) {
    return new Rebuilds(afterMillis, 3_000);
  }

  private void form(long seed, String... zones) {
    cluster = new ToyCluster(seed, zones.length);
    cluster.image = Images.upgraded(cluster.image, 5);
    for (int id = 1; id <= zones.length; id++) {
      cluster.image = Images.register(cluster.image, id, "i" + id, zones[id - 1]);
    }
    cluster.image = Images.with(cluster.image, "t", 12, 3);
    rebuilds = leader(AFTER_MILLIS);
    cluster.step();
  }

  private void form(int brokers) {
    form(1, Collections.nCopies(brokers, "").toArray(String[]::new));
  }

  private void run(int steps) {
    for (int i = 0; i < steps; i++) {
      cluster.step();
      Map<Integer, DiskRelief.Disk> disks = new TreeMap<>();
      cluster.alive.forEach(
          id -> disks.put(id, new DiskRelief.Disk(free.getOrDefault(id, 1L << 30), 0, 0)));
      ClusterFacts facts = cluster.facts();
      MetadataCommand command =
          rebuilds.look(cluster.image, facts) ? rebuilds.next(cluster.image, facts, disks) : null;
      if (command != null) {
        assertThat(cluster.apply(command).outcome().isRefused()).isFalse();
      }
    }
  }

  private List<PartitionImage> partitions() {
    return cluster.image.partitionsByRaftGroup().values().stream()
        .map(PartitionOfTopic::partition)
        .toList();
  }

  private long on(int broker) {
    return partitions().stream().filter(one -> one.touches(broker)).count();
  }

  private List<OperationImage> operations() {
    return cluster.image.operations().values().stream()
        .filter(one -> one.kind() == OperationKind.REBUILD)
        .toList();
  }

  @Test
  void replicasAreRebuiltAfterTheTimeAndANewLeaderWaitsAgain() {
    form(4);
    cluster.kill(4);
    run(AFTER_STEPS - 1);
    rebuilds = leader(AFTER_MILLIS);
    run(AFTER_STEPS - 1);
    assertThat(operations()).isEmpty();

    run(ALL_STEPS);

    assertThat(on(4)).isZero();
    assertThat(operations())
        .singleElement()
        .matches(one -> one.state() == OperationState.OPERATION_STATE_DONE);
    assertThat(cluster.image.isActive(4)).isTrue();
  }

  @Test
  void nothingHappensIfItIsOffOrTheBrokerIsDrained() {
    form(4);
    rebuilds = leader(0);
    assertNoRebuildWithout(4);
    form(4);
    var unused =
        cluster.apply(
            new AdminPlanner(cluster.image, cluster.facts(), new AdminPlanner.Caller("test", 0))
                .drain(4)
                .value()
                .command());
    assertNoRebuildWithout(4);
  }

  private void assertNoRebuildWithout(Integer... dead) {
    List.of(dead).forEach(cluster::kill);
    run(2 * AFTER_STEPS);
    assertThat(operations()).isEmpty();
  }

  @Test
  void theTimeCountsOnlyWhileAMinorityIsDown() {
    form(8);
    assertNoRebuildWithout(5, 6, 7, 8);

    cluster.revive(5);
    run(AFTER_STEPS - 1);
    assertThat(operations()).isEmpty();
    run(2);
    assertThat(operations()).isNotEmpty();
  }

  @Test
  void aPartitionWithoutAMajorityIsLeftAlone() {
    form(5);
    List<PartitionImage> stuck =
        partitions().stream().filter(one -> one.wants(4) && one.wants(5)).toList();
    cluster.kill(4);
    cluster.kill(5);

    run(ALL_STEPS);

    assertThat(partitions().stream().filter(one -> one.touches(4) || one.touches(5)))
        .isNotEmpty()
        .isEqualTo(stuck);
  }

  @Test
  void aPartitionStaysInAllItsZones() {
    form(1, "a", "a", "b", "b", "c");
    assertNoRebuildWithout(5);

    cluster.revive(5);
    cluster.kill(1);
    run(ALL_STEPS);
    assertThat(partitions()).allMatch(one -> one.wants(2) && !one.touches(1));
  }

  @Test
  void noBrokerGetsMoreThanItHasRoomFor() {
    form(4);
    free.putAll(Map.of(1, 2_500L, 2, 0L, 3, 0L));
    cluster.kill(4);

    run(AFTER_STEPS + 1);

    assertThat(operations().get(0).moves()).hasSize(2).allMatch(move -> move.after().contains(1));
  }

  @Test
  void aBrokerWhoseDiskWasGivenUpIsReplacedToo() {
    form(4);
    cluster.kill(4);
    cluster.image = LostPartitions.givenUp(cluster.image, 4);

    run(ALL_STEPS);

    assertThat(on(4)).isZero();
  }

  @Test
  void aBrokerThatReturnsKeepsWhatWasNotRebuiltYet() {
    form(4);
    cluster.kill(4);
    run(AFTER_STEPS + 2);
    cluster.revive(4);

    run(ALL_STEPS);

    assertThat(operations())
        .singleElement()
        .matches(one -> one.message().startsWith("broker 4 is back"));
    assertThat(on(4)).isPositive();
    assertThat(partitions()).allMatch(PartitionImage::isSettled);
  }

  @Test
  void aCancellationHolds() {
    form(4);
    cluster.kill(4);
    run(AFTER_STEPS + 2);
    var unused =
        cluster.apply(
            Operations.cancel(cluster.image, operations().get(0).name(), cluster.nowMillis)
                .value());

    run(ALL_STEPS);

    assertThat(operations()).hasSize(1);
    assertThat(on(4)).isPositive();
  }

  @Test
  @Tag("integration")
  void whateverDiesAndReturnsEveryRebuildEndsAndAllReplicasAreThere() {
    int begun = 0;
    for (long seed = 0; seed < 20; seed++) {
      form(seed, "a", "a", "b", "b", "c", "c");
      for (int event = 0; event < 12; event++) {
        int broker = 1 + cluster.random.nextInt(6);
        if (cluster.alive.contains(broker)) {
          cluster.kill(broker);
        } else {
          cluster.revive(broker);
        }
        run(cluster.random.nextInt(2 * AFTER_STEPS));
      }
      List.copyOf(cluster.image.brokers().keySet()).forEach(cluster::revive);
      run(ALL_STEPS);

      assertThat(cluster.image.runningOperations()).as("seed %d", seed).isEmpty();
      assertThat(partitions())
          .as("seed %d", seed)
          .allMatch(one ->
              one.isSettled()
                  && one.replicas().stream().map(id -> (id - 1) / 2).distinct().count() == 3);
      begun += operations().size();
    }
    assertThat(begun).isGreaterThan(10);
  }
}
