// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RealTimeTest {
  private static final long MILLI = 1_000_000;
  private static final long HANG_MILLIS = 120_000;

  @Test
  void eventsHappenWhenTheyAreDueAndAnswersBetweenThem() {
    RealTime time = new RealTime();
    List<String> heard = new ArrayList<>();
    Runnable answer =
        () -> {
          heard.add("answer");
          time.loop().at(Math.max(60 * MILLI, time.nowNanos()), () -> heard.add("late"));
        };
    time.loop().at(30 * MILLI, () -> new Thread(() -> time.execute(answer)).start());
    time.loop().at(20 * MILLI, () -> heard.add("early"));

    assertThat(time.runUntil(HANG_MILLIS, () -> heard.size() == 3)).isTrue();

    assertThat(heard).containsExactly("early", "answer", "late");
    assertThat(time.nowNanos()).isGreaterThanOrEqualTo(60 * MILLI);
  }

  @Test
  void whatNeverHoldsIsGivenUpInTime() {
    RealTime time = new RealTime();
    assertThat(time.runUntil(50, () -> false)).isFalse();
    assertThat(time.nowNanos()).isGreaterThanOrEqualTo(50 * MILLI);
  }
}
