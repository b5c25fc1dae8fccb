// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static dev.almadia.broker.partition.core.segment.RollRules.Wait.FOR_SLOW_DISK;
import static dev.almadia.broker.partition.core.segment.RollRules.Wait.FOR_WRITERS;
import static dev.almadia.broker.partition.core.segment.RollRules.Wait.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class JournalLoadTest {
  private static final long RATE = 100;
  private static final long LONG_NANOS = TimeUnit.SECONDS.toNanos(10) + 1;

  private long nowNanos = -5;
  private long slowNanos;
  private long segmentBytes;
  private double processorLoad;
  private JournalLoad load = new JournalLoad(RATE, nowNanos);

  private void second(long bytes, long slowMs) {
    nowNanos += TimeUnit.SECONDS.toNanos(1);
    slowNanos += TimeUnit.MILLISECONDS.toNanos(slowMs);
    load.turn(nowNanos, bytes, segmentBytes, slowNanos, processorLoad);
  }

  private void writeSteadily(long bytes) {
    for (int second = 0; second < 10; second++) {
      second(bytes, 0);
    }
  }

  @Test
  void aFastDiskIsBusyAboveTheRateAndIsNeverSaturated() {
    second(RATE, 400);
    assertThat(load.isBusy()).isFalse();
    second(9 * RATE, 400);
    assertThat(load.isBusy()).isTrue();
    assertThat(load.saturatesMachine()).isFalse();
  }

  @Test
  void aSlowDiskIsSaturatedAboveAQuarterOfTheRate() {
    second(25, 1_000);
    assertThat(load.isBusy() || load.saturatesMachine()).isFalse();
    second(26, 600);
    assertThat(load.isBusy() && load.saturatesMachine()).isTrue();
  }

  @Test
  void smallEntriesCatchUpUnlessBusyWritersHadSlowRoundsInTheLastTurn() {
    processorLoad = 1;
    second(RATE, 0);
    assertThat(load.letsCatchUp(FOR_SLOW_DISK, LONG_NANOS)).isTrue();
    second(RATE, 600);
    assertThat(load.letsCatchUp(FOR_SLOW_DISK, 0)).isFalse();
    second(RATE, 0);
    assertThat(load.letsCatchUp(FOR_SLOW_DISK, LONG_NANOS)).isTrue();
    second(25, 600);
    assertThat(load.letsCatchUp(FOR_SLOW_DISK, LONG_NANOS)).isTrue();
  }

  @Test
  void aSaturatedMachinePausesOnlyTheSegmentsThatWaitForWriters() {
    assertThat(RollRules.Wait.values()).noneMatch(load::pauses);
    processorLoad = 1;
    second(9 * RATE, 1_000);
    assertThat(RollRules.Wait.values()).filteredOn(load::pauses).containsExactly(FOR_WRITERS);
    assertThat(RollRules.Wait.values())
        .filteredOn(wait -> load.letsCatchUp(wait, 0))
        .containsExactly(NEVER);
  }

  @Test
  void aSegmentThatIsFarBehindWaitsUntilTheWritersAreNoLongerBusy() {
    second(9 * RATE, 0);
    assertThat(load.letsCatchUp(FOR_WRITERS, LONG_NANOS - 1)).isTrue();
    assertThat(load.letsCatchUp(FOR_WRITERS, LONG_NANOS)).isFalse();
    second(RATE, 0);
    assertThat(load.letsCatchUp(FOR_WRITERS, LONG_NANOS)).isTrue();
  }

  @Test
  void fullProcessorsAreSaturatedAboveAQuarterOfTheRateThoughTheDiskIsFast() {
    processorLoad = 0.89;
    second(60, 0);
    assertThat(load.isBusy() || load.saturatesMachine()).isFalse();
    processorLoad = 0.91;
    second(25, 0);
    assertThat(load.isBusy() || load.saturatesMachine()).isFalse();
    second(26, 0);
    assertThat(load.isBusy() && load.saturatesMachine()).isTrue();
  }

  @Test
  void theWritersKeepTheDiskForTenSecondsAfterItWasSlow() {
    second(60, 900);
    for (int second = 1; second < 10; second++) {
      second(90, 0);
      assertThat(load.saturatesMachine()).isTrue();
    }
    second(90, 0);
    assertThat(load.isBusy() || load.saturatesMachine()).isFalse();
  }

  @Test
  void segmentsThatOutpaceTheWritersPauseOnlyTheirCatchingUp() {
    writeSteadily(30);
    segmentBytes += 45;
    second(30, 900);
    assertThat(load.strainsMachine()).isTrue();
    assertThat(load.saturatesMachine()).isFalse();
    second(30, 100);
    assertThat(load.isBusy() || load.strainsMachine() || load.saturatesMachine()).isFalse();
  }

  @Test
  void segmentsThatOnlyOutpaceWritersWhichTheyHoldBackMustWait() {
    writeSteadily(50);
    segmentBytes += 45;
    second(30, 900);
    assertThat(load.saturatesMachine()).isTrue();
  }

  @Test
  void aBurstGetsASlowDiskWhateverTheSegmentsHaveWritten() {
    segmentBytes += 45;
    second(30, 900);
    assertThat(load.saturatesMachine()).isTrue();
  }

  private int secondsOfSaturation() {
    int seconds = 0;
    for (second(60, 900); load.saturatesMachine(); second(90, 0)) {
      seconds++;
    }
    return seconds;
  }

  @Test
  void theWaitDoublesUpToFiveMinutesWhileEachReturnSaturatesTheDisk() {
    assertThat(IntStream.range(0, 7).map(each -> secondsOfSaturation()))
        .containsExactly(10, 20, 40, 80, 160, 300, 300);
    writeSteadily(30);
    assertThat(secondsOfSaturation()).isEqualTo(10);
  }

  @Test
  void theWaitEndsWithTheBurst() {
    second(60, 900);
    second(0, 0);
    assertThat(load.isBusy() || load.saturatesMachine()).isFalse();
  }

  @Test
  void segmentsWithoutARateNeverWait() {
    load = new JournalLoad(0, nowNanos);
    second(9 * RATE, 1_000);
    assertThat(load.isBusy() || load.saturatesMachine()).isFalse();
  }
}
