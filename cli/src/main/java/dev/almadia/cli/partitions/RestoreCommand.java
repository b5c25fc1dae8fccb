// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.partitions;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.PartitionName;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.RestoredTopics;
import dev.almadia.client.Admin;
import dev.almadia.codec.text.TopicWarnings;
import dev.almadia.v1.RestorePartitionRequest;
import dev.almadia.v1.RestorePartitionResponse;
import dev.almadia.v1.RestoredTopic;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Restores a partition in place. */
@Command(
    name = "restore",
    description = {
      "Restore a partition from the object store, after all its replicas are lost for good. Records that were not uploaded are lost.",
      "Give up the lost disks first: run unsafe-recover, or start their brokers with empty ones. Exit code 7 if the restore is incomplete."
    },
    footer = {
      "  almadia partitions restore orders/3 --dry-run",
      "  almadia partitions restore orders/3",
      ""
    })
final class RestoreCommand extends AdminCommand {
  private static final Duration TIMEOUT_DEFAULT = Duration.ofMinutes(10);

  @Mixin private DryRunOption planned;

  @Parameters(paramLabel = "TOPIC/N", description = "The partition, such as orders/3")
  private String partition = "";

  @Option(names = "--yes", description = "Do not ask for confirmation")
  private boolean yes;

  @Override
  protected int run(Admin admin) {
    PartitionName name = PartitionName.parse(partition);
    RestorePartitionRequest request =
        RestorePartitionRequest.newBuilder()
            .setTopic(name.topic())
            .setPartition(name.partition())
            .build();
    Duration timeout = global.timeoutOr(TIMEOUT_DEFAULT);
    if (planned.dryRun || !yes) {
      RestorePartitionResponse plan =
          admin.restorePartition(request.toBuilder().setValidateOnly(true).build(), timeout);
      if (planned.dryRun) {
        int exitCode = show(name, plan);
        console.say("dry run: nothing was changed");
        return exitCode;
      }
      Confirmation.ask(
          console,
          "This restores "
              + OffsetCounts.records(plan.getRestored().getRecords())
              + ", and gives out the offsets from "
              + plan.getEndOffset()
              + " again.",
          name.toString(),
          "restoring a partition needs --yes; see its plan with --dry-run");
    }
    int exitCode = show(name, admin.restorePartition(request, timeout));
    console.say(
        "restored "
            + name
            + "; 'almadia topics describe "
            + name.topic()
            + "' shows what is left to copy");
    return exitCode;
  }

  private int show(PartitionName name, RestorePartitionResponse plan) {
    List<RestoredTopic> restored = List.of(plan.getRestored());
    long end = plan.getEndOffset();
    output().one(plan, RestoredTopics.table(restored));
    console.say(
        name
            + " goes on at offset "
            + end
            + " on brokers "
            + plan.getBrokerIdsList()
            + "; later records are lost, and new ones take their offsets");
    if (plan.getRewoundGroups() > 0) {
      console.say(
          Units.count(plan.getRewoundGroups(), "consumer group")
              + " had a higher offset and will go on at "
              + end);
    }
    console.say(
        "move readers that keep their own offsets back to " + end + ", or they skip new records");
    if (plan.getQueueGroups() > 0) {
      console.say(
          Units.count(plan.getQueueGroups(), "queue group")
              + " will go on at the oldest unfinished record; finished jobs after it run again");
    }
    console.say(
        "the partition forgets sequences and record ids; producers with an id of their own must be opened again");
    console.say(TopicWarnings.RESTORED_TRANSACTIONS);
    return RestoredTopics.exitCode(restored, console);
  }
}
