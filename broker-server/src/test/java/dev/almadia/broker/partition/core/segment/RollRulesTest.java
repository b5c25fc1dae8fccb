// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.segment.RollRules.Unrolled;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.Durability;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.TopicConfig;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RollRulesTest {
  private static final long MINUTE_MS = 60_000;
  private static final long MIB = 1 << 20;
  private static final long FULL = SegmentLimits.DEFAULT.bytes();
  private static final int SMALL = 16 << 10;
  private static final int LARGE = 128 << 10;

  private final TopicConfig.Builder config =
      TopicConfig.newBuilder().setRetentionTimeMs(-1).setRetentionBytes(-1).setRetentionRecords(-1);

  private RollRules rules() {
    return new RollRules(config.build(), SegmentLimits.DEFAULT);
  }

  private static Unrolled log(long bytes, int batchBytes, long minutes) {
    return new Unrolled(bytes, bytes >> 10, bytes / batchBytes, minutes * MINUTE_MS);
  }

  @Test
  void aPartitionGetsAnOpenSegmentFromOneMebibyteInFiveMinutes() {
    assertThat(rules().wantsOpenSegment(log(MIB, SMALL, 5))).isTrue();
    assertThat(rules().wantsOpenSegment(log(MIB, SMALL, 6))).isFalse();
    assertThat(rules().wantsOpenSegment(log(MIB / 8, SMALL, 0))).isFalse();
  }

  @Test
  void recordsThatRetentionRemovesSoonAreNotWrittenAgain() {
    Unrolled log = log(10 * FULL, SMALL, 10);
    config.setRetentionTimeMs(60 * MINUTE_MS);
    assertThat(rules().wantsOpenSegment(log) || rules().isDue(log, 0, () -> 0)).isFalse();
    config.setRetentionTimeMs(-1).setRetentionBytes(60 * FULL);
    assertThat(rules().wantsOpenSegment(log) || rules().isDue(log, 0, () -> 0)).isFalse();
    config.setRetentionBytes(70 * FULL);
    assertThat(rules().wantsOpenSegment(log) && rules().isDue(log, 0, () -> 0)).isTrue();
  }

  @Test
  void aTieredTopicGetsAnOpenSegmentWhateverItsBatchesAndRetention() {
    config.setTiering(Tiering.TIERING_ON).setRetentionTimeMs(MINUTE_MS);
    assertThat(rules().wantsOpenSegment(log(FULL, LARGE, 1))).isTrue();
  }

  @Test
  void theOpenSegmentOfATieredTopicNeverWaitsForWriters() {
    assertThat(rules().waitOf(log(FULL, LARGE, 1))).isEqualTo(RollRules.Wait.FOR_WRITERS);
    config.setTiering(Tiering.TIERING_ON);
    assertThat(rules().waitOf(log(FULL, LARGE, 1))).isEqualTo(RollRules.Wait.NEVER);
  }

  @Test
  void anOpenSegmentWaitsForWritersOnlyIfTheStoreKeepsItsBatchesInTheJournal() {
    int keptBytes = 12 << 10;
    assertThat(rules().waitOf(log(100L * keptBytes, keptBytes, 1)))
        .isEqualTo(RollRules.Wait.FOR_WRITERS);
    assertThat(rules().waitOf(log(100L * keptBytes, keptBytes / 100 * 99, 1)))
        .isEqualTo(RollRules.Wait.FOR_SLOW_DISK);
  }

  @Test
  void onlyANewSegmentIsOnTrialAndNotOneThatHasJustBecomeFull() {
    assertThat(rules().isOnTrial(false, 0)).isTrue();
    assertThat(rules().isOnTrial(false, MINUTE_MS)).isFalse();
    assertThat(rules().isOnTrial(true, 0)).isFalse();
  }

  @Test
  void compactedAndBufferedTopicsGetNone() {
    config.setCompaction(Compaction.COMPACTION_ON);
    assertThat(rules().wantsOpenSegment(log(FULL, SMALL, 1))).isFalse();
    config.clearCompaction().setDurability(Durability.DURABILITY_QUORUM_BUFFERED);
    assertThat(rules().wantsOpenSegment(log(FULL, SMALL, 1))).isFalse();
  }

  @Test
  void aFullLogRollsAtOnceIfThatMakesWayForAnOpenSegment() {
    assertThat(rules().isDue(log(FULL, SMALL, 0), 0, () -> 0)).isTrue();
    assertThat(rules().isDue(log(FULL - 1, SMALL, 60), 0, () -> 0)).isFalse();
    config.setDurability(Durability.DURABILITY_QUORUM_BUFFERED);
    assertThat(rules().isDue(log(FULL, SMALL, 4), 0, () -> 0)).isFalse();
    assertThat(rules().isDue(log(FULL, SMALL, 5), 0, () -> 0)).isTrue();
  }

  @Test
  void largeBatchesRollOnlyToFreeWastefulFiles() {
    Unrolled log = log(80 * FULL, LARGE, 60);
    assertThat(rules().wantsOpenSegment(log)).isFalse();
    assertThat(rules().rollsForWaste(log)).isTrue();
    assertThat(rules().isDue(log, 0, () -> 71 * FULL)).isFalse();
    assertThat(rules().isDue(log, 0, () -> 70 * FULL)).isTrue();
  }

  @Test
  void theStoreWaitsOnlyAWhileForARollThatMayNeverBeDue() {
    assertThat(rules().awaitsRollForWaste(log(2 * FULL, LARGE, 14), 0)).isTrue();
    assertThat(rules().awaitsRollForWaste(log(2 * FULL, LARGE, 15), 0)).isFalse();
  }

  @Test
  void rollsByAgeNeverFillTheListInAHundredYears() {
    int segments = 0;
    for (long ms = 0; ms < TimeUnit.DAYS.toMillis(36_500); segments++) {
      ms += rules().openMs(FULL / 8, segments);
    }
    assertThat(segments).isLessThan(SegmentList.SEGMENTS_MAX / 2);
  }

  @Test
  void aSmallSegmentStaysOpenForAnHour() {
    assertThat(rules().openMs(FULL / 8, 0)).isEqualTo(5 * MINUTE_MS);
    assertThat(rules().openMs(FULL / 8 - 1, 0)).isEqualTo(60 * MINUTE_MS);
  }

  @Test
  void theStoreWaitsOnlyForLargeBatchesThatWouldBeRolled() {
    Unrolled enough = log(FULL / 8, LARGE, 5);
    Unrolled few = log(FULL / 9, LARGE, 5);
    assertThat(rules().rollsForWaste(enough) && rules().isDue(enough, 0, () -> 0)).isTrue();
    assertThat(rules().rollsForWaste(few) || rules().isDue(few, 0, () -> 0)).isFalse();
    assertThat(rules().isDue(enough, 0, () -> Long.MAX_VALUE)).isFalse();
  }

  @Test
  void aTieredSegmentMayStayOpenForItsWholeLagUnlessItIsFull() {
    assertThat(rules().isAbandoned(false, 70 * MINUTE_MS, 0)).isFalse();
    assertThat(rules().isAbandoned(false, 71 * MINUTE_MS, 0)).isTrue();
    config.setTiering(Tiering.TIERING_ON);
    assertThat(rules().isAbandoned(false, 600 * MINUTE_MS, 0)).isFalse();
    assertThat(rules().isAbandoned(true, 11 * MINUTE_MS, 0)).isTrue();
  }
}
