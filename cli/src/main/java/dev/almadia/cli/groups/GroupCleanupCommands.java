// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.groups;

import com.google.common.collect.Lists;
import com.google.protobuf.util.Timestamps;
import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.GroupAdmin;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.GroupState;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.ListGroupsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that remove offsets which nobody needs. By default, offsets never expire. */
final class GroupCleanupCommands {
  private GroupCleanupCommands() {}

  @Command(
      name = "prune",
      description =
          "Delete idle groups: those without members whose last commit is older than a time.",
      footer = {
        "  almadia groups prune --idle-for 30d --dry-run",
        "  almadia groups prune --idle-for 1d --filter console-consumer --yes",
        ""
      })
  static final class Prune extends AdminCommand {
    /** Calls in flight. Each deletion waits for a disk, and there may be 100,000 of them. */
    private static final int CALLS = 16;

    /** A listing's idle time is up to a round of measurements old, so only a long one is taken. */
    private static final long LISTED_IDLE_MS_MIN = Duration.ofDays(1).toMillis();

    @Mixin private DryRunOption planned;

    @Option(
        names = "--idle-for",
        required = true,
        paramLabel = "TIME",
        converter = Units.TimeConverter.class,
        description = "Time since the last commit, such as 30d")
    private Duration idleFor;

    @Option(names = "--filter", paramLabel = "TEXT", description = "Only names that contain this")
    private String filter = "";

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    protected int run(Admin admin) {
      GroupAdmin groups = admin.groups();
      long beforeMs = System.currentTimeMillis() - idleFor.toMillis();
      List<GroupSummary> idle =
          select(
                  admin.monitoring().groups(filter),
                  one ->
                      one.getState() == GroupState.GROUP_STATE_EMPTY
                          && !one.getIsOfQueue()
                          && (one.getLag().getIdleMs()
                                  >= Math.max(idleFor.toMillis(), LISTED_IDLE_MS_MIN)
                              || isIdle(groups, one.getGroup(), beforeMs)))
              .stream()
              .map(one -> one.toBuilder().clearLag().build())
              .toList();
      output()
          .list(
              ListGroupsResponse.newBuilder().addAllGroups(idle).build(),
              idle,
              GroupTables.summaries(idle));
      String count = Units.count(idle.size(), "idle group");
      if (planned.dryRun || idle.isEmpty()) {
        console.say(count + "; nothing was changed");
        return ExitCode.OK;
      }
      if (!yes) {
        Confirmation.ask(
            console,
            "This deletes " + count + " with their committed offsets.",
            "prune",
            "deleting " + count + " needs --yes");
      }
      int deleted = select(idle, one -> deleteIfIdle(groups, one.getGroup(), beforeMs)).size();
      console.say("deleted " + Units.count(deleted, "group"));
      return ExitCode.OK;
    }

    /** The groups for which the call returns true, in their order. The first failure ends it. */
    private static List<GroupSummary> select(List<GroupSummary> all, Predicate<GroupSummary> call) {
      ExecutorService threads = Executors.newFixedThreadPool(CALLS);
      try {
        List<GroupSummary> selected = new ArrayList<>();
        for (List<GroupSummary> part : Lists.partition(all, 8 * CALLS)) {
          List<CompletableFuture<Boolean>> answers =
              part.stream()
                  .map(one -> CompletableFuture.supplyAsync(() -> call.test(one), threads))
                  .toList();
          for (int place = 0; place < part.size(); place++) {
            if (answers.get(place).join()) {
              selected.add(part.get(place));
            }
          }
        }
        return selected;
      } catch (CompletionException e) {
        throw e.getCause() instanceof RuntimeException failure ? failure : e;
      } finally {
        threads.shutdownNow();
      }
    }

    private static boolean isIdle(GroupAdmin groups, String name, long beforeMs) {
      return unlessInUseOrGone(() -> {
        Group group = groups.get(name, false);
        return group.getState() == GroupState.GROUP_STATE_EMPTY
            && Stream.concat(
                    Stream.of(group.getCreateTime()),
                    group.getPartitionsList().stream().map(GroupPartition::getCommitTime))
                .allMatch(time -> Timestamps.toMillis(time) <= beforeMs);
      });
    }

    /** Looks again, because the confirmation may have taken long. */
    private static boolean deleteIfIdle(GroupAdmin groups, String name, long beforeMs) {
      return isIdle(groups, name, beforeMs)
          && unlessInUseOrGone(() -> {
            groups.delete(name);
            return true;
          });
    }

    private static boolean unlessInUseOrGone(BooleanSupplier step) {
      try {
        return step.getAsBoolean();
      } catch (AlmadiaException e) {
        if (e.reason().equals("GROUP_NOT_FOUND") || e.reason().equals("GROUP_NOT_EMPTY")) {
          return false;
        }
        throw e;
      }
    }
  }

  @Command(
      name = "delete-offsets",
      description = "Remove a group's committed offsets in a topic that it no longer reads.",
      footer = {
        "  almadia groups delete-offsets billing orders-old --dry-run",
        "  almadia groups delete-offsets billing orders-old --yes",
        ""
      })
  static final class DeleteOffsets extends AdminCommand {
    @Mixin private DryRunOption planned;

    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the group")
    private String group;

    @Parameters(index = "1", paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    protected int run(Admin admin) {
      GroupAdmin groups = admin.groups();
      int partitions = groups.deleteOffsets(group, topic, true);
      String offsets = Units.count(partitions, "offset") + " in topic '" + topic + "'";
      if (planned.dryRun || partitions == 0) {
        console.say("group '" + group + "' has " + offsets + "; nothing was changed");
        return ExitCode.OK;
      }
      if (!yes) {
        Confirmation.ask(
            console,
            "This removes " + offsets + ".",
            group,
            "removing " + offsets + " needs --yes");
      }
      console.say("removed " + Units.count(groups.deleteOffsets(group, topic, false), "offset"));
      return ExitCode.OK;
    }
  }
}
