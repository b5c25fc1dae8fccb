// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.brokers;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.operations.OperationRunner;
import dev.almadia.cli.operations.WaitOptions;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.Broker;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.DecommissionBrokerRequest;
import java.util.List;
import java.util.function.IntFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands that change a broker's state: drain, decommission, undrain and recommission. */
final class BrokerStateCommands {
  private BrokerStateCommands() {}

  @Command(
      name = "drain",
      description = {
        "Move all leaders off a broker and keep them off, so that it can be stopped"
            + " without affecting clients. It keeps its replicas.",
        "Exit code 0 once it leads no partition; 'undrain' lets it lead again."
      },
      footer = {
        "  almadia brokers drain 2 --wait",
        "  almadia brokers drain 2 --wait-at-most 2m || almadia brokers undrain 2",
        ""
      })
  static final class Drain extends AdminCommand {
    @Mixin private DryRunOption planned;
    @Mixin private WaitOptions waiting;

    @Parameters(paramLabel = "BROKER", description = "Broker id")
    private int brokerId;

    @Override
    protected int run(Admin admin) {
      int leads = BrokersCommand.find(admin, brokerId).getLeaders();
      int exitCode =
          new OperationRunner(console, global, planned, waiting)
              .run(
                  admin,
                  new OperationRunner.Request(
                      "drain broker "
                          + brokerId
                          + ", which leads "
                          + Units.count(leads, "partition"),
                      () -> admin.drainBroker(brokerId, true),
                      plan -> admin.drainBroker(brokerId, false),
                      false,
                      null));
      if (exitCode == ExitCode.OK && !planned.dryRun) {
        console.say("to let it lead again: almadia brokers undrain " + brokerId);
      }
      return exitCode;
    }
  }

  @Command(
      name = "decommission",
      description = {
        "Move everything off a broker and remove it from the cluster. You can then stop"
            + " it and wipe its disk.",
        "'recommission' cancels this while it is still running."
      },
      footer = {
        "  almadia brokers decommission 5 --dry-run",
        "  almadia brokers decommission 5 --yes --throttle 50MiB",
        "  almadia brokers decommission 5 --yes --no-wait",
        ""
      })
  static final class Decommission extends ClientCommand {
    @Mixin private DryRunOption planned;
    @Mixin private WaitOptions waiting;

    @Parameters(paramLabel = "BROKER", description = "Broker id")
    private int brokerId;

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    public Integer call() {
      DecommissionBrokerRequest request =
          DecommissionBrokerRequest.newBuilder()
              .setBrokerId(brokerId)
              .setThrottleBytesPerSecond(waiting.throttleBytesPerSecond)
              .build();
      try (AlmadiaClient client = global.connectToAll()) {
        Admin admin = client.admin();
        return new OperationRunner(console, global, planned, waiting)
            .run(
                admin,
                new OperationRunner.Request(
                    "decommission broker " + brokerId,
                    () ->
                        admin.decommissionBroker(request.toBuilder().setValidateOnly(true).build()),
                    plan -> admin.decommissionBroker(request),
                    false,
                    this::confirm));
      }
    }

    private void confirm() {
      if (!yes) {
        Confirmation.ask(
            console,
            "This moves everything off broker " + brokerId + " and removes it from the cluster.",
            String.valueOf(brokerId),
            "decommissioning broker " + brokerId + " needs --yes");
      }
    }
  }

  @Command(
      name = "undrain",
      description = "Let a drained broker lead again.",
      footer = {"  almadia brokers undrain 2", ""})
  static final class Undrain extends AdminCommand {
    @Mixin private DryRunOption planned;

    @Parameters(paramLabel = "BROKER", description = "Broker id")
    private int brokerId;

    @Override
    protected int run(Admin admin) {
      return activate(
          new Activation(console, global, planned, "undrain", admin::undrainBroker),
          BrokersCommand.find(admin, brokerId));
    }
  }

  @Command(
      name = "recommission",
      description =
          "Cancel the decommissioning of a broker. Replicas that have already moved do"
              + " not move back.",
      footer = {"  almadia brokers recommission 5", ""})
  static final class Recommission extends AdminCommand {
    @Mixin private DryRunOption planned;

    @Parameters(paramLabel = "BROKER", description = "Broker id")
    private int brokerId;

    @Override
    protected int run(Admin admin) {
      return activate(
          new Activation(console, global, planned, "recommission", admin::recommissionBroker),
          BrokersCommand.find(admin, brokerId));
    }
  }

  private record Activation(
      Console console,
      GlobalOptions global,
      DryRunOption planned,
      String verb,
      IntFunction<Broker> order) {}

  private static int activate(Activation activation, Broker before) {
    int id = before.getBrokerId();
    Console console = activation.console();
    console.say(
        "plan: "
            + activation.verb()
            + " broker "
            + id
            + ", which is "
            + BrokersCommand.state(before.getState()));
    boolean dryRun = activation.planned().dryRun;
    boolean isActive = before.getState() == BrokerState.BROKER_STATE_ACTIVE;
    Broker after = dryRun || isActive ? before : activation.order().apply(id);
    new Output(console, activation.global()).one(after, BrokersCommand.table(List.of(after)));
    if (dryRun) {
      console.say("dry run: nothing was changed");
    } else if (isActive) {
      console.say("nothing to do: it is active already");
    }
    return ExitCode.OK;
  }
}
