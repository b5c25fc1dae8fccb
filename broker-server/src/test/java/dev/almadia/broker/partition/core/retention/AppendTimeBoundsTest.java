// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Logs that begin with batches of a leader whose clock was ahead. */
class AppendTimeBoundsTest {
  private static final long NOW = 1_000_000;
  private static final long TO_COME = 9_000_000;

  private final List<LoggedBatch> batches = new ArrayList<>();
  private int lookups;

  private void append(int count, long timeMs) {
    for (int i = 0; i < count; i++) {
      long offset = batches.size() * 10L;
      batches.add(
          new LoggedBatch(batches.size() + 1, offset, offset + 10, timeMs, offset, offset + 10));
    }
  }

  private AppendTimeBounds known() {
    PartitionLog log =
        new PartitionLog(
            1,
            batches.size(),
            0,
            batches.size() * 10L,
            offset -> {
              lookups++;
              return batches.get((int) offset / 10);
            });
    return AppendTimeBounds.of(log, batches.get(0), NOW);
  }

  private List<Long> times() {
    AppendTimeBounds known = known();
    return batches.stream().map(batch -> known.of(batch).appendTimeMs()).distinct().toList();
  }

  @Test
  void whatFollowsSaysByWhenTheyWereAppended() {
    append(700, TO_COME);
    append(1, 400_000);
    append(300, 500_000);

    assertThat(times()).containsExactly(400_000L, 500_000L);
    assertThat(lookups).isLessThan(13);
  }

  @Test
  void ifNothingFollowsTheyAreThereNow() {
    append(5, TO_COME);

    assertThat(times()).containsExactly(NOW);
  }

  @Test
  void timesThatCanBeAreBelieved() {
    append(3, 400_000);
    append(3, TO_COME);
    append(3, 500_000);

    assertThat(times()).containsExactly(400_000L, TO_COME, 500_000L);
    assertThat(lookups).isZero();
  }
}
