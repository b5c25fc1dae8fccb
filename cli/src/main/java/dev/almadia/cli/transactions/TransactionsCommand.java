// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.transactions;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Json;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.GetTransactionResponse;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.TransactionInfo;
import dev.almadia.v1.TransactionState;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code transactions} commands. */
@Command(
    name = "transactions",
    description = "Show and abort transactions, and delete their producers.",
    footer = {
      "  almadia transactions list",
      "  almadia transactions describe " + TransactionsCommand.EXAMPLE_ID,
      "  almadia transactions abort " + TransactionsCommand.EXAMPLE_ID,
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      TransactionsCommand.ListTransactions.class,
      TransactionsCommand.Describe.class,
      TransactionsCommand.Abort.class,
      TransactionalProducersCommand.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class TransactionsCommand {
  static final String EXAMPLE_ID = "1a2aab3c5e00000000079f3b61c4d2e8";

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "list",
      description = {
        "List the transactions that are open, have staged records or wait for a partition.",
        "The earliest deadline comes first. Partitions without a leader are left out."
      },
      footer = {"  almadia transactions list", "  almadia transactions list orders -o jsonl", ""})
  static final class ListTransactions extends ClientCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "TOPIC",
        description = "Only this topic (default: all)")
    private String topic = "";

    @Override
    public Integer call() {
      try (AlmadiaClient client = global.connect()) {
        ListTransactionsResponse found = client.transactions().list(topic);
        List<TransactionInfo> transactions = found.getTransactionsList();
        output().list(found, transactions, TransactionView.list(transactions));
        warnIfIncomplete(console, found.getUnreachableBrokerIdsList());
        return ExitCode.OK;
      }
    }
  }

  @Command(
      name = "describe",
      description = {
        "Show a transaction's state, and what each partition has staged for it.",
        "States: open, committed (waits for a partition), released (readable everywhere),"
            + " aborted, expired, forgotten (ended too long ago)."
      },
      footer = {"  almadia transactions describe " + EXAMPLE_ID, ""})
  static final class Describe extends ClientCommand {
    @Parameters(paramLabel = "ID", description = "Id of the transaction")
    private String id;

    @Override
    public Integer call() {
      try (AlmadiaClient client = global.connect()) {
        print(console, global, client.transactions().get(id));
        return ExitCode.OK;
      }
    }
  }

  @Command(
      name = "abort",
      description = {
        "Abort an open transaction: its staged records are dropped, and its commit is refused.",
        "The deadline does the same. Exit code 4 if the transaction is committed, 8 if its"
            + " outcome is no longer kept."
      },
      footer = {
        "  almadia transactions abort " + EXAMPLE_ID + " --dry-run",
        "  almadia transactions abort " + EXAMPLE_ID + " --yes",
        ""
      })
  static final class Abort extends ClientCommand {
    @Mixin private DryRunOption dry;

    @Parameters(paramLabel = "ID", description = "Id of the transaction")
    private String id;

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Option(
        names = "--force",
        description =
            "For a Kafka transaction whose coordinator has no majority: abort it in its partitions. If it was already committed, it may end up partially committed")
    private boolean force;

    @Override
    public Integer call() {
      try (AlmadiaClient client = global.connect()) {
        GetTransactionResponse found = client.transactions().get(id);
        TransactionInfo transaction = found.getTransaction();
        String staged = TransactionView.staged(transaction);
        if (!needsAbort(transaction.getState())) {
          print(console, global, found);
          console.say("nothing to do: the transaction is " + TransactionView.state(transaction));
        } else if (dry.dryRun) {
          print(console, global, found);
          console.say("dry run: would abort a transaction with " + staged);
        } else {
          if (!yes) {
            Confirmation.ask(
                console,
                "This aborts a transaction with " + staged + ".",
                id,
                "aborting transaction " + id + " needs --yes");
          }
          if (force) {
            client.transactions().forceAbort(id);
          } else {
            client.transactions().abort(id);
          }
          GetTransactionResponse.Builder aborted = found.toBuilder();
          aborted.getTransactionBuilder().setState(TransactionState.TRANSACTION_STATE_ABORTED);
          print(console, global, aborted.build());
          console.say("aborted a transaction with " + staged);
        }
        return ExitCode.OK;
      }
    }

    private boolean needsAbort(TransactionState state) {
      return switch (state) {
        case TRANSACTION_STATE_OPEN, TRANSACTION_STATE_UNSPECIFIED, UNRECOGNIZED -> true;
        case TRANSACTION_STATE_ABORTED, TRANSACTION_STATE_EXPIRED -> false;
        case TRANSACTION_STATE_COMMITTED, TRANSACTION_STATE_RELEASED ->
            throw new CliException(
                ExitCode.PRECONDITION,
                "transaction " + id + " is committed, and a commit cannot be undone");
        case TRANSACTION_STATE_FORGOTTEN ->
            throw new CliException(
                ExitCode.OUTCOME_UNKNOWN,
                "transaction " + id + " ended too long ago; it may have been committed");
      };
    }
  }

  private static void print(Console console, GlobalOptions global, GetTransactionResponse found) {
    new Output(console, global)
        .tree(Json.of(found), columns -> TransactionView.describe(found.getTransaction(), columns));
    warnIfIncomplete(console, found.getUnreachableBrokerIdsList());
  }

  private static void warnIfIncomplete(Console console, List<Integer> unreachable) {
    for (int brokerId : unreachable) {
      console.say(
          "almadia: broker " + brokerId + " did not answer; partitions that it leads are left out");
    }
  }
}
