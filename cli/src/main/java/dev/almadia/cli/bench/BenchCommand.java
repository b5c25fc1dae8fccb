// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code bench} commands. */
@Command(
    name = "bench",
    description =
        "Measure throughput, latency and availability gaps, and check a cluster's"
            + " responses under load.",
    footer = {
      "  almadia bench produce --topic load --create --partitions 16 --duration 10s",
      "  almadia bench consume --topic load --from start",
      "  almadia bench e2e --topic load --rate 1000",
      "  almadia bench disk --dir /var/lib/almadia",
      "  almadia bench network",
      "  almadia bench gap --topic load --server 127.0.0.1:9400,127.0.0.1:9410",
      "  almadia bench commits --topic load --groups 1000",
      "  almadia bench steady --topic load --rate 2000 --duration 1m",
      "  almadia bench flood --topic load",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      BenchProduceCommand.class,
      BenchConsumeCommand.class,
      BenchEndToEndCommand.class,
      BenchDiskCommand.class,
      BenchNetworkCommand.class,
      BenchGapCommand.class,
      BenchCommitsCommand.class,
      BenchFloodCommand.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class BenchCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;
}
