// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.OperationState;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Which replicas Kafka's tools must not take for in sync. */
class ReassignmentTest {
  private static final long GROUP = 7;
  private static final List<OperationImage> MOVE =
      List.of(
          new OperationImage(
              1,
              OperationKind.MOVE,
              0,
              "",
              List.of(new OperationImage.Move(GROUP, List.of(1, 2), List.of(3, 2))),
              1,
              0,
              0,
              OperationState.OPERATION_STATE_RUNNING,
              0,
              0,
              "",
              "",
              0));

  private static PartitionImage partition(List<Integer> target, Integer... leaving) {
    return new PartitionImage(
        0,
        GROUP,
        target,
        List.of(leaving),
        new TreeMap<>(),
        List.of(),
        List.of(1, 2),
        1,
        leaving.length == 0);
  }

  @Test
  void theDestinationOfAMoveIsAddedUntilThePartitionSettles() {
    assertThat(Reassignment.of(MOVE, partition(List.of(3, 2), 1)).adding()).containsExactly(3);
    assertThat(Reassignment.of(MOVE, partition(List.of(3, 2))).isUnfinished()).isFalse();
  }

  @Test
  void aReplicaOnANewDiskIsNoMove() {
    PartitionImage reseeded = partition(List.of(1, ReplicaId.of(2, 1)), 2);
    assertThat(Reassignment.of(List.of(), reseeded)).isNull();
  }
}
