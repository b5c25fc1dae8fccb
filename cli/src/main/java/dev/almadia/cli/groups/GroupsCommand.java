// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.groups;

import com.google.protobuf.util.Timestamps;
import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.ListGroupsResponse;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code groups} commands. */
@Command(
    name = "groups",
    aliases = "group",
    description = {
      "Show consumer groups and their lag, and set their offsets.",
      "The first consumer creates a group: almadia consume -g GROUP TOPIC"
    },
    footer = {
      "  almadia groups list",
      "  almadia groups lag billing  # how far it is behind",
      "  almadia groups seek billing --to @-1h --dry-run  # preview",
      "  almadia groups pause billing --for 10m",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      GroupsCommand.ListGroups.class,
      GroupsCommand.Describe.class,
      GroupOffsetCommands.Lag.class,
      GroupsCommand.Members.class,
      GroupOffsetCommands.Seek.class,
      GroupOffsetCommands.Export.class,
      GroupsCommand.Pause.class,
      GroupsCommand.Resume.class,
      GroupsCommand.Kick.class,
      GroupsCommand.Delete.class,
      GroupCleanupCommands.DeleteOffsets.class,
      GroupCleanupCommands.Prune.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class GroupsCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "list",
      description = "List consumer groups by name.",
      footer = {
        "  almadia groups list",
        "  almadia groups list --lag",
        "  almadia groups list --filter bill -o json",
        ""
      })
  static final class ListGroups extends AdminCommand {
    @Option(names = "--filter", paramLabel = "TEXT", description = "Only names that contain this")
    private String filter = "";

    @Option(names = "--lag", description = "Show each group's lag, as measured every 15 s")
    private boolean lag;

    @Override
    protected int run(Admin admin) {
      List<GroupSummary> groups =
          lag ? admin.monitoring().groups(filter) : admin.groups().list(filter);
      Table table = lag ? GroupTables.lagSummaries(groups) : GroupTables.summaries(groups);
      output().list(ListGroupsResponse.newBuilder().addAllGroups(groups).build(), groups, table);
      if (groups.isEmpty() && filter.isEmpty()) {
        console.hint("there are no groups yet; create one with: almadia consume -g GROUP TOPIC");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "describe",
      description = "Show a group's state, members, and lag per topic.",
      footer = {
        "  almadia groups describe billing",
        "  almadia groups describe billing -o json  # with each partition",
        ""
      })
  static final class Describe extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group")
    private String group;

    @Override
    protected int run(Admin admin) {
      Group found = admin.groups().get(group, true);
      output().tree(Json.of(found), columns -> render(found, columns));
      GroupTables.remarks(found).forEach(console::say);
      return ExitCode.OK;
    }

    private static String render(Group found, int columnsMax) {
      GroupTables.Sum sum = GroupTables.sum(found);
      Table table =
          new Table("FIELD", "VALUE")
              .row("group", found.getGroup())
              .row("state", GroupTables.state(found.getState()))
              .row("coordinator", "broker " + found.getCoordinatorBrokerId())
              .row("created", Timestamps.toString(found.getCreateTime()))
              .row("behind", OffsetCounts.records(sum.records) + ", " + Units.bytes(sum.bytes));
      GroupTables.delivery(found).ifPresent(delivery -> table.row("delivery", delivery));
      if (!found.getKafkaProtocolType().isEmpty()) {
        table.row("protocol", "Kafka (" + found.getKafkaProtocolType() + ")");
      }
      if (found.hasPausedUntil()) {
        table.row("paused until", Timestamps.toString(found.getPausedUntil()));
      }
      StringBuilder text = new StringBuilder(table.render(columnsMax));
      if (found.getMembersCount() > 0) {
        text.append('\n').append(GroupTables.members(found).render(columnsMax));
      }
      if (found.getPartitionsCount() > 0) {
        text.append('\n').append(GroupTables.lagByTopic(found).render(columnsMax));
      }
      return text.toString();
    }
  }

  @Command(
      name = "members",
      description = "List the members of a group.",
      footer = {"  almadia groups members billing", ""})
  static final class Members extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group")
    private String group;

    @Override
    protected int run(Admin admin) {
      Group found = admin.groups().get(group, false);
      output()
          .list(
              Group.newBuilder()
                  .setGroup(found.getGroup())
                  .addAllMembers(found.getMembersList())
                  .build(),
              found.getMembersList(),
              GroupTables.members(found));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "pause",
      description = "Pause all deliveries to a group. Its members stay and keep their partitions.",
      footer = {
        "  almadia groups pause billing  # until resume",
        "  almadia groups pause billing --for 10m",
        ""
      })
  static final class Pause extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group")
    private String group;

    @Option(
        names = "--for",
        paramLabel = "TIME",
        converter = Units.TimeConverter.class,
        description = "Resume automatically after this time, such as 10m")
    private Duration duration = Duration.ZERO;

    @Override
    protected int run(Admin admin) {
      admin.groups().pause(group, duration);
      console.say(
          "paused "
              + (duration.isZero()
                  ? "until: almadia groups resume " + ShellWords.quote(group)
                  : "for " + Units.seconds(duration.toSeconds())));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "resume",
      description = "Resume deliveries to a paused group.",
      footer = {"  almadia groups resume billing", ""})
  static final class Resume extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group")
    private String group;

    @Override
    protected int run(Admin admin) {
      admin.groups().resume(group);
      console.say("resumed");
      return ExitCode.OK;
    }
  }

  @Command(
      name = "kick",
      description = {
        "Remove a member from a group. Its consumer stops, and its partitions go to"
            + " other members.",
        "Records that it processed but did not commit are processed again."
      },
      footer = {
        "  almadia groups members billing",
        "  almadia groups kick billing member-0f3a9c2e11d04b77",
        ""
      })
  static final class Kick extends AdminCommand {
    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the group")
    private String group;

    @Parameters(index = "1", paramLabel = "MEMBER", description = "Id of the member")
    private String member;

    @Override
    protected int run(Admin admin) {
      admin.groups().removeMember(group, member);
      console.say("member " + member + " was removed from group '" + group + "'");
      return ExitCode.OK;
    }
  }

  @Command(
      name = "delete",
      description = "Delete a group that has no members, with its committed offsets.",
      footer = {"  almadia groups delete billing", "  almadia groups delete billing --yes", ""})
  static final class Delete extends ClientCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group")
    private String group;

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    public Integer call() {
      if (!yes) {
        Confirmation.ask(
            console,
            "This deletes the committed offsets of group '" + group + "' in all its topics.",
            group,
            "deleting group '" + group + "' needs --yes");
      }
      try (AlmadiaClient client = global.connect()) {
        client.admin().groups().delete(group);
        console.say("deleted");
        return ExitCode.OK;
      }
    }
  }
}
