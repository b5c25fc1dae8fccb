// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code chaos} commands, which inject faults into real brokers. */
@Command(
    name = "chaos",
    description = {
      "Run a cluster of broker processes on this machine, inject faults, and check"
          + " every guarantee or your own application.",
      "As root, `run` gives each broker its own network and disk, which allows more faults."
          + " Everything is cleaned up at the end."
    },
    footer = {
      "  almadia chaos run   # two minutes: a kill and a partition",
      "  almadia chaos run mixed --minutes 20",
      "  almadia chaos list  # faults available on this machine",
      "  almadia chaos exec -- python3 billing.py  # your program under faults",
      "  almadia chaos cluster  # brokers whose faults your test chooses",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      ChaosRunCommand.class,
      ChaosListCommand.class,
      ChaosClusterCommand.class,
      ChaosExecCommand.class
    })
@SuppressWarnings("unused") // Read by picocli.
final class ChaosCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;
}
