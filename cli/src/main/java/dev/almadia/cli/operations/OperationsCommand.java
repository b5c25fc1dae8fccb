// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.operations;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.ListOperationsResponse;
import dev.almadia.v1.Operation;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code operations} commands. */
@Command(
    name = "operations",
    description = {
      "Follow and cancel long-running operations, such as a drain, a decommission or a move.",
      "Operations run in the cluster. They continue when this command exits or brokers fail."
    },
    footer = {
      "  almadia operations list --running",
      "  almadia operations wait operations/1234",
      "  almadia operations cancel 1234",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      OperationsCommand.ListOperations.class,
      OperationsCommand.Describe.class,
      OperationsCommand.Wait.class,
      OperationsCommand.Cancel.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class OperationsCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  /** Accepts {@code operations/1234} and {@code 1234}. */
  private static String name(String text) {
    return text.matches("[0-9]{1,19}") ? "operations/" + text : text;
  }

  @Command(
      name = "list",
      description = "List operations with their blockers, newest first.",
      footer = {"  almadia operations list", "  almadia operations list --running -o jsonl", ""})
  static final class ListOperations extends AdminCommand {
    @Option(names = "--running", description = "Only running operations")
    private boolean running;

    @Override
    protected int run(Admin admin) {
      List<Operation> operations = admin.listOperations(running);
      output()
          .list(
              ListOperationsResponse.newBuilder().addAllOperations(operations).build(),
              operations,
              OperationView.list(operations));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "describe",
      description = "Show an operation's progress and all its blockers.",
      footer = {"  almadia operations describe operations/1234", ""})
  static final class Describe extends AdminCommand {
    @Parameters(paramLabel = "OPERATION", description = "Operation name, such as operations/1234")
    private String operation;

    @Override
    protected int run(Admin admin) {
      Operation found = admin.getOperation(name(operation));
      output().tree(Json.of(found), columns -> OperationView.describe(found, columns));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "wait",
      description = {
        "Wait for an operation to end, and show its progress and blockers.",
        "Exit code 0 if it is done, 1 if it failed, 4 if it was cancelled, 7 if it still runs."
      },
      footer = {
        "  almadia operations wait operations/1234",
        "  almadia operations wait 1234 --at-most 10m",
        ""
      })
  static final class Wait extends AdminCommand {
    @Parameters(paramLabel = "OPERATION", description = "Operation name, such as operations/1234")
    private String operation;

    @Option(
        names = "--at-most",
        paramLabel = "TIME",
        converter = Units.TimeConverter.class,
        description = "Maximum wait, such as 10m (default: until it ends)")
    private Duration atMost = Duration.ofDays(365);

    @Override
    protected int run(Admin admin) {
      Operation found = admin.getOperation(name(operation));
      if (!found.getKind().equals("decommission")) {
        return await(admin, found);
      }
      // The connected broker may be the one that leaves.
      try (AlmadiaClient client = global.connectToAll()) {
        return await(client.admin(), found);
      }
    }

    private int await(Admin admin, Operation found) {
      Operation ended = new OperationWait(console, global).await(admin, found, atMost);
      if (global.format() != GlobalOptions.Format.table) {
        output().one(ended, new Table());
      }
      return OperationView.exitCode(ended);
    }
  }

  @Command(
      name = "cancel",
      description = {
        "Cancel an operation. Replicas that have not moved yet stay where they are.",
        "Cancelling a drain or decommission has the same effect as undrain or recommission."
      },
      footer = {
        "  almadia operations cancel operations/1234 --dry-run",
        "  almadia operations cancel operations/1234",
        ""
      })
  static final class Cancel extends ClientCommand {
    @Mixin private DryRunOption planned;

    @Parameters(paramLabel = "OPERATION", description = "Operation name, such as operations/1234")
    private String operation;

    @Override
    public Integer call() {
      try (AlmadiaClient client = global.connect()) {
        Operation found = client.admin().getOperation(name(operation));
        String what = found.getName() + " (" + OperationView.title(found) + ")";
        if (!OperationView.isRunning(found)) {
          throw new CliException(
              ExitCode.PRECONDITION,
              what + " is " + OperationView.state(found) + " already; nothing to cancel");
        }
        console.say(
            "plan: cancel "
                + what
                + "; "
                + OperationView.done(found)
                + " "
                + OperationView.unit(found)
                + " are done and will not be undone");
        if (!planned.dryRun) {
          found = client.admin().cancelOperation(found.getName());
        }
        output().one(found, OperationView.list(List.of(found)));
      }
      console.say(planned.dryRun ? "dry run: nothing was changed" : "cancelled");
      return ExitCode.OK;
    }
  }
}
