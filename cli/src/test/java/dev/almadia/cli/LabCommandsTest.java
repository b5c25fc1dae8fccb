// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The lab jars are not on this module's class path, as in an installation without them. */
class LabCommandsTest {
  @ParameterizedTest
  @CsvSource({
    "simulate, simulate",
    "simulate, simulate --help",
    "simulate, simulate --seeds 1..3 -v",
    "chaos, chaos run smoke",
    "verify, verify check history.jsonl",
    "bench steady, bench steady --topic top"
  })
  @Tag("integration")
  void aMissingCommandSaysWhereToGetIt(String name, String line) {
    new Cli()
        .plain(line.split(" "))
        .refuses(ExitCode.FAILED, "'almadia " + name + "' is not installed", "full distribution");
  }

  @Test
  void theHelpMarksMissingCommands() {
    assertThat(new Cli().plain("--help").succeeds().out())
        .containsPattern("simulate +Not installed");
  }
}
