// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FileBudgetTest {
  @ParameterizedTest
  @ValueSource(ints = {1_024, 4_096, 20_000, 65_536, 1_048_576})
  void theSharesNeverExceedTheLimit(int limit) {
    FileBudget budget = FileBudget.of(limit, true, true);

    assertThat(
            2 * budget.tableFiles()
                + 2 * budget.internalPort()
                + budget.httpPort()
                + budget.kafkaPort()
                + budget.publicPort())
        .isLessThanOrEqualTo(limit);
    assertThat(
            List.of(
                budget.tableFiles(),
                budget.internalPort(),
                budget.httpPort(),
                budget.kafkaPort(),
                budget.publicPort()))
        .allMatch(share -> share >= 32);
  }

  @Test
  void aClosedPortLeavesItsShareToTheClients() {
    FileBudget all = FileBudget.of(65_536, true, true);

    assertThat(FileBudget.of(65_536, false, false).publicPort())
        .isEqualTo(all.publicPort() + all.kafkaPort() + all.httpPort());
  }
}
