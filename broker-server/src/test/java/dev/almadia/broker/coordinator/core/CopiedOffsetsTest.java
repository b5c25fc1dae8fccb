// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.CopyOffsets;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.TransactionsState;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class CopiedOffsetsTest {
  private static final GroupSource SOURCE =
      GroupSource.newBuilder().setTopicId(7).setTopic("orders").build();

  private ConsumerGroupTable table = new ConsumerGroupTable();
  private long index;

  /** Each command meets a table that was restored from its checkpoint. */
  private long offsetAfter(GroupCommand.Builder command) {
    table.change(++index, command.setGroup("billing").setTimeMs(100).build());
    table =
        new ConsumerGroupTable(
            Objects.requireNonNull(GroupStore.restore(table.store().checkpoint(table.state()))),
            Capacity.UNLIMITED);
    return table.find("billing").offsets().recordOf(SOURCE).getCommittedOffset();
  }

  private static OffsetToCommit.Builder at(long offset) {
    return OffsetToCommit.newBuilder().setSource(SOURCE).setOffset(offset);
  }

  private long copy(long round, long offset, long adoptedMs) {
    return offsetAfter(
        GroupCommand.newBuilder()
            .setCopy(
                CopyOffsets.newBuilder()
                    .setRound(round)
                    .addOffsets(at(offset))
                    .putAdoptedMs(7, adoptedMs)));
  }

  @Test
  void aLaterRoundMayGoBackAndAnEarlierOneIsIgnored() {
    assertThat(List.of(copy(2, 20, 0), copy(4, 10, 0), copy(3, 30, 0)))
        .containsExactly(20L, 10L, 10L);
  }

  @Test
  void aLocalCommitStaysUnlessItIsOlderThanTheAdoption() {
    copy(1, 5, 0);
    offsetAfter(
        GroupCommand.newBuilder().setCommit(CommitGroupOffsets.newBuilder().addOffsets(at(6))));
    assertThat(List.of(copy(2, 20, 0), copy(3, 20, 100), copy(4, 20, 101)))
        .containsExactly(6L, 6L, 20L);
  }

  private boolean staysAfterRemoval(long round) {
    table.change(
        ++index,
        GroupCommand.newBuilder()
            .setGroup("billing")
            .setCopy(CopyOffsets.newBuilder().setRound(round).addRemoved(SOURCE))
            .build());
    return table.find("billing") != null;
  }

  @Test
  void aRemovalTakesOnlyAnEarlierCopy() {
    copy(2, 5, 0);
    assertThat(List.of(staysAfterRemoval(1), staysAfterRemoval(3))).containsExactly(true, false);
    offsetAfter(
        GroupCommand.newBuilder().setCommit(CommitGroupOffsets.newBuilder().addOffsets(at(6))));
    assertThat(staysAfterRemoval(4)).isTrue();
  }

  private String noteAfterCopy(
      TransactionTable producers, long round, long usedMs, long adoptedMs) {
    var copy = CopyOffsets.newBuilder().setRound(round).setProducerAdoptedMs(adoptedMs);
    copy.getProducerBuilder().setProducerId("importer").setNote("round " + round).setUsedMs(usedMs);
    return producers
        .apply(null, GroupCommand.newBuilder().setCopy(copy).build(), table)
        .getProducer()
        .getNote();
  }

  /** Returns the run's epoch. */
  private long startRun(TransactionTable producers) {
    var command = GroupCommand.newBuilder().setTakeOver("importer").setTimeMs(100).build();
    return producers.apply(null, command, table).getProducer().getEpoch();
  }

  @Test
  void onlyANewerNoteFencesARunThatBeganWithACopy() {
    var producers =
        new TransactionTable(
            TransactionsState.getDefaultInstance(), parts -> {}, Capacity.UNLIMITED);
    noteAfterCopy(producers, 2, 50, 0);
    long epoch = startRun(producers);

    assertThat(noteAfterCopy(producers, 1, 40, 0)).isEqualTo("round 2");
    noteAfterCopy(producers, 2, 50, 0);
    assertThat(startRun(producers)).isEqualTo(epoch + 1);

    assertThat(noteAfterCopy(producers, 3, 60, 0)).isEqualTo("round 3");
    assertThat(startRun(producers)).isEqualTo(epoch + 3);
  }

  @Test
  void aProducerThatHasRunHereTakesOnlyANewerNoteAfterAnAdoption() {
    var producers =
        new TransactionTable(
            TransactionsState.getDefaultInstance(), parts -> {}, Capacity.UNLIMITED);
    startRun(producers);

    assertThat(noteAfterCopy(producers, 3, 150, 0)).isEmpty();
    assertThat(noteAfterCopy(producers, 4, 90, 200)).isEmpty();
    assertThat(noteAfterCopy(producers, 5, 150, 200)).isEqualTo("round 5");
  }

  @Test
  void aGroupWithMembersKeepsItsOffsets() {
    copy(1, 5, 0);
    offsetAfter(GroupCommand.newBuilder().setJoin(JoinGroup.newBuilder().setMemberId("one")));
    assertThat(copy(2, 20, 0)).isEqualTo(5);
  }
}
