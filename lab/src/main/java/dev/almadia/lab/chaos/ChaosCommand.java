// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Real brokers under real faults. */
@Command(
    name = "chaos",
    description = {
      "Run a cluster of brokers on this machine, each a process of its own, break things, and check"
          + " every promise.",
      "As root, brokers get networks and disks of their own, and more can be broken. Everything"
          + " that was made is taken away in the end."
    },
    footerHeading = "Examples:%n",
    footer = {
      "  almadia chaos run   # two minutes: a kill and a partition",
      "  almadia chaos run mixed --minutes 20",
      "  almadia chaos list  # what can be broken here, and how",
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
