// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.groups;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.consume.OffsetRange;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.OffsetChange;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.ResetOffsetsResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Commands that show and set a consumer group's offsets: {@code lag}, {@code export} and {@code
 * seek}.
 */
final class GroupOffsetCommands {
  private GroupOffsetCommands() {}

  @Command(
      name = "lag",
      description = {
        "Show a group's lag: records, bytes, and the age of the oldest record.",
        "Prints one line per topic, then the partitions with the most lag."
      },
      footer = {
        "  almadia groups lag billing",
        "  almadia groups lag billing --worst 50",
        "  almadia groups lag billing --all -o json",
        "  almadia groups lag billing --fail-above 10000  # exit code 10 if above",
        ""
      })
  static final class Lag extends ClientCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group")
    private String group;

    @Option(
        names = "--worst",
        paramLabel = "N",
        description = "Show the N partitions with the most lag (default 10)")
    private int worst = 10;

    @Option(names = "--all", description = "Show all partitions, by topic and number")
    private boolean all;

    @Option(
        names = "--fail-above",
        paramLabel = "RECORDS",
        description =
            "Exit with 10 if the lag exceeds this many records, or a partition did not respond")
    private @Nullable Long failAbove;

    @Override
    public Integer call() {
      if (worst < 0) {
        throw CliException.usage("--worst must be at least 0");
      }
      try (AlmadiaClient client = global.connect()) {
        Group found = client.admin().groups().get(group, true);
        output().tree(Json.of(found), columns -> render(found, columns));
        GroupTables.remarks(found).forEach(console::say);
        GroupTables.Sum sum = GroupTables.sum(found);
        if (failAbove != null && (sum.records > failAbove || sum.failed > 0)) {
          console.say(
              "almadia: group '"
                  + group
                  + "' is "
                  + OffsetCounts.records(sum.records)
                  + " behind"
                  + (sum.failed > 0
                      ? ", and " + Units.count(sum.failed, "partition") + " did not answer"
                      : ""));
          return ExitCode.UNHEALTHY;
        }
        return ExitCode.OK;
      }
    }

    private String render(Group found, int columnsMax) {
      String topics = GroupTables.lagByTopic(found).render(columnsMax);
      List<GroupPartition> shown =
          all ? found.getPartitionsList() : GroupTables.worst(found, worst);
      return shown.isEmpty()
          ? topics
          : topics + "\n" + GroupTables.lagByPartition(shown).render(columnsMax);
    }
  }

  @Command(
      name = "export",
      description = {
        "Print a group's committed offsets, for groups seek --from-file.",
        "Each line is TOPIC,PARTITION,OFFSET, as in the files of Kafka's tool."
      },
      footer = {"  almadia groups export billing > billing.csv", ""})
  static final class Export extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group")
    private String group;

    @Override
    protected int run(Admin admin) {
      List<PartitionOffset> offsets =
          admin.groups().get(group, false).getPartitionsList().stream()
              .filter(GroupPartition::hasCommittedOffset)
              .map(one ->
                  PartitionOffset.newBuilder()
                      .setSource(one.getSource())
                      .setOffset(one.getCommittedOffset())
                      .build())
              .toList();
      if (offsets.isEmpty()) {
        throw new CliException(
            ExitCode.NOT_FOUND, "group '" + group + "' has no committed offsets to export");
      }
      output()
          .tree(
              Json.of(
                  CommitOffsetsRequest.newBuilder().setGroup(group).addAllOffsets(offsets).build()),
              () -> OffsetsFile.text(offsets));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "seek",
      aliases = "reset-offsets",
      description = {
        "Move a group's committed offsets forward or back, even while it runs.",
        "By default it covers all topics with committed offsets. It first shows how"
            + " many records would be skipped or read again, and asks before skipping any.",
        "As reset-offsets, it changes nothing without --execute, like Kafka's tool."
      },
      footer = {
        "  almadia groups seek billing --to @-1h --dry-run    # preview",
        "  almadia groups seek billing --to start orders",
        "  almadia groups seek billing --to 1042 orders -p 3  # past a bad record",
        "  almadia groups seek billing --shift -100",
        "  almadia groups seek billing-test --like billing    # copy a group's offsets",
        "  almadia groups seek billing --from-file billing.csv",
        ""
      })
  static final class Seek extends ClientCommand {
    /** With more partitions there is a line for each topic, unless all are asked for. */
    private static final int ROWS_MAX = 30;

    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the group")
    private String group;

    @Parameters(
        index = "1..*",
        arity = "0..*",
        paramLabel = "TOPIC",
        description = "Only these topics; patterns such as 'orders-*' too")
    private List<String> topics = new ArrayList<>();

    @Option(
        names = "--to",
        paramLabel = "POSITION",
        description = "start, end, 47, -100 (offsets before the end), @-1h, @2026-09-01")
    private @Nullable String to;

    @Option(names = "--like", paramLabel = "GROUP", description = "Copy the offsets of this group")
    private @Nullable String like;

    @Option(
        names = "--from-file",
        paramLabel = "FILE",
        description = "Take the offsets from lines of TOPIC,PARTITION,OFFSET; see groups export")
    private @Nullable Path file;

    @Option(names = "--shift", paramLabel = "N", description = "Move N offsets forward, or -N back")
    private @Nullable Long shift;

    @Option(
        names = {"-p", "--partition"},
        split = ",",
        paramLabel = "N",
        description = "Only these partitions; needs one topic")
    private List<Integer> partitions = new ArrayList<>();

    @Option(
        names = "--all-topics",
        description = "All topics with committed offsets, which is the default")
    private boolean allTopics;

    @Option(
        names = "--no-create",
        description = "Exit with 3 if the group does not exist, instead of creating it")
    private boolean noCreate;

    @Option(names = "--all", description = "Show each partition, however many there are")
    private boolean all;

    @Option(
        names = {"--dry-run", "--validate-only"},
        description = "Only show what would change")
    private boolean dryRun;

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    public Integer call() {
      Resets resets = resets();
      try (AlmadiaClient client = global.connect()) {
        List<OffsetChange> plan = resets.plan(client.admin());
        boolean isNew =
            plan.stream().noneMatch(OffsetChange::hasFromOffset)
                && maybeWarnOfNewGroup(client.admin());
        if (dryRun) {
          show(plan);
          console.say("dry run: nothing was changed");
          return ExitCode.OK;
        }
        Resets agreed = yes || isNew ? resets : confirm(client.admin(), resets, plan);
        show(agreed.apply(client.admin(), plan));
        if (isNew) {
          console.say(
              "created the group; to undo that: almadia groups delete " + ShellWords.quote(group));
        }
        return ExitCode.OK;
      }
    }

    /** Asks before records are skipped, and returns calls that skip no more than the plan. */
    private Resets confirm(Admin admin, Resets resets, List<OffsetChange> plan) {
      long skipped = plan.stream().mapToLong(OffsetChange::getSkippedRecords).sum();
      if (skipped > 0) {
        console.err().print(table(plan).render());
        Confirmation.ask(
            console,
            "Group '" + group + "' will never see " + OffsetCounts.records(skipped) + ".",
            group,
            "this skips " + OffsetCounts.records(skipped) + " and needs --yes; see --dry-run");
      }
      // The end moves with each record. Other targets keep their atomic call unless they moved.
      List<PartitionOffset> targets = Resets.targetsOf(plan);
      boolean hasMoved =
          resets.requests().stream().anyMatch(request -> request.getPosition().hasLatest())
              || (skipped > 0 && !Resets.targetsOf(resets.plan(admin)).equals(targets));
      if (!hasMoved) {
        return resets;
      }
      Resets exact = Resets.to(group, targets);
      List<OffsetChange> _ = exact.plan(admin);
      return exact;
    }

    /** It does not ask, because scripts prepare new groups this way, also on a terminal. */
    private boolean maybeWarnOfNewGroup(Admin admin) {
      try {
        Group _ = admin.groups().get(group, false);
        return false;
      } catch (AlmadiaException e) {
        if (noCreate) {
          throw e;
        }
        if (!e.reason().equals("GROUP_NOT_FOUND")) {
          // A seek does not need the permission to describe its group.
          return false;
        }
        String near = e.metadata().get("did_you_mean");
        console.say(
            Errors.oneLine(
                "almadia: warning: group '"
                    + group
                    + "' does not exist, so a seek creates it unless you add --no-create"
                    + (near == null || near.equals(like) ? "" : "; did you mean '" + near + "'?")));
        return true;
      }
    }

    private Resets resets() {
      if (Stream.of(file, to, like, shift).filter(one -> one != null).count() != 1) {
        throw CliException.usage(
            "give the target with one of --from-file, --to, --like and --shift");
      }
      if (file == null) {
        return new Resets(List.of(request()));
      }
      if (!topics.isEmpty() || !partitions.isEmpty()) {
        throw CliException.usage("--from-file names the partitions itself; leave out TOPIC and -p");
      }
      return Resets.to(group, OffsetsFile.read(file));
    }

    private ResetOffsetsRequest request() {
      if (allTopics && !topics.isEmpty()) {
        throw CliException.usage("give either topics or --all-topics");
      }
      if (!partitions.isEmpty() && topics.size() != 1) {
        throw CliException.usage("-p needs exactly one topic");
      }
      ResetOffsetsRequest.Builder request =
          ResetOffsetsRequest.newBuilder()
              .setGroup(group)
              .addAllTopics(topics)
              .addAllPartitions(partitions);
      if (to != null) {
        OffsetRange range = OffsetRange.parse(to, Instant.now());
        if (range.to() != null || range.from().shift() != 0) {
          throw CliException.usage(
              "--to takes one position, such as start, end, 47, -100 or @-1h; for +N see --shift");
        }
        request.setPosition(range.from().position());
      } else if (like != null) {
        request.setFromGroup(like);
      } else if (shift != null) {
        request.setShift(shift);
      }
      return request.build();
    }

    private Table table(List<OffsetChange> changes) {
      return GroupTables.changes(changes, all || changes.size() <= ROWS_MAX);
    }

    private void show(List<OffsetChange> changes) {
      output()
          .list(
              ResetOffsetsResponse.newBuilder().addAllChanges(changes).build(),
              changes,
              table(changes));
    }
  }
}
