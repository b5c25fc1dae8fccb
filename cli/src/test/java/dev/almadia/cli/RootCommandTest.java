// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.Console;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

@Tag("integration")
class RootCommandTest {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final PrintStream printed = new PrintStream(out, true, StandardCharsets.UTF_8);
  private final Console console =
      new Console(InputStream.nullInputStream(), printed, printed, Map.of(), false, false, false);

  @Test
  void aPartOfTheTreeGivesTheSameHelpAsTheWholeTree() {
    checkHelp(Main.commandLine(console), "");
  }

  private void checkHelp(CommandLine command, String path) {
    out.reset();
    assertThat(Main.run(console, (path + "--help").split(" ", -1))).as(path).isZero();
    assertThat(out.toString(StandardCharsets.UTF_8)).as(path).isEqualTo(command.getUsageMessage());
    command.getSubcommands().values().stream()
        .distinct()
        // A command that is not installed has no help.
        .filter(below -> !below.isUnmatchedArgumentsAllowed())
        .forEach(below -> checkHelp(below, path + below.getCommandName() + " "));
  }
}
