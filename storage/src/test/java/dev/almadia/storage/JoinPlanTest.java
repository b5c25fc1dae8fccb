// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.storage.JoinPlan.Table;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class JoinPlanTest {
  private static final long JOINED_BYTES = 64;

  private final List<Table> tables = new ArrayList<>();

  private void add(int count, int level, long groupId, long bytes) {
    for (int i = 0; i < count; i++) {
      tables.add(new Table("t" + tables.size(), level, groupId, bytes));
    }
  }

  @Test
  void aShortLogKeepsItsSmallFiles() {
    add(63, 1, 7, 1);

    assertThat(JoinPlan.runs(tables, JOINED_BYTES)).isEmpty();
  }

  @Test
  void aJoinedFileHoldsAnEighthOfItsLog() {
    add(160, 1, 7, 1);

    assertThat(JoinPlan.runs(tables, JOINED_BYTES)).hasSize(8).allMatch(run -> run.size() == 20);
  }

  @Test
  void aRunCrossesNoGroupNoLevelAndNoLargerFile() {
    add(40, 1, 7, 1);
    add(40, 1, 8, 1);
    add(40, 2, 8, 1);
    add(1, 2, 8, 9);
    add(70, 2, 8, 1);
    add(1, 3, 7, 1000);
    add(1, 3, 8, 1000);

    assertThat(JoinPlan.runs(tables, JOINED_BYTES)).containsExactly(tables.subList(121, 185));
  }
}
