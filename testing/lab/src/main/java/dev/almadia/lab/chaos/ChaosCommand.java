// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code chaos} commands, which inject faults into real brokers. */
@Command(
    name = "chaos",
    description = {
      "Run a cluster of broker processes on this machine, inject faults, and check"
          + " every guarantee.",
      "As root, each broker gets its own network and disk, which allows more faults."
          + " Everything is cleaned up at the end."
    },
    footer = {
      "  almadia chaos run   # two minutes: a kill and a partition",
      "  almadia chaos run mixed --minutes 20",
      "  almadia chaos list  # faults available on this machine",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {ChaosRunCommand.class, ChaosListCommand.class})
@SuppressWarnings("unused") // Read by picocli.
final class ChaosCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;
}
