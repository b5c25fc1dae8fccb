// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.cluster;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.BrokerVersion;
import dev.almadia.v1.Topic;
import dev.almadia.v1.Upgrade;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code cluster upgrade} commands. */
@Command(
    name = "upgrade",
    description = {
      "Show the progress of a rolling upgrade, and finish it.",
      "Brokers are upgraded one by one. Each can be rolled back until the upgrade is" + " finished."
    },
    footer = {"  almadia cluster upgrade status", "  almadia cluster upgrade finish --dry-run", ""},
    commandListHeading = "%nCommands:%n",
    subcommands = {ClusterUpgradeCommand.Status.class, ClusterUpgradeCommand.Finish.class})
@SuppressWarnings("unused") // Read by picocli.
final class ClusterUpgradeCommand {
  private static final int LEVEL_OF_0_3 = 2;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  private static Table table(Upgrade upgrade) {
    Table table = new Table("BROKER", "VERSION", "UPGRADED");
    for (BrokerVersion broker : upgrade.getBrokersList()) {
      boolean isBehind = upgrade.getBehindBrokerIdsList().contains(broker.getBrokerId());
      table.row(broker.getBrokerId(), broker.getVersion(), isBehind ? "NO" : "yes");
    }
    return table;
  }

  private static boolean isUnderWay(Upgrade upgrade) {
    return upgrade.getAvailableLevel() > upgrade.getFeatureLevel();
  }

  /** Returns the operator's next step, in one sentence. */
  private static String next(Upgrade upgrade) {
    if (!isUnderWay(upgrade)) {
      return "no upgrade is under way; brokers need version "
          + upgrade.getMinimumVersion()
          + " or later";
    }
    String version = upgrade.getAvailableVersion();
    return upgrade.getBehindBrokerIdsCount() == 0
        ? "all brokers run "
            + version
            + " or later; once you need no rollback, run: almadia cluster upgrade finish"
        : "still to be upgraded to "
            + version
            + ": "
            + upgrade.getBehindBrokerIdsList().stream()
                .map(id -> "broker " + id)
                .collect(Collectors.joining(", "));
  }

  @Command(
      name = "status",
      description = "Show the version of each broker, and what is left to do.",
      footer = {"  almadia cluster upgrade status", "  almadia cluster upgrade status -o json", ""})
  static final class Status extends AdminCommand {
    @Override
    protected int run(Admin admin) {
      Upgrade upgrade = admin.upgrade();
      output().one(upgrade, table(upgrade));
      console.say(next(upgrade));
      if (isUnderWay(upgrade) && upgrade.getFeatureLevel() == LEVEL_OF_0_3) {
        console.say(
            "until the upgrade is finished, backups lack queue groups, and record ids remove no duplicates for idempotent producers");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "finish",
      description = {
        "Enable the features of the new version, once all brokers run it.",
        "After that, no broker can be rolled back to an older version."
      },
      footer = {
        "  almadia cluster upgrade finish --dry-run",
        "  almadia cluster upgrade finish --yes",
        ""
      })
  static final class Finish extends AdminCommand {
    @Mixin private DryRunOption planned;

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    protected int run(Admin admin) {
      Upgrade upgrade = admin.finishUpgrade(true);
      if (!isUnderWay(upgrade)) {
        console.say("nothing to do: " + next(upgrade));
        return ExitCode.OK;
      }
      String version = upgrade.getAvailableVersion();
      console.say("plan: finish the upgrade to " + version);
      if (planned.dryRun) {
        console.say("dry run: nothing was changed");
        return ExitCode.OK;
      }
      if (!yes) {
        Confirmation.ask(
            console,
            "Brokers older than " + version + " will be refused permanently.",
            version,
            "finishing the upgrade to " + version + " cannot be undone and needs --yes");
      }
      upgrade = admin.finishUpgrade(false);
      console.say("finished: " + next(upgrade));
      nameUncompacted(admin);
      return ExitCode.OK;
    }

    /** The upgrade is finished even if this fails. */
    private void nameUncompacted(Admin admin) {
      try {
        for (Topic topic : admin.listTopics("")) {
          if (!TopicConfigs.isCompacted(topic.getConfig())
              && topic.getLabelsOrDefault("kafka.cleanup.policy", "").contains("compact")) {
            console.say(
                "topic '"
                    + topic.getTopic()
                    + "' has cleanup.policy=compact, and keeps all its records until you run: almadia topics alter "
                    + topic.getTopic()
                    + " --config compaction=on");
          }
        }
      } catch (AlmadiaException e) {
        console.say(
            "the topics could not be listed; 'almadia cluster health' names those that wait for compaction");
      }
    }
  }
}
