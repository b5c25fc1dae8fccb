// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.cluster;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.monitor.FindingsView;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.GetClusterResponse;
import dev.almadia.v1.Topic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code cluster} commands. */
@Command(
    name = "cluster",
    description = "Describe, check, watch, balance, restore and upgrade the cluster.",
    footer = {
      "  almadia cluster info",
      "  almadia cluster health --wait --timeout 60s",
      "  almadia cluster watch",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      ClusterCommand.ShowInfo.class,
      ClusterCommand.Health.class,
      ClusterWatchCommand.class,
      ClusterHistoryCommand.class,
      ClusterBalanceCommand.class,
      ClusterRestoreCommand.class,
      ClusterUpgradeCommand.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class ClusterCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "info",
      description = "Describe the cluster: identity, metadata leader, brokers, size.",
      footer = {"  almadia cluster info", "  almadia cluster info -o yaml", ""})
  static final class ShowInfo extends AdminCommand {
    @Override
    protected int run(Admin admin) {
      GetClusterResponse cluster = admin.cluster();
      long reachable = cluster.getBrokersList().stream().filter(b -> b.getReachable()).count();
      Table table =
          new Table("FIELD", "VALUE")
              .row("cluster", cluster.getClusterId())
              .row("brokers", reachable + " of " + cluster.getBrokersCount() + " reachable")
              .row(
                  "metadata leader",
                  cluster.getMetadataLeaderBrokerId() == 0
                      ? "none"
                      : "broker " + cluster.getMetadataLeaderBrokerId())
              .row("metadata term", cluster.getMetadataTerm())
              .row("topics", topics(admin, cluster));
      output().one(cluster, table);
      return ExitCode.OK;
    }

    /** The cluster also counts the topic of its own, in which it keeps what groups commit. */
    private String topics(Admin admin, GetClusterResponse cluster) {
      if (global.format() != GlobalOptions.Format.table) {
        return "";
      }
      List<Topic> topics;
      try {
        topics = admin.listTopics("");
      } catch (AlmadiaException e) {
        if (!Errors.isBrokerTooOld(e)) {
          throw e;
        }
        return "not counted until the brokers are upgraded";
      }
      int partitions = topics.stream().mapToInt(Topic::getPartitions).sum();
      int own = cluster.getPartitions() - partitions;
      return Units.count(topics.size())
          + " with "
          + Units.count(partitions, "partition")
          + (own > 0 ? "; " + own + " more partitions are internal" : "");
    }
  }

  @Command(
      name = "health",
      description = {
        "Check the cluster's health, and show each problem with its remedy.",
        "Exit code 0 if healthy, 10 if not, 6 if no broker responds."
      },
      footer = {
        "  almadia cluster health",
        "  almadia cluster health --wait --timeout 60s && ./start-my-service",
        ""
      })
  static final class Health extends ClientCommand {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration WAIT_DEFAULT = Duration.ofSeconds(60);
    private static final long PAUSE_MS = 200;

    @Option(
        names = "--wait",
        description = "Wait until the cluster is healthy, up to --timeout (default here: 60s)")
    private boolean wait;

    private String waitsFor = "";

    @Override
    public Integer call() throws InterruptedException {
      Duration limit = global.timeoutOr(wait ? WAIT_DEFAULT : Duration.ofSeconds(5));
      Duration perCall = wait && limit.compareTo(CALL_TIMEOUT) > 0 ? CALL_TIMEOUT : limit;
      long endNanos = System.nanoTime() + limit.toNanos();
      try (AlmadiaClient client = global.connect(perCall)) {
        while (true) {
          GetClusterHealthResponse health = null;
          AlmadiaException failure = null;
          try {
            health = client.admin().health();
          } catch (AlmadiaException e) {
            failure = e;
          }
          boolean again =
              wait
                  && System.nanoTime() < endNanos
                  && (health == null ? isWorthWaiting(failure) : !health.getHealthy());
          if (!again) {
            return report(client.admin(), health, failure);
          }
          explainWait(health, failure);
          TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
        }
      }
    }

    private static boolean isWorthWaiting(@Nullable AlmadiaException failure) {
      return failure != null && Errors.isUnavailable(failure);
    }

    private int report(
        Admin admin,
        @Nullable GetClusterHealthResponse health,
        @Nullable AlmadiaException failure) {
      if (health == null) {
        throw failure == null ? new IllegalStateException("no answer") : failure;
      }
      if (health.getHealthy()) {
        output().one(health, new Table("HEALTH").row("healthy"));
        for (Finding note : health.getNotesList()) {
          console.say(Errors.oneLine(note.getMessage()) + "; " + Errors.oneLine(note.getHint()));
        }
        return ExitCode.OK;
      }
      FindingsView view =
          new FindingsView(health.getFindingsList(), FindingsView.partitions(admin));
      output().tree(Json.of(health), view::render);
      console.say(
          "almadia: the cluster is not healthy: "
              + view.line()
              + "; see: almadia explain "
              + view.firstCode());
      return ExitCode.UNHEALTHY;
    }

    /** Tells a person at a terminal what it waits for, whenever that changes. */
    private void explainWait(
        @Nullable GetClusterHealthResponse health, @Nullable AlmadiaException failure) {
      String reason =
          health != null
              ? new FindingsView(health.getFindingsList(), List.of()).line()
              : failure == null ? "" : Errors.why(failure);
      if (!reason.equals(waitsFor)) {
        waitsFor = reason;
        console.hint("waiting: " + reason);
      }
    }
  }
}
