// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.cluster;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.RestoredTopics;
import dev.almadia.client.Admin;
import dev.almadia.v1.RestoreClusterRequest;
import dev.almadia.v1.RestoreClusterResponse;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Restores another cluster into this one. */
@Command(
    name = "restore",
    description = {
      "Create another cluster's topics, access rules, consumer offsets and queue groups from the object store, with all uploaded records.",
      "It can be repeated, and then adds what is missing. Exit code 7 if a partition may lack keys."
    },
    footer = {
      "  almadia cluster restore --from CLUSTER_ID --dry-run",
      "  almadia cluster restore --from CLUSTER_ID",
      ""
    })
final class ClusterRestoreCommand extends AdminCommand {
  private static final Duration TIMEOUT_DEFAULT = Duration.ofMinutes(10);

  @Option(
      names = "--from",
      required = true,
      paramLabel = "CLUSTER_ID",
      description = "The cluster to restore; the error for an unknown one lists those in the store")
  private String clusterId = "";

  @Option(
      names = {"--dry-run", "--validate-only"},
      description = "Only show what would be restored")
  private boolean validateOnly;

  @Override
  protected int run(Admin admin) {
    RestoreClusterResponse response =
        admin.restoreCluster(
            RestoreClusterRequest.newBuilder()
                .setClusterId(clusterId)
                .setValidateOnly(validateOnly)
                .build(),
            global.timeoutOr(TIMEOUT_DEFAULT));
    output()
        .list(response, response.getTopicsList(), RestoredTopics.table(response.getTopicsList()));
    console.say(
        (validateOnly ? "would restore " : "restored ")
            + Units.count(response.getTopicsCount(), "topic")
            + " and "
            + Units.count(response.getGroups(), "consumer group")
            + " from the catalog of "
            + Units.instant(response.getCatalogTimeMs()));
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
    return RestoredTopics.exitCode(response.getTopicsList(), console);
  }
}
