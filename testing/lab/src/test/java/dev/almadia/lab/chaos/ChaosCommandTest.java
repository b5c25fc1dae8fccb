// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import org.junit.jupiter.api.Test;

/** The arguments of {@code almadia chaos}. A run has time limits, so the gate makes it. */
class ChaosCommandTest {
  private static Cli.Run run(String... args) {
    return new Cli().plain(args);
  }

  @Test
  void whatThereIsNotIsOneLineWithWhatWasMeant() {
    run("chaos", "run", "smok").refuses(ExitCode.USAGE, "no plan 'smok'; did you mean 'smoke'?");
    run("chaos", "run", "--faults", "freez").refuses(ExitCode.USAGE, "did you mean 'freeze'?");
    run("chaos", "run", "--brokers", "0").refuses(ExitCode.USAGE, "brokers must be from 1 to 9");
  }
}
