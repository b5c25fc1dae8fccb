// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.verify;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code verify} commands, which check a cluster's responses. */
@Command(
    name = "verify",
    description = "Write known records into a cluster and check order, losses and duplicates.",
    footer = {
      "  almadia verify run --topic check --duration 1m",
      "  almadia verify run --topic check --history check.jsonl && almadia verify check check.jsonl",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {VerifyRunCommand.class, VerifyCheckCommand.class})
@SuppressWarnings("unused") // Read by picocli.
final class VerifyCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;
}
