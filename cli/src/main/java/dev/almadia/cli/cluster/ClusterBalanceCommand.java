// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.cluster;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.operations.OperationRunner;
import dev.almadia.cli.operations.WaitOptions;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.Balancing;
import dev.almadia.v1.BrokerLoad;
import dev.almadia.v1.RebalanceRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code cluster balance} commands. */
@Command(
    name = "balance",
    description = {
      "Show how evenly replicas and leaders are spread, and rebalance them.",
      "Leadership returns to the preferred leaders automatically, unless balancing is" + " paused."
    },
    footer = {
      "  almadia cluster balance status",
      "  almadia cluster balance run --dry-run",
      "  almadia cluster balance pause",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      ClusterBalanceCommand.Status.class,
      ClusterBalanceCommand.Pause.class,
      ClusterBalanceCommand.Resume.class,
      ClusterBalanceCommand.Run.class
    })
@SuppressWarnings("unused") // Read by picocli.
final class ClusterBalanceCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  private static void show(Console console, GlobalOptions global, Balancing balancing) {
    new Output(console, global).tree(Json.of(balancing), () -> text(balancing));
  }

  private static String text(Balancing balancing) {
    Table loads = new Table("BROKER", "REPLICAS", "LEADERS", "MEANT TO LEAD");
    for (BrokerLoad load : balancing.getBrokersList()) {
      loads.row(
          load.getBrokerId(), load.getReplicas(), load.getLeaders(), load.getPreferredLeaders());
    }
    return new Table("LEADER BALANCING", "LEADERS MISPLACED")
            .row(balancing.getLeaderBalancing() ? "on" : "paused", balancing.getMisplacedLeaders())
            .render()
        + "\n"
        + loads.render();
  }

  private static int turn(Console console, GlobalOptions global, DryRunOption planned, boolean on) {
    try (AlmadiaClient client = global.connect()) {
      Balancing now = client.admin().balancing();
      String state = on ? "on" : "paused";
      console.say(
          "plan: leader balancing "
              + state
              + "; it is "
              + (now.getLeaderBalancing() ? "on" : "paused"));
      boolean changes = now.getLeaderBalancing() != on;
      if (changes && !planned.dryRun) {
        now = client.admin().setLeaderBalancing(on);
      }
      show(console, global, now);
      if (planned.dryRun) {
        console.say("dry run: nothing was changed");
      } else if (!changes) {
        console.say("nothing to do: it is " + state + " already");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "status",
      description = "Show each broker's load, and whether leaders are balanced.",
      footer = {"  almadia cluster balance status", ""})
  static final class Status extends AdminCommand {
    @Override
    protected int run(Admin admin) {
      show(console, global, admin.balancing());
      return ExitCode.OK;
    }
  }

  @Command(
      name = "pause",
      description = "Pause leader balancing and automatic moves off full disks, until 'resume'.",
      footer = {"  almadia cluster balance pause", ""})
  static final class Pause extends ClientCommand {
    @Mixin private DryRunOption planned;

    @Override
    public Integer call() {
      return turn(console, global, planned, false);
    }
  }

  @Command(
      name = "resume",
      description = "Resume moving leadership to the preferred leaders in the background.",
      footer = {"  almadia cluster balance resume", ""})
  static final class Resume extends ClientCommand {
    @Mixin private DryRunOption planned;

    @Override
    public Integer call() {
      return turn(console, global, planned, true);
    }
  }

  @Command(
      name = "run",
      description = "Balance replicas across brokers and zones with as few moves as possible.",
      footer = {
        "  almadia cluster balance run --dry-run",
        "  almadia cluster balance run --throttle 50MiB --wait",
        ""
      })
  static final class Run extends ClientCommand {
    @Mixin private DryRunOption planned;
    @Mixin private WaitOptions waiting;

    @Override
    public Integer call() {
      RebalanceRequest request =
          RebalanceRequest.newBuilder()
              .setThrottleBytesPerSecond(waiting.throttleBytesPerSecond)
              .build();
      try (AlmadiaClient client = global.connect()) {
        Admin admin = client.admin();
        return new OperationRunner(console, global, planned, waiting)
            .run(
                admin,
                new OperationRunner.Request(
                    "even out replicas",
                    () -> admin.rebalance(request.toBuilder().setValidateOnly(true).build()),
                    plan -> admin.rebalance(request),
                    true,
                    null));
      }
    }
  }
}
