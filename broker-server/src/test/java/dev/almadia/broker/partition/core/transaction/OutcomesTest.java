// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.OutcomesState;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.TransactionState;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OutcomesTest {
  private static final long DAY_MS = 86_400_000;
  private final Outcomes outcomes = new Outcomes(OutcomesState.getDefaultInstance());

  private static TransactionId due(long deadlineMs) {
    return TransactionId.of(deadlineMs, 16, 1);
  }

  @Test
  void anIdCarriesItsDeadlineAndItsLog() {
    Random random = new Random(1);
    for (int i = 0; i < 1_000; i++) {
      long deadlineMs = random.nextLong(1L << 44);
      long log = random.nextLong(1L << 35);
      TransactionId id =
          TransactionId.of(TransactionId.of(deadlineMs, log, random.nextLong(1L << 48)).toString());
      assertThat(List.of(id.deadlineMs(), id.log())).containsExactly(deadlineMs, log);
      assertThat(id).isGreaterThan(due(deadlineMs - 1));
      TransactionId kafka = TransactionId.of(TransactionId.ofKafka(deadlineMs, log, i).toString());
      assertThat(List.of(kafka.deadlineMs(), kafka.log())).containsExactly(deadlineMs, log);
      assertThat(List.of(id.isKafka(), kafka.isKafka())).containsExactly(false, true);
    }
  }

  @Test
  void aTransactionExpiresWhenTheLogReachesItsDeadlineAndStaysSo() {
    outcomes.advance(100);
    outcomes.advance(50);

    assertThat(outcomes.stateOf(due(100))).isEqualTo(TransactionState.TRANSACTION_STATE_EXPIRED);
    assertThat(outcomes.isOpen(due(101))).isTrue();
  }

  @Test
  void aForgottenCommitIsUnknownAndNeverExpired() {
    outcomes.commit(due(100), 7);
    outcomes.advance(99 + FrozenLimits.OUTCOME_KEPT_MS);
    assertThat(new Outcomes(outcomes.state()).checkRepeated(due(100), 7).isRefused()).isFalse();

    outcomes.advance(100 + FrozenLimits.OUTCOME_KEPT_MS);

    assertThat(new Outcomes(outcomes.state()).checkRepeated(due(100), 7).error().reason())
        .isEqualTo(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
  }

  @Test
  @Tag("integration")
  void aFullLogForgetsOnlyWhatIsPastItsDeadline() {
    for (int i = 1; i <= FrozenLimits.OUTCOMES_MAX; i++) {
      outcomes.commit(due(i), 7);
    }
    assertThat(outcomes.checkRoom().isRefused()).isTrue();

    outcomes.advance(10);

    assertThat(outcomes.checkRoom().isRefused()).isFalse();
    assertThat(outcomes.stateOf(due(10))).isEqualTo(TransactionState.TRANSACTION_STATE_FORGOTTEN);
    assertThat(outcomes.stateOf(due(11))).isEqualTo(TransactionState.TRANSACTION_STATE_RELEASED);
  }

  @Test
  void timeRunsOnAfterClocksWereAheadAndMeetsThemAgain() {
    outcomes.advance(DAY_MS);

    assertThat(outcomes.leaderTimeMs(0, 0)).isEqualTo(DAY_MS);
    assertThat(outcomes.leaderTimeMs(64_000, TimeUnit.SECONDS.toNanos(64)))
        .isEqualTo(DAY_MS + 63_000);
    assertThat(outcomes.leaderTimeMs(65 * DAY_MS, TimeUnit.DAYS.toNanos(65)))
        .isEqualTo(65 * DAY_MS);
  }
}
