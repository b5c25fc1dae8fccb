// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.cluster;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.RestoredTopics;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.client.Admin;
import dev.almadia.codec.text.TopicWarnings;
import dev.almadia.v1.RestoreClusterRequest;
import dev.almadia.v1.RestoreClusterResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Restores another cluster into this one. */
@Command(
    name = "restore",
    description = {
      "Create another cluster's topics, schemas, access rules, consumer offsets and queue groups from the object store, with all uploaded records.",
      "Groups wait for a restored topic until their offsets are in place. If the command is interrupted, repeat it: it adds what is missing. Exit code 7 if the restore may be incomplete."
    },
    footer = {
      "  almadia cluster restore --from CLUSTER_ID --dry-run",
      "  almadia cluster restore --from CLUSTER_ID",
      "  almadia cluster restore --from CLUSTER_ID --config retention.time=forever",
      ""
    })
final class ClusterRestoreCommand extends AdminCommand {
  private static final Duration TIMEOUT_DEFAULT = Duration.ofMinutes(10);

  @Option(
      names = "--from",
      required = true,
      paramLabel = "CLUSTER_ID",
      description =
          "The cluster to restore; the error for an unknown one lists those in object storage")
  private String clusterId = "";

  @Option(names = "--history", paramLabel = "N", description = RestoredTopics.HISTORY_HELP)
  private int history = 1;

  @Option(
      names = {"--config", "--set"},
      paramLabel = "KEY=VALUE",
      description =
          "Override a saved setting of all topics with tiering, such as retention.time=forever; repeatable, with the keys of 'topics create'")
  private Map<String, String> config = new LinkedHashMap<>();

  @Option(
      names = {"--dry-run", "--validate-only"},
      description = "Only show what would be restored")
  private boolean validateOnly;

  @Override
  protected int run(Admin admin) throws InterruptedException {
    RestoredTopics.checkHistory(history);
    RestoreClusterRequest.Builder request =
        RestoreClusterRequest.newBuilder().setClusterId(clusterId).setHistory(history);
    if (!config.isEmpty()) {
      request.setConfig(TopicConfigs.parse(config));
    }
    if (!validateOnly && RestoredTopics.isWatched(console)) {
      RestoredTopics.pauseForRetention(send(admin, request, true).getTopicsList(), console);
    }
    RestoreClusterResponse response = send(admin, request, validateOnly);
    output()
        .list(response, response.getTopicsList(), RestoredTopics.table(response.getTopicsList()));
    console.say(
        (validateOnly ? "would restore " : "restored ")
            + Units.count(response.getTopicsCount(), "topic")
            + " and "
            + Units.count(response.getGroups(), "consumer group")
            + " from the metadata backup of "
            + Units.instant(response.getCatalogTimeMs())
            + "; what an earlier run has restored stays as it is");
    if (response.getSchemas() > 0) {
      console.say("also " + Units.count(response.getSchemas(), "schema") + ", with unchanged ids");
    }
    if (response.getQueueGroups() > 0) {
      console.say(
          "also "
              + Units.count(response.getQueueGroups(), "queue group")
              + ", from the oldest unfinished record of each partition; finished jobs after that record run again");
    }
    if (response.getSecurityWasEnforced()) {
      console.say(
          "that cluster enforced security, and this one does not; next: almadia security enforce");
    }
    RestoredTopics.sayHistories(response.getHistory(), response.getHistoriesList(), console);
    int exitCode = RestoredTopics.finish(response.getTopicsList(), !validateOnly, console);
    response.getWarningsList().stream()
        .filter(warning -> !TopicWarnings.ofRestore(response.getTopicsList()).contains(warning))
        .forEach(console::say);
    response.getProblemsList().forEach(problem -> console.say("almadia: " + problem));
    return response.getProblemsCount() > 0 ? ExitCode.PARTLY_DONE : exitCode;
  }

  private RestoreClusterResponse send(
      Admin admin, RestoreClusterRequest.Builder request, boolean isDryRun) {
    return admin.restoreCluster(
        request.setValidateOnly(isDryRun).build(), global.timeoutOr(TIMEOUT_DEFAULT));
  }
}
