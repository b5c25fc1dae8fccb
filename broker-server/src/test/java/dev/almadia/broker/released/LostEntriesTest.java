// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.queue.QueueTable;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.transaction.AbortedRanges.Fate;
import dev.almadia.broker.partition.core.transaction.KafkaTransactionTable;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.QueueStep;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.StateMachine;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Takes entries out of the random logs, one place after the other. */
@Tag("integration")
class LostEntriesTest {
  private static final int ENTRIES = 60;

  static Stream<ReleasedLog> logs() {
    return Stream.of(
        StagedEntries.mixed(ENTRIES),
        SegmentEntries.mixed(ENTRIES),
        QueueEntries.mixed(ENTRIES),
        MirroredEntries.mixed(ENTRIES),
        GroupCommands.mixed(ENTRIES));
  }

  /** The logs that lack one entry, or a run of four. */
  private static Stream<ReleasedLog> withGaps(ReleasedLog log) {
    return LongStream.rangeClosed(1, ENTRIES)
        .boxed()
        .flatMap(first ->
            Stream.of(
                LostEntries.in(log, index -> index == first),
                LostEntries.in(log, index -> index >= first && index < first + 4)));
  }

  private static PartitionMachine applied(ReleasedLog log) {
    PartitionMachine machine = (PartitionMachine) ReleasedLog.newMachine(log.groupId());
    log.entries().forEach(machine::apply);
    return machine;
  }

  @ParameterizedTest
  @MethodSource("logs")
  void aReplayAndARestartAgreeAfterAnyGap(ReleasedLog whole) {
    withGaps(whole)
        .forEach(log -> {
          StateMachine restarted = ReleasedLog.newMachine(log.groupId());
          restarted.restore(log.middleState());
          log.entries().stream().skip(log.middle()).forEach(restarted::apply);
          assertThat(ReleasedLog.hashOf(restarted)).isEqualTo(log.hash());
        });
  }

  @Test
  void noGapShowsAnAbortedBatch() {
    // Without trims and rolls, the table forgets no range.
    ReleasedLog made = SegmentEntries.mixed(ENTRIES);
    ReleasedLog whole =
        ReleasedLog.of(
            "batches",
            made.groupId(),
            0,
            new byte[0],
            made.entries().stream().filter(entry -> entry.kind() == EntryKind.DATA).toList());
    List<Long> hidden = offsetsOf(whole, false);
    assertThat(hidden).isNotEmpty();

    withGaps(whole)
        .forEach(log ->
            assertThat(offsetsOf(log, true)).isNotEmpty().doesNotContainAnyElementsOf(hidden));
  }

  private static List<Long> offsetsOf(ReleasedLog log, boolean isShown) {
    KafkaTransactionTable table = applied(log).kafka();
    return log.entries().stream()
        .filter(entry -> entry.kind() == EntryKind.DATA)
        .map(entry -> StoredBatches.read(entry.payload()))
        .filter(KafkaBatches::isTransactional)
        .filter(batch ->
            isShown == shows(table, KafkaBatches.first(batch).producerId(), batch.firstOffset()))
        .map(StoredBatches.Stored::firstOffset)
        .toList();
  }

  private static boolean shows(KafkaTransactionTable table, long producerId, long offset) {
    return !table.isOpen(producerId, offset)
        && table.aborted().fateOf(producerId, offset) == Fate.NOT_ABORTED;
  }

  @Test
  void aQueueSkipsNoJobOfALostStep() {
    QueueTable table = new QueueTable();
    table.apply(step(1, 10));
    table.allowGaps();

    table.apply(step(3, 30));
    assertThat(table.queues().get(1L).oldestOffset()).isEqualTo(10);

    table.apply(step(2, 15));
    assertThat(table.queues().get(1L).oldestOffset()).isEqualTo(15);
  }

  @Test
  void aSegmentBehindALostTrimLeavesNoHoleInTheList() {
    CommandLog log = new CommandLog(MetadataImage.FIRST_PARTITION_RAFT_GROUP);
    log.add(EntryKind.CONTROL, 30, roll(0, 0));
    log.add(
        EntryKind.CONTROL, 30, PartitionControl.newBuilder().setReadFrom(20).build().toByteArray());
    log.add(EntryKind.CONTROL, 30, roll(1, 20));

    PartitionMachine machine = applied(LostEntries.in(log.named("a trim"), index -> index == 2));

    assertThat(machine.firstOffset(0)).isEqualTo(20);
  }

  private static byte[] roll(long version, long firstOffset) {
    PartitionControl.Builder control = PartitionControl.newBuilder();
    control
        .getSegmentsBuilder()
        .setVersion(version)
        .getSegmentBuilder()
        .setFirstOffset(firstOffset)
        .setEndOffset(firstOffset + 10);
    return control.build().toByteArray();
  }

  private static QueueChange step(long number, long nextOffset) {
    return QueueChange.newBuilder()
        .addSteps(QueueStep.newBuilder().setQueueId(1).setNumber(number).setNextOffset(nextOffset))
        .build();
  }
}
