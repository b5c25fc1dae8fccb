// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.run;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** The one simulated cluster that runs among the unit tests. */
@Order(1)
class SimulatorSmokeTest {
  @Test
  void aSeedWithFaultsBreaksNoGuarantee() {
    RunResult result = new Simulator().run(RunSpec.of(1), null);

    assertThat(result.violation()).isNull();
    assertThat(result.faults()).isNotEmpty();
    assertThat(result.operations()).isNotEmpty();
  }
}
