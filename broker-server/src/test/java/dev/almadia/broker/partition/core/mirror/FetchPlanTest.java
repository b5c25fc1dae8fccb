// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.mirror;

import static dev.almadia.broker.partition.core.mirror.SourceAnswers.batch;
import static dev.almadia.broker.partition.core.mirror.SourceAnswers.records;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FetchPlanTest {
  private static final MirrorOrigin ORIGIN = MirrorOrigin.newBuilder().setRevision(1).build();
  private static final TopicConfig COMPACTED =
      TopicConfig.newBuilder()
          .setCompaction(Compaction.COMPACTION_ON)
          .setCompactionDeletesMs(60_000)
          .build();

  private MirrorState logged =
      MirrorEntry.switchOn(MirrorState.getDefaultInstance(), ORIGIN).stamp().getState();
  private FetchPlan plan = new FetchPlan(logged);
  private TopicConfig config = TopicConfig.getDefaultInstance();
  private long nowMs;

  private FetchPlan.Step take(Fetched fetched) {
    nowMs += 1_000;
    FetchPlan.Step step = plan.take(fetched, nowMs, config);
    for (MirrorEntry entry : step.entries()) {
      assertThat(entry.stamp().getFromOffset()).isEqualTo(logged.getCopiedOffset());
      logged = entry.stamp().getState();
    }
    return step;
  }

  private String noteAfter(Fetched fetched) {
    return take(fetched).note().getCode();
  }

  private void failOver() {
    plan = new FetchPlan(logged);
  }

  @BeforeEach
  void copyThreeRecords() {
    take(records("first", 0, 3, batch("a", 0, 1, 2)));
  }

  @Test
  void aNewSessionCopiesNothingBeforeItHasShownTheLastRecord() {
    take(records("second", 0, 4, batch("a", 3)));
    assertThat(logged.getCopiedOffset()).isEqualTo(3);
    assertThat(plan.offset()).isEqualTo(2);

    take(records("second", 0, 4, batch("a", 0, 1, 2), batch("a", 3)));
    assertThat(plan.offset()).isEqualTo(logged.getCopiedOffset()).isEqualTo(4);
  }

  @Test
  void aQuotaDoesNotMakeThePlanFetchItsLastRecordAgain() {
    assertThat(noteAfter(new Fetched.Failed(MirrorCode.SOURCE_THROTTLED.note("quota"))))
        .isEqualTo("SOURCE_THROTTLED");
    assertThat(plan.offset()).isEqualTo(3);

    take(new Fetched.Failed(MirrorCode.SOURCE_UNREACHABLE.note("gone")));
    assertThat(plan.offset()).isEqualTo(2);
  }

  @Test
  void anotherLastRecordStopsTheCopyEvenAfterAFailoverAndATrim() {
    failOver();
    assertThat(noteAfter(records("second", 0, 5, batch("b", 2, 3, 4))))
        .isEqualTo("SOURCE_DIVERGED");

    failOver();
    take(new Fetched.OutOfRange(new SourceRange(3, 5, 5)));
    assertThat(noteAfter(records("third", 3, 5, batch("b", 2, 3, 4)))).isEqualTo("SOURCE_DIVERGED");
    assertThat(logged.getCopiedOffset()).isEqualTo(3);
    assertThat(logged.getStartOffset()).isZero();
  }

  @Test
  void aStaleLeadersRefusalEndsWhenTheLastRecordIsShown() {
    assertThat(noteAfter(new Fetched.OutOfRange(new SourceRange(0, 1, 1))))
        .isEqualTo("SOURCE_DIVERGED");
    assertThat(noteAfter(records("second", 0, 3, batch("a", 2)))).isEmpty();
    assertThat(logged.getDiverged()).isFalse();
  }

  @Test
  void aLowerHighWatermarkOnlyWaitsButALostLastRecordStops() {
    failOver();
    assertThat(noteAfter(records("second", 0, 2))).isEqualTo("SOURCE_BEHIND");
    assertThat(plan.offset()).isEqualTo(3);
    assertThat(noteAfter(records("second", 0, 2))).isEqualTo("SOURCE_BEHIND");

    take(records("second", 0, 2));
    assertThat(noteAfter(new Fetched.OutOfRange(new SourceRange(0, 2, 2))))
        .isEqualTo("SOURCE_DIVERGED");
  }

  @Test
  void onlyCompactionExcusesAMissingLastRecord() {
    failOver();
    assertThat(noteAfter(records("second", 0, 6, batch("a", 5)))).isEqualTo("SOURCE_DIVERGED");

    config = COMPACTED;
    assertThat(noteAfter(records("second", 0, 6, batch("a", 5)))).isEmpty();
    assertThat(logged.getCopiedOffset()).isEqualTo(6);
  }

  @Test
  void aGapAfterALongLagMayHaveHeldATombstone() {
    config = COMPACTED;
    take(records("first", 0, 6, batch("a", 5)));
    assertThat(logged.getMayLackTombstones()).isFalse();

    nowMs += 60_000;
    take(records("first", 0, 9, batch("a", 8)));
    assertThat(logged.getMayLackTombstones()).isTrue();
  }

  @Test
  void onlyAComparisonFromAfterTheLastRiskyGapClearsIt() {
    config = COMPACTED;
    nowMs += 60_000;
    take(records("first", 0, 9, batch("a", 5)));
    take(records("first", 0, 9, batch("a", 8)));

    plan.noteEqual(6);
    take(records("first", 0, 9));
    assertThat(logged.getMayLackTombstones()).isTrue();

    plan.noteEqual(9);
    take(records("first", 0, 9));
    assertThat(logged.getMayLackTombstones()).isFalse();
  }

  @Test
  void retentionThatOvertakesMovesStartAndEndInOneEntry() {
    take(new Fetched.OutOfRange(new SourceRange(10, 10, 10)));
    assertThat(plan.offset()).isEqualTo(10);

    assertThat(take(records("first", 10, 10)).entries())
        .extracting(MirrorEntry::firstOffset)
        .containsExactly(9L);
    assertThat(
            List.of(logged.getStartOffset(), logged.getCopiedOffset(), logged.getMissedOffsets()))
        .containsExactly(10L, 10L, 7L);
  }

  @Test
  void aStartThatFallsAgainSkipsNothing() {
    take(new Fetched.OutOfRange(new SourceRange(10, 11, 11)));
    take(records("second", 0, 11, batch("a", 10)));
    assertThat(logged.getCopiedOffset()).isEqualTo(3);
    assertThat(plan.offset()).isEqualTo(2);
  }

  @Test
  void aPromotionSkipsTheOffsetsBehindAnOpenTransaction() {
    var waiting =
        new Fetched.Records(new SourceRange(0, 3, 20), ByteSlice.EMPTY, List.of(), "first");
    take(waiting);
    assertThat(noteAfter(waiting)).isEqualTo("OPEN_TRANSACTION");

    MirrorEntry off =
        MirrorEntry.switchOff(logged, ORIGIN.toBuilder().setRevision(2).setSkipOffsets(5).build());
    assertThat(off.stamp().getState().getWriteOffset())
        .isEqualTo(off.firstOffset() + 1)
        .isEqualTo(25);
  }

  @Test
  void theLagEndsIfTheSourceLosesWhatWasNotCopiedYet() {
    take(records("first", 0, 9, batch("a", 3)));
    take(records("second", 0, 4));
    assertThat(take(records("second", 0, 4, batch("a", 3))).state().getCaughtUpMs())
        .isEqualTo(nowMs);
  }

  @Test
  void theLagCountsFromWhenTheSourceHadWhatIsCopiedNow() {
    assertThat(take(records("first", 0, 5, batch("a", 3))).state().getCaughtUpMs())
        .isEqualTo(1_000);
    assertThat(take(records("first", 0, 9, batch("a", 4))).state().getCaughtUpMs())
        .isEqualTo(2_000);
  }

  @Test
  void fillersAtOneOffsetDifferIfTheirHistoriesDo() throws Exception {
    MirrorState shorter = logged;
    take(records("first", 0, 4, batch("a", 3)));
    assertThat(fillerAfter(logged))
        .isEqualTo(fillerAfter(logged))
        .isNotEqualTo(fillerAfter(shorter));
  }

  private static RecordPrint fillerAfter(MirrorState state) throws Exception {
    return RecordPrint.first(
        KafkaBatches.split(MirrorEntry.until(state.getCopiedOffset(), 20, state).batch().records())
            .get(0),
        19);
  }

  @Test
  void impossibleOffsetsAreNotRemembered() {
    assertThat(take(records("first", 0, Long.MAX_VALUE)).state().getSourceEndOffset()).isEqualTo(3);
  }

  @Test
  void aBatchAboveTenMebibytesStopsAtItsOffset() {
    MirrorNote note =
        take(records("first", 0, 5, batch("a", 3), batch("x".repeat(10 << 20), 4))).note();
    assertThat(note)
        .isEqualTo(
            MirrorCode.BAD_BATCH.note(
                "the batch at offset 4 cannot be copied: it is larger than 10 MiB"));
    assertThat(logged.getCopiedOffset()).isEqualTo(4);
  }

  private void adopt() {
    MirrorOrigin origin = ORIGIN.toBuilder().setAdoptedMs(1).build();
    config = config.toBuilder().setMirroredFrom(origin).build();
    logged =
        MirrorEntry.switchOn(logged.toBuilder().setCaughtUpMs(1).build(), origin)
            .stamp()
            .getState();
    failOver();
  }

  @Test
  void anAdoptedLogKeepsItsEarlierRecordsUntilTheSourceRemovesOne() {
    adopt();
    take(records("first", 2, 4, batch("a", 2, 3)));
    failOver();
    take(records("second", 2, 5, batch("a", 3, 4)));
    assertThat(logged.getCopiedOffset()).isEqualTo(5);
    assertThat(logged.getStartOffset()).isNotPositive();

    failOver();
    take(records("third", 3, 5, batch("a", 4)));
    assertThat(logged.getStartOffset()).isEqualTo(3);
  }

  @Test
  void aLateAdoptionMayMissTombstonesButNotInSkippedOffsets() {
    config = COMPACTED;
    KafkaBatch filler =
        KafkaBatches.split(MirrorEntry.until(3, 20, logged).batch().records()).get(0);
    nowMs += 60_000;
    adopt();
    take(records("first", 0, 23, batch("a", 2), filler, batch("a", 20)));
    assertThat(logged.getCopiedOffset()).isEqualTo(21);
    assertThat(logged.getMayLackTombstones()).isFalse();

    take(records("first", 0, 23, batch("a", 22)));
    assertThat(logged.getMayLackTombstones()).isTrue();
  }

  @Test
  void anAdoptedLogIsNotTrimmedWithoutProof() {
    logged =
        MirrorEntry.switchOn(logged, ORIGIN.toBuilder().setAdoptedMs(1).build()).stamp().getState();
    failOver();
    take(new Fetched.OutOfRange(new SourceRange(10, 10, 10)));
    assertThat(noteAfter(records("first", 10, 10))).isEqualTo("SOURCE_DIVERGED");
    assertThat(logged.getStartOffset()).isZero();
  }
}
