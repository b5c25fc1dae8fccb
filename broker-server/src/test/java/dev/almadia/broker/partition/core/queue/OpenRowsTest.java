// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.QueueStep;
import dev.almadia.internal.v1.RowState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class OpenRowsTest {
  private static QueueRow anyRow(Random random, long nowMs) {
    long offset = random.nextInt(12);
    QueueRow row =
        QueueRow.waiting(
            offset, (int) offset % 3, random.nextBoolean() ? 0 : nowMs + random.nextInt(9));
    QueueRow next =
        List.of(row, row, row.leased(1, 5), row.in(RowState.ROW_STATE_DEAD, 0), row.finished())
            .get(random.nextInt(5));
    return !next.isFinished() && random.nextInt(6) == 0 ? next.heldBy("t") : next;
  }

  private static boolean isReady(QueueRow row, Collection<QueueRow> all, long nowMs) {
    return row.state() == RowState.ROW_STATE_WAITING
        && !row.isHeld()
        && row.timeMs() <= nowMs
        && (row.key() == QueueRow.NO_KEY
            || all.stream()
                .noneMatch(other ->
                    other.key() == row.key()
                        && (other.offset() < row.offset() || other.isTaken())));
  }

  @Test
  void theIndexesAgreeWithASearchOfAllRows() {
    Random random = new Random(1);
    OpenRows rows = new OpenRows();
    Map<Long, QueueRow> twin = new TreeMap<>();
    for (long step = 1; step < 20_000; step++) {
      long nowMs = step;
      QueueRow row = anyRow(random, nowMs);
      rows.put(row, nowMs + 5);
      rows.wake(nowMs);
      twin.compute(row.offset(), (offset, old) -> row.isFinished() ? null : row);

      Collection<QueueRow> all = twin.values();
      assertThat(List.copyOf(rows.ready))
          .isEqualTo(
              all.stream().filter(one -> isReady(one, all, nowMs)).map(QueueRow::offset).toList());
      assertThat(List.copyOf(rows.dead))
          .isEqualTo(all.stream().filter(QueueRow::isDead).map(QueueRow::offset).toList());
      assertThat(rows.taken())
          .isEqualTo(all.stream().filter(one -> one.isTaken() && !one.isDead()).count());
    }
  }

  @Test
  void runsGiveBackTheirRows() {
    Random random = new Random(2);
    Map<Long, QueueRow> rows = new TreeMap<>();
    for (int i = 0; i < 2_000; i++) {
      QueueRow row = anyRow(random, 1);
      rows.compute(row.offset(), (offset, old) -> row.isFinished() ? null : row);
      QueueStep.Builder step = QueueStep.newBuilder();
      QueueRow.write(rows.values(), step);
      QueueState state = new QueueState(1, 0);
      state.apply(step.build());

      assertThat(state.rows).isEqualTo(rows);
    }
  }
}
