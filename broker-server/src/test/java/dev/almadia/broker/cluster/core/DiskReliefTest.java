// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.cluster.core.DiskRelief.Disk;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.SetClusterConfig;
import dev.almadia.v1.OperationState;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Logs take 1,000 bytes each, disks have 20,000. */
class DiskReliefTest {
  private static final int FULL = 1;
  private static final long SHORT_MILLIS = 60_000;
  private static final Disk NO_ROOM = new Disk(50, 100, 20_000);
  private static final Disk ROOM = new Disk(15_000, 100, 20_000);

  private final DiskRelief relief = new DiskRelief(SHORT_MILLIS);
  private final NavigableMap<Integer, Disk> disks = new TreeMap<>();
  private ToyCluster cluster;

  private void form(int brokers) {
    cluster = new ToyCluster(1, brokers);
    cluster.image = Images.with(cluster.image, "t", 10, 3);
    for (int id = 1; id <= brokers; id++) {
      disks.put(id, ROOM);
    }
    steps(100);
  }

  @BeforeEach
  void formFive() {
    form(5);
  }

  private void steps(int count) {
    for (int i = 0; i < count; i++) {
      cluster.step();
    }
  }

  private void lookFor(long millis) {
    relief.look(disks, cluster.nowMillis);
    cluster.nowMillis += millis;
    relief.look(disks, cluster.nowMillis);
  }

  private MetadataCommand next() {
    return relief.next(cluster.image, cluster.facts(), disks, FULL);
  }

  private int toRelieve() {
    return relief.brokerToRelieve(cluster.image, cluster.facts());
  }

  private OperationImage begin() {
    disks.put(FULL, NO_ROOM);
    lookFor(SHORT_MILLIS);
    assertThat(toRelieve()).isEqualTo(FULL);
    assertThat(cluster.apply(next()).outcome()).isEqualTo(Decision.ok());
    return cluster.image.runningOperations().get(0);
  }

  private long replicasOn(int broker) {
    return cluster.image.partitionsByRaftGroup().values().stream()
        .filter(placed -> placed.partition().wants(broker))
        .count();
  }

  @Test
  void aDiskThatStaysShortGivesAwayAsManyReplicasAsItTakes() {
    long before = replicasOn(FULL);
    OperationImage step = begin();

    assertThat(step.moves()).hasSize(3).allMatch(move -> move.after().size() == 3);
    assertThat(toRelieve()).as("one step at a time").isZero();
    steps(400);
    assertThat(cluster.image.operations().get(step.id()).state())
        .isEqualTo(OperationState.OPERATION_STATE_DONE);
    assertThat(replicasOn(FULL)).isEqualTo(before - 3);
  }

  @Test
  void aShortBurstMovesNothing() {
    disks.put(FULL, NO_ROOM);
    lookFor(SHORT_MILLIS - 1);
    assertThat(toRelieve()).isZero();
    disks.put(FULL, ROOM);
    lookFor(SHORT_MILLIS);
    disks.put(FULL, NO_ROOM);
    lookFor(1_000);
    assertThat(toRelieve()).isZero();
  }

  @Test
  void nothingMovesToWhereThereIsNoRoomEither() {
    disks.replaceAll((id, disk) -> NO_ROOM);
    lookFor(SHORT_MILLIS);
    assertThat(next()).isNull();
    disks.replaceAll((id, disk) -> id == FULL ? NO_ROOM : new Disk(2_900, 100, 20_000));
    assertThat(next()).as("it would be short of room itself").isNull();
  }

  @Test
  void nothingMovesWhereAllOthersHaveAReplica() {
    form(3);
    disks.put(FULL, NO_ROOM);
    lookFor(SHORT_MILLIS);
    assertThat(next()).isNull();
  }

  @Test
  void theStepEndsWhenThereIsRoomAgain() {
    OperationImage step = begin();
    assertThat(relief.end(cluster.image, disks, cluster.nowMillis)).isNull();

    disks.put(FULL, ROOM);
    assertThat(cluster.apply(relief.end(cluster.image, disks, cluster.nowMillis)).outcome())
        .isEqualTo(Decision.ok());

    OperationImage ended = cluster.image.operations().get(step.id());
    assertThat(ended.state()).isEqualTo(OperationState.OPERATION_STATE_DONE);
    assertThat(ended.message()).contains("broker 1 has room again");
  }

  @Test
  void whoCancelsAStepIsLeftAloneForAnHour() {
    OperationImage step = begin();
    Decision<MetadataCommand> cancel =
        Operations.cancel(cluster.image, step.name(), cluster.nowMillis);
    assertThat(cluster.apply(cancel.value()).outcome()).isEqualTo(Decision.ok());

    cluster.nowMillis += 3_500_000;
    assertThat(toRelieve()).isZero();
    cluster.nowMillis += 200_000;
    assertThat(toRelieve()).isEqualTo(FULL);
  }

  @Test
  void nothingMovesByItselfWhereBalancingIsOff() {
    disks.put(FULL, NO_ROOM);
    lookFor(SHORT_MILLIS);
    cluster.image =
        Images.apply(
            cluster.image,
            MetadataCommand.newBuilder()
                .setSetClusterConfig(SetClusterConfig.newBuilder().setLeaderBalancing(false))
                .build());

    assertThat(toRelieve()).isZero();
  }
}
