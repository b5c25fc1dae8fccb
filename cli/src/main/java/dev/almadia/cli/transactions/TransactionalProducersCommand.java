// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.transactions;

import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.common.ProducerPruning;
import dev.almadia.cli.common.ProducerRemoval;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.DeleteTransactionalProducersResponse;
import dev.almadia.v1.ListTransactionalProducersResponse;
import dev.almadia.v1.ProducerToDelete;
import dev.almadia.v1.TransactionalProducerInfo;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code transactions producers} commands. */
@Command(
    name = "producers",
    description = "List and delete the named producers of transactions.",
    footer = {
      "  almadia transactions producers list",
      "  almadia transactions producers prune --idle-for 30d --dry-run",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      TransactionalProducersCommand.ListProducers.class,
      TransactionalProducersCommand.Delete.class,
      TransactionalProducersCommand.Prune.class
    })
@SuppressWarnings("unused") // Read by picocli.
final class TransactionalProducersCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "list",
      description = {
        "List the named producers of transactions, by name.",
        "Kafka's transactional ids are not among them; they expire by themselves."
      },
      footer = {
        "  almadia transactions producers list",
        "  almadia transactions producers list -o jsonl",
        ""
      })
  static final class ListProducers extends ClientCommand {
    @Override
    public Integer call() {
      try (AlmadiaClient client = global.connect()) {
        print(output(), client.transactions().listProducers());
        return ExitCode.OK;
      }
    }
  }

  @Command(
      name = "delete",
      description = {
        "Delete named producers of transactions, with their commit metadata.",
        "A deleted name is new afterwards, and its running instance is fenced."
      },
      footer = {
        "  almadia transactions producers delete import-0412 --dry-run",
        "  almadia transactions producers delete import-0412 import-0413 --yes",
        ""
      })
  static final class Delete extends ClientCommand {
    @Mixin private ProducerRemoval removal;

    @Parameters(arity = "1..*", paramLabel = "PRODUCER", description = "Names of the producers")
    private List<String> names;

    @Override
    public Integer call() {
      try (AlmadiaClient client = global.connect()) {
        Set<String> wanted = Set.copyOf(names);
        List<TransactionalProducerInfo> known =
            client.transactions().listProducers().stream()
                .filter(one -> wanted.contains(one.getProducerId()))
                .toList();
        print(output(), known);
        List<String> knownNames =
            known.stream().map(TransactionalProducerInfo::getProducerId).toList();
        ProducerRemoval.reportUnknown(console, names, knownNames);
        if (removal.confirm(console, known.size(), "delete", effectOn(known))) {
          DeleteTransactionalProducersResponse done =
              client
                  .transactions()
                  .deleteProducers(
                      knownNames.stream()
                          .map(name -> ProducerToDelete.newBuilder().setProducerId(name).build())
                          .toList());
          ProducerRemoval.reportDeleted(console, done.getDeletedIdsList(), done.getKeptIdsList());
        }
        return ExitCode.OK;
      }
    }
  }

  @Command(
      name = "prune",
      description = {
        "Delete idle named producers of transactions, with their commit metadata.",
        "A takeover or a commit counts as activity, also while the command runs."
      },
      footer = {
        "  almadia transactions producers prune --idle-for 30d --dry-run",
        "  almadia transactions producers prune --idle-for 7d --filter import- --yes",
        ""
      })
  static final class Prune extends ClientCommand {
    @Mixin private ProducerPruning pruning;
    @Mixin private ProducerRemoval removal;

    @Override
    public Integer call() {
      try (AlmadiaClient client = global.connect()) {
        long nowMs = System.currentTimeMillis();
        List<TransactionalProducerInfo> idle =
            client.transactions().listProducers().stream()
                .filter(one -> pruning.chooses(one.getProducerId(), one.getUsedMs(), nowMs))
                .toList();
        print(output(), idle);
        if (removal.confirm(console, idle.size(), "prune", effectOn(idle))) {
          DeleteTransactionalProducersResponse done =
              client.transactions().deleteProducers(idle.stream().map(Prune::ifUnchanged).toList());
          ProducerRemoval.reportPruned(console, done.getDeletedIdsList(), done.getKeptIdsList());
        }
        return ExitCode.OK;
      }
    }

    private static ProducerToDelete ifUnchanged(TransactionalProducerInfo listed) {
      return ProducerToDelete.newBuilder()
          .setProducerId(listed.getProducerId())
          .setMaxEpoch(listed.getProducerEpoch())
          .setMaxTimeMs(listed.getUsedMs())
          .build();
    }
  }

  private static String effectOn(List<TransactionalProducerInfo> producers) {
    long withNote = producers.stream().filter(TransactionalProducerInfo::getHasNote).count();
    return "The commit metadata of " + Units.count(withNote, "producer") + " is lost.";
  }

  private static void print(Output output, List<TransactionalProducerInfo> producers) {
    Table table = new Table("PRODUCER", "EPOCH", "LAST USED", "COMMIT METADATA");
    for (TransactionalProducerInfo one : producers) {
      table.row(
          one.getProducerId(),
          one.getProducerEpoch(),
          Units.instant(one.getUsedMs()),
          one.getHasNote() ? "yes" : "no");
    }
    output.list(
        ListTransactionalProducersResponse.newBuilder().addAllProducers(producers).build(),
        producers,
        table);
  }
}
