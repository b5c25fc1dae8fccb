// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.LineageState;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LineageTest {
  private static final Lineage SHARED = Lineage.EMPTY.with(7, 1).with(7, 2).with(8, 3);

  @Test
  void aHistoryHasEveryPositionThatItPassed() {
    assertThat(SHARED.contains(7, 1) && SHARED.contains(7, 2) && SHARED.contains(8, 3)).isTrue();
    assertThat(SHARED.last()).isEqualTo(8);
  }

  @Test
  void aCopyLacksWhatItsOriginalDidLaterInTheSameEpoch() {
    assertThat(SHARED.with(9, 4).with(9, 5).contains(8, 4)).isFalse();
  }

  @Test
  void twoCopiesThatReachTheSamePositionStayApart() {
    assertThat(SHARED.with(9, 4).contains(10, 4)).isFalse();
  }

  @Test
  void nothingIsRecordedWithoutAnEpoch() {
    assertThat(Lineage.EMPTY.with(Lineage.NONE, 5)).isEqualTo(Lineage.EMPTY);
    assertThat(SHARED.contains(Lineage.NONE, 0)).isFalse();
  }

  @Test
  void aLateRecordOfAnEarlierEpochNeitherMovesItNorTakesItBack() {
    assertThat(SHARED.with(7, 1)).isEqualTo(SHARED);
    assertThat(SHARED.with(7, 3).last()).isEqualTo(8);
  }

  @Test
  void theOldestEpochIsForgottenAtTheLimit() {
    LineageState.Builder full = LineageState.newBuilder();
    IntStream.rangeClosed(1, Lineage.EPOCHS_MAX)
        .forEach(epoch -> full.addEpochs(epoch).addEnds(epoch));
    Lineage next = new Lineage(full.build()).with(Integer.MAX_VALUE, 9_000);
    assertThat(next.state().getEpochsCount()).isEqualTo(Lineage.EPOCHS_MAX);
    assertThat(List.of(next.contains(1, 1), next.contains(2, 2), next.contains(2, 3)))
        .containsExactly(false, true, false);
  }
}
