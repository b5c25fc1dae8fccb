// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.FenceProducerResponse;
import dev.almadia.v1.GetProducerResponse;
import dev.almadia.v1.ListProducersResponse;
import dev.almadia.v1.ProducerInfo;
import dev.almadia.v1.ProducerPosition;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code producers} commands, for named producers. */
@Command(
    name = "producers",
    description = "Show, fence and delete the named producers of a topic.",
    footer = {
      "  almadia producers list orders",
      "  almadia producers describe orders orders-writer",
      "  almadia producers fence orders orders-writer",
      "  almadia producers prune orders --idle-for 30d --dry-run",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      ProducersCommand.ListProducers.class,
      ProducersCommand.Describe.class,
      ProducersCommand.Fence.class,
      ProducerCleanupCommands.Delete.class,
      ProducerCleanupCommands.Prune.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class ProducersCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "list",
      description = {
        "List the producers of a topic, by name.",
        "Names that begin with ~ were generated for unnamed producers; only the newest"
            + " are kept."
      },
      footer = {"  almadia producers list orders", "  almadia producers list orders -o jsonl", ""})
  static final class ListProducers extends AdminCommand {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Override
    protected int run(Admin admin) {
      List<ProducerInfo> producers = admin.listProducers(topic);
      output()
          .list(
              ListProducersResponse.newBuilder().addAllProducers(producers).build(),
              producers,
              table(producers));
      return ExitCode.OK;
    }
  }

  static Table table(List<ProducerInfo> producers) {
    Table table = new Table("PRODUCER", "EPOCH", "PARTITIONS", "LAST APPEND");
    for (ProducerInfo one : producers) {
      table.row(
          one.getProducerId(),
          one.getProducerEpoch(),
          one.getPartitionCount(),
          Units.instant(one.getLastAppendTimeMs()));
    }
    return table;
  }

  private static Table positions(List<ProducerPosition> positions) {
    Table table = new Table("PARTITION", "EPOCH", "LAST SEQUENCE", "AT OFFSET", "LAST APPEND");
    for (ProducerPosition one : positions) {
      table.row(
          one.getPartition(),
          one.getProducerEpoch(),
          one.getLastSequence(),
          one.getLastOffset() < 0 ? "-" : one.getLastOffset(),
          Units.instant(one.getLastAppendTimeMs()));
    }
    return table;
  }

  @Command(
      name = "describe",
      description = "Show a producer's state in each partition that knows it.",
      footer = {
        "  almadia producers describe orders orders-writer",
        "  almadia producers describe orders orders-writer -o json",
        ""
      })
  static final class Describe extends AdminCommand {
    @Parameters(index = "0", paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Parameters(index = "1", paramLabel = "PRODUCER", description = "Name of the producer")
    private String producer;

    @Override
    protected int run(Admin admin) {
      GetProducerResponse found = admin.getProducer(topic, producer);
      if (found.getPositionsCount() == 0) {
        throw new CliException(
            ExitCode.FAILED,
            "no partition of topic '"
                + topic
                + "' knows a producer '"
                + producer
                + "'; see 'almadia producers list "
                + topic
                + "'");
      }
      output().one(found, positions(found.getPositionsList()));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "fence",
      description = {
        "Fence the running instance of a producer, wherever it runs.",
        "Its writes are refused (PRODUCER_FENCED) until the producer is opened again."
      },
      footer = {
        "  almadia producers fence orders orders-writer",
        "  almadia producers fence orders orders-writer --yes",
        ""
      })
  static final class Fence extends ClientCommand {
    @Parameters(index = "0", paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Parameters(index = "1", paramLabel = "PRODUCER", description = "Name of the producer")
    private String producer;

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    public Integer call() {
      if (!yes) {
        Confirmation.ask(
            console,
            "This fences producer '" + producer + "' of topic '" + topic + "', if it is running.",
            producer,
            "fencing producer '" + producer + "' needs --yes");
      }
      try (AlmadiaClient client = global.connect()) {
        FenceProducerResponse fenced = client.admin().fenceProducer(topic, producer);
        output().one(fenced, positions(fenced.getPositionsList()));
        console.say("fenced; epoch " + fenced.getProducerEpoch() + " belongs to no instance");
        return ExitCode.OK;
      }
    }
  }
}
