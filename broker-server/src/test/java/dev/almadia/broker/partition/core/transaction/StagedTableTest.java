// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.record.TransactionFields;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.Release;
import dev.almadia.internal.v1.StagedRange;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Logs that have lost their end, as after an unsafe recovery. */
class StagedTableTest {
  private static final String ID = TransactionId.of(1_000, 16, 5).toString();
  private final PartitionMachine machine = new PartitionMachine(view -> {}, () -> true);

  private void stage(long term, long index) {
    ProducedBatch batch =
        new ProducedBatch(ByteSlice.EMPTY, 3, 0, 0, true, RecordForm.PLAIN, RecordIds.NONE);
    byte[] payload =
        StoredBatches.write(
            new StoredBatches.Stored(
                0,
                0,
                0,
                ByteSlice.EMPTY,
                0,
                3,
                RecordForm.PLAIN,
                ByteSlice.EMPTY,
                ByteSlice.EMPTY,
                0,
                TransactionFields.ofStaged(
                    TransactionHandle.newBuilder().setId(ID).build(), batch)));
    machine.apply(
        Entry.seal(1, new EntryId(term, index), new EntryDraft(EntryKind.STAGED, 0, 0, payload)));
  }

  @Test
  void aReleaseLeavesOutAndCountsWhatTheLogNoLongerHolds() {
    DecisionPart.Builder part = DecisionPart.newBuilder().setId(ID);
    for (int index = 1; index <= 3; index++) {
      stage(1, index);
      part.addRangesBuilder().setTerm(1).setIndex(index).setRecordCount(3);
    }
    machine.restore(machine.checkpoint());
    stage(2, 2);

    ReleasePlan plan = new ReleasePlan(machine.staged(), List.of(part.build()), 0);

    assertThat(plan.release().getParts(0).getRangesList())
        .extracting(StagedRange::getIndex)
        .containsExactly(1L);
    assertThat(plan.released().get(0).getLostRecords()).isEqualTo(6);
  }

  @Test
  void aDecisionOfALaterTermIsNewThoughItsIndexIsLower() {
    DecisionPart.Builder part =
        DecisionPart.newBuilder().setId(ID).setDecisionTerm(1).setDecisionIndex(9);
    machine.staged().release(Release.newBuilder().addParts(part).build());

    assertThat(machine.staged().isReleased(part.setDecisionIndex(8).build())).isTrue();
    assertThat(machine.staged().isReleased(part.setDecisionTerm(2).build())).isFalse();
  }
}
