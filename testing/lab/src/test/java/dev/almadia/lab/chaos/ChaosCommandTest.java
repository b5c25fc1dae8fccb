// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;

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

  @Test
  void refusesProcessorsOutOfRange() {
    run("chaos", "run", "--processors", "-1").refuses(ExitCode.USAGE, "from 0 to 128");
    run("chaos", "run", "--processors", "129").refuses(ExitCode.USAGE, "from 0 to 128");
  }

  @Test
  void brokersGetTheCollectorThatTheLauncherChoosesForTheirProcessors() {
    assertThat(BrokerCommandLine.get(16))
        .contains("-XX:ActiveProcessorCount=16", "-XX:+UseParallelGC")
        .doesNotContain("-XX:+UseSerialGC");
    assertThat(BrokerCommandLine.get(2)).contains("-XX:ActiveProcessorCount=2", "-XX:+UseSerialGC");
  }

  @Test
  void brokersSeeThisMachinesProcessorsByDefault() {
    assertThat(BrokerCommandLine.get(0)).noneMatch(word -> word.contains("ActiveProcessorCount"));
  }
}
