// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.CloseTransactions;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DropGroup;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.internal.v1.TransactionStatus;
import dev.almadia.v1.TransactionState;
import org.junit.jupiter.api.Test;

class TransactionTableTest {
  private ToyCoordinator coordinator = new ToyCoordinator();

  private static TransactionCommit.Builder commit(int number) {
    return TransactionCommit.newBuilder()
        .setTimeMs(1_000)
        .setFingerprint(1)
        .setHandle(
            TransactionHandle.newBuilder().setId(TransactionId.of(5_000, 16, number).toString()));
  }

  private static TransactionCommit.Builder withOffset(
      TransactionCommit.Builder commit, int partition, long from) {
    commit.getHandleBuilder().setGroup(ToyCoordinator.GROUP);
    commit
        .getOffsetsBuilder()
        .addOffsetsBuilder()
        .setSource(GroupSource.newBuilder().setTopicId(5).setPartition(partition))
        .setFromOffset(from)
        .setOffset(from + 1);
    return commit;
  }

  private String refusalOf(TransactionCommit.Builder commit) {
    return coordinator
        .apply(GroupCommand.newBuilder().setCommitTransaction(commit).build())
        .getFailure()
        .getReason();
  }

  private GroupResult takeOver(String name) {
    return coordinator.apply(GroupCommand.newBuilder().setTakeOver(name).build());
  }

  @Test
  void oneStaleOffsetSetsNoneAndALateCopyOfThatCommitStaysRefused() {
    TransactionCommit.Builder early = withOffset(withOffset(commit(1), 0, -1), 1, 0);

    assertThat(refusalOf(early)).isEqualTo("COMMIT_STALE");
    assertThat(coordinator.machine.group(ToyCoordinator.GROUP)).isNull();
    assertThat(refusalOf(withOffset(commit(2), 1, -1))).isEmpty();
    assertThat(refusalOf(early)).isEqualTo("TRANSACTION_OVER");
  }

  @Test
  void anUndeliveredDecisionOutlivesItsGroupItsOutcomeAndARestart() {
    TransactionCommit.Builder commit =
        withOffset(commit(1), 0, -1).addParts(DecisionPart.newBuilder().setParticipant(1024));
    assertThat(refusalOf(commit)).isEmpty();
    coordinator.apply(ToyCoordinator.command().setDrop(DropGroup.getDefaultInstance()).build());
    coordinator.apply(
        GroupCommand.newBuilder()
            .setClose(CloseTransactions.newBuilder().setTimeMs(1L << 40))
            .build());

    coordinator = coordinator.restart(coordinator.machine.checkpoint());

    TransactionStatus status =
        coordinator.machine.transactions().statusOf(commit.getHandle().getId());
    assertThat(status.getState()).isEqualTo(TransactionState.TRANSACTION_STATE_COMMITTED);
    assertThat(status.getPendingList()).containsExactly(1024L);
  }

  @Test
  void idleProducersMakeRoomUnlessTheyHaveANoteAndNoEpochComesTwice() {
    for (int i = 0; i < FrozenLimits.TRANSACTIONAL_PRODUCERS_MAX; i++) {
      takeOver("p" + i);
    }
    TransactionCommit.Builder noted = commit(1).setNote("line 7");
    noted.getHandleBuilder().setProducerId("p0").setProducerEpoch(1);
    assertThat(refusalOf(noted)).isEmpty();
    assertThat(takeOver("new").getFailure().getReason()).isEqualTo("TRANSACTION_LIMIT");

    coordinator.timeMs += FrozenLimits.PRODUCER_IDLE_MS;

    assertThat(takeOver("new").hasFailure()).isFalse();
    assertThat(takeOver("p0").getProducer().getNote()).isEqualTo("line 7");
    assertThat(takeOver("p1").getProducer().getEpoch()).isEqualTo(2);
  }
}
