// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MeterTest {
  private static final long MILLI = 1_000_000;

  private final Meter meter = new Meter(0);

  /** A record each 10 ms from one moment to another, acknowledged so long after it was due. */
  private void serve(long fromMillis, long toMillis, long latencyMillis) {
    for (long due = fromMillis; due < toMillis; due += 10) {
      meter.due(due * MILLI);
      meter.acknowledged(due * MILLI, (due + latencyMillis) * MILLI);
    }
  }

  @Test
  void serviceIsBackWhenItIsAsUsualForTwoSeconds() {
    serve(0, 1_000, 5);
    serve(1_000, 3_000, 2_000);
    serve(3_000, 4_900, 5);
    assertThat(meter.recoveryMillis(1_500 * MILLI)).isEmpty();
    serve(4_900, 5_000, 5);
    assertThat(meter.recoveryMillis(1_500 * MILLI)).hasValue(1_500);
    assertThat(meter.recoveryMillis(3_200 * MILLI)).isEmpty();
  }

  @Test
  void aRecordWithoutAnswerIsNotServed() {
    serve(0, 1_000, 5);
    meter.due(1_000 * MILLI);
    serve(1_100, 4_000, 5);
    assertThat(meter.recoveryMillis(900 * MILLI)).hasValue(200);
    assertThat(meter.disturbedMillis(0, 4_000 * MILLI)).isEqualTo(100);
  }

  @Test
  void theLatencyOfAnIntervalCountsUnansweredRecordsAsTheSlowest() {
    serve(0, 1_000, 900);
    serve(1_000, 1_800, 5);
    serve(1_800, 1_900, 70);
    for (long due = 1_900; due < 2_000; due += 10) {
      meter.due(due * MILLI);
    }
    assertThat(meter.latencyMillis(1_000 * MILLI, 2_000 * MILLI, 0.8)).isEqualTo(5);
    assertThat(meter.latencyMillis(1_000 * MILLI, 2_000 * MILLI, 0.9)).isEqualTo(70);
    assertThat(meter.latencyMillis(1_000 * MILLI, 2_000 * MILLI, 0.95)).isInfinite();
  }

  @Test
  void anIntervalWithoutRecordsIsNotFast() {
    assertThat(meter.latencyMillis(1_000 * MILLI, 2_000 * MILLI, 0.9)).isInfinite();
  }

  @Test
  void eachSecondTellsWhatWasDueInItAndWhatCame() {
    serve(0, 1_000, 1_200);
    serve(1_000, 2_000, 10);
    meter.due(1_500 * MILLI);
    meter.failed(1_500 * MILLI, 9_000 * MILLI);
    assertThat(meter.seconds()).hasSize(3);
    Meter.Second second = meter.seconds().get(1);
    assertThat(second.due()).isEqualTo(101);
    assertThat(second.failed()).isEqualTo(1);
    assertThat(second.acknowledged()).isEqualTo(99 + 80);
    assertThat(second.slowestMillis()).isEqualTo(10.0);
    assertThat(meter.seconds().get(0).medianMillis()).isEqualTo(1_200.0);
  }
}
