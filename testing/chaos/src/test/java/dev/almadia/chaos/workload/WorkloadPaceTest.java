// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WorkloadPaceTest {
  private static final int TURNS = 100_000;

  private final WorkloadPace pace = new WorkloadPace();

  private long turnsTaken() {
    return IntStream.range(0, TURNS).filter(turn -> !pace.skipsTurn()).count();
  }

  @Test
  void theFullPaceSkipsNoTurn() {
    assertThat(turnsTaken()).isEqualTo(TURNS);
  }

  /** The limits are over fourteen standard deviations from the mean. */
  @Test
  void clientsTakeTheShareOfTheirTurnsThatThePaceNames() {
    pace.set(25);
    assertThat(turnsTaken()).isBetween(23_000L, 27_000L);
  }
}
