// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.cluster;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.BrokerVersion;
import dev.almadia.v1.ReplicationRaise;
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
  /** The lowest replication factor that survives the loss of a broker. */
  private static final int SAFE_FACTOR = 3;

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
      nameRaises(upgrade);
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
      nameUnchanged(admin, upgrade.getBrokersCount());
      return ExitCode.OK;
    }

    private void nameRaises(Upgrade upgrade) {
      for (ReplicationRaise raise : upgrade.getRaisesList()) {
        console.say(
            "plan: raise topic '%s' from %s to %s replicas"
                .formatted(raise.getTopic(), raise.getFromFactor(), raise.getToFactor()));
      }
      if (upgrade.getMoreRaises() > 0) {
        console.say("plan: raise " + Units.count(upgrade.getMoreRaises(), "other topic"));
      }
      if (upgrade.getRaisesCount() + upgrade.getMoreRaises() > 0) {
        console.say(
            "these topics did not choose their replication factor; to keep one as it is, first choose its present factor: almadia topics alter TOPIC --replication-factor N");
      }
    }

    /** Names the topics that wait for a decision. The upgrade is finished even if this fails. */
    private void nameUnchanged(Admin admin, int brokers) {
      try {
        for (Topic topic : admin.listTopics("")) {
          if (!topic.hasSources()
              && topic.getReplicationFactor() < SAFE_FACTOR
              && brokers >= SAFE_FACTOR) {
            console.say(
                "topic '%s' has not recorded whether it chose its %s; for more, run: almadia topics alter %s --replication-factor 3"
                    .formatted(
                        topic.getTopic(),
                        Units.count(topic.getReplicationFactor(), "replica"),
                        topic.getTopic()));
          }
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
