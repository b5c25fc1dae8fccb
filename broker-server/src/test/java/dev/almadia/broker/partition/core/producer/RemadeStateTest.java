// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentSummary;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.QueueStep;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.log.LogStart;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a partition's state has after its checkpoint was lost. */
class RemadeStateTest {
  private static final LogStart START = new LogStart(new EntryId(1, 50), 40, 0);

  private static SegmentSummary file(String name, long firstOffset, long endOffset) {
    return new SegmentSummary(
        Segment.newBuilder()
            .setName(name)
            .setFirstOffset(firstOffset)
            .setEndOffset(endOffset)
            .setUploaded(true)
            .build(),
        true,
        true);
  }

  private static PartitionMachine restored(RemadeState state) {
    PartitionMachine machine = new PartitionMachine(view -> {}, () -> false);
    machine.restore(state.checkpoint());
    return machine;
  }

  @Test
  void theNewestFilesAreListedUpToTheLog() {
    Map<String, SegmentSummary> files =
        Map.of(
            "1-0-a",
            file("1-0-a", 5, 20),
            "1-1-b",
            file("1-1-b", 22, 37),
            "1-2-c",
            file("1-2-c", 8, 18));
    RemadeState state = new RemadeState(START, null, visitor -> {});

    assertThat(state.addSegments(List.of("1-0-a", "1-1-b", "1-2-c", "1-3-d"), files::get))
        .containsExactly("1-3-d");

    SegmentList list = restored(state).segments().list();
    assertThat(list.segments())
        .extracting(Segment::getName, Segment::getFirstOffset, Segment::getEndOffset)
        .containsExactly(tuple("1-2-c", 5L, 18L), tuple("1-1-b", 18L, 40L));
    assertThat(list.uploadedCount()).isZero();
    assertThat(list.isRemade()).isTrue();
  }

  @Test
  void aQueueWithoutItsFirstStepsLeavesNothingThatEarlierVersionsRefuse() {
    byte[] step =
        PartitionControl.newBuilder()
            .setQueues(
                QueueChange.newBuilder()
                    .addSteps(QueueStep.newBuilder().setQueueId(1).setNumber(7)))
            .build()
            .toByteArray();
    Entry entry =
        Entry.seal(1024, new EntryId(1, 51), new EntryDraft(EntryKind.CONTROL, 40, 0, step));

    PartitionMachine machine = restored(new RemadeState(START, null, List.of(entry)::forEach));

    assertThat(machine.queues().queues()).isEmpty();
    assertThat(machine.queues().hasGaps()).isFalse();
    assertThat(machine.kafka().state().getHasGaps()).isFalse();
  }
}
