// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.almadia.cli.text.Table;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The figures of a load, in virtual time. */
class LoadStatsTest {
  private final LoadTimeOptions time = new LoadTimeOptions();
  private long nanos = 1;

  /** Finishes 25 records a second, and closes the intervals as the runner does. */
  private JsonObject figuresOfLoad() {
    LoadStats stats = new LoadStats(time, 0, false, () -> nanos);
    long endNanos = stats.endNanos();
    while (nanos < endNanos) {
      stats.done(1, 1_000);
      nanos += Duration.ofMillis(40).toNanos();
      var unused = stats.nextInterval();
    }
    return report(stats, false);
  }

  /** Finishes batches of 125 records, the first after 10 ms, and ends with the last one. */
  private LoadStats afterBatches(long rate, int batches, long gapMs) {
    LoadStats stats = new LoadStats(time, rate, false, () -> nanos);
    for (int i = 0; i < batches; i++) {
      nanos = stats.startNanos() + Duration.ofMillis(i * gapMs).toNanos();
      var unused = stats.nextInterval();
      nanos += Duration.ofMillis(10).toNanos();
      stats.done(125, 125_000);
    }
    return stats;
  }

  private static JsonObject report(LoadStats stats, boolean fromFirst) {
    var unused = stats.lastInterval();
    JsonObject tree = new JsonObject();
    stats.addThroughput(tree, new Table("FIGURE", "VALUE"), fromFirst);
    stats.addIntervals(tree);
    tree.addProperty("all", stats.allRecords());
    return tree;
  }

  @Test
  void theDurationBeginsAfterTheWarmupWhichIsInNoFigure() {
    time.warmup = Duration.ofSeconds(4);
    time.duration = Duration.ofSeconds(1);

    JsonObject told = figuresOfLoad();

    assertThat(told.get("all").getAsLong()).isEqualTo(125);
    assertThat(told.get("records").getAsLong()).isEqualTo(25);
  }

  @Test
  void eachIntervalCountsOnlyItsOwnRecords() {
    time.warmup = Duration.ofSeconds(1);
    time.duration = Duration.ofSeconds(1);
    time.interval = Duration.ofMillis(200);

    assertThat(figuresOfLoad().getAsJsonArray("intervals"))
        .extracting(each -> each.getAsJsonObject().get("recordsPerSecond").getAsDouble())
        .containsExactly(25.0, 25.0, 25.0, 25.0, 25.0);
  }

  @Test
  void theLastIntervalIsReportedAlthoughTheOthersClosedLate() {
    time.duration = Duration.ofMillis(2_910);
    time.interval = Duration.ofMillis(970);

    assertThat(figuresOfLoad().getAsJsonArray("intervals")).hasSize(3);
  }

  @Test
  void thePauseAfterTheLastBatchCountsAtAFixedRate() {
    time.interval = Duration.ofSeconds(1);

    JsonObject told = report(afterBatches(500, 12, 250), false);

    assertThat(told.get("recordsPerSecond").getAsDouble()).isEqualTo(500);
    assertThat(told.getAsJsonArray("intervals"))
        .extracting(each -> each.getAsJsonObject().get("recordsPerSecond").getAsDouble())
        .containsExactly(500.0, 500.0, 500.0);
  }

  @Test
  void thePauseAfterTheLastBatchEndsWithTheDuration() {
    time.duration = Duration.ofSeconds(5);

    JsonObject told = report(afterBatches(10, 1, 0), false);

    assertThat(told.get("seconds").getAsDouble()).isEqualTo(5);
    assertThat(told.get("recordsPerSecond").getAsDouble()).isEqualTo(25);
  }

  @Test
  void aLoadBehindItsScheduleEndsWithItsLastAck() {
    JsonObject told = report(afterBatches(500, 2, 990), false);

    assertThat(told.get("recordsPerSecond").getAsDouble()).isEqualTo(250);
  }

  @Test
  void aReaderThatFollowsAWriterReportsTheRateOfThatWriter() {
    JsonObject told = report(afterBatches(0, 12, 250), true);

    assertThat(told.get("records").getAsLong()).isEqualTo(1_500);
    assertThat(told.get("recordsPerSecond").getAsDouble()).isEqualTo(500);
    assertThat(told.get("megabytesPerSecond").getAsDouble()).isEqualTo(0.5);
  }

  @Test
  void aReaderOfOneBatchCountsFromItsOwnStart() {
    JsonObject told = report(afterBatches(0, 1, 0), true);

    assertThat(told.get("recordsPerSecond").getAsDouble()).isEqualTo(12_500);
  }
}
