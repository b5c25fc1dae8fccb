// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.topics.FeatureWarnings;
import dev.almadia.client.Admin;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.ListQueueGroupsResponse;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.UpdateQueueGroupRequest;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code queues} commands. */
@Command(
    name = "queues",
    description = {
      "Use topics as work queues.",
      "Any number of workers lease single records, and accept (ack), release (nack) or reject each."
    },
    footer = {
      "  almadia queues create mail --topic jobs --dead-letter jobs.dead",
      "  almadia queues work mail jobs --parallel 8 -- ./send.sh",
      "  almadia queues describe mail",
      "  almadia queues jobs mail --failed",
      "  almadia queues redrive mail  # try the dead letters again",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      QueuesCommand.Create.class,
      QueuesCommand.ListQueues.class,
      QueuesCommand.Describe.class,
      QueuesCommand.Alter.class,
      QueuesCommand.Pause.class,
      QueuesCommand.Resume.class,
      SeekCommand.class,
      JobsCommand.class,
      JobChanges.Release.class,
      JobChanges.Reject.class,
      DeadLettersCommand.class,
      RedriveCommand.class,
      QueuesCommand.Delete.class,
      WorkCommand.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class QueuesCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "create",
      description = "Create a queue group on existing topics.",
      footer = {
        "  almadia queues create mail --topic jobs",
        "  almadia queues create mail --topic jobs --dead-letter jobs.dead --key-order",
        "  almadia queues create reminders --topic due --scheduled --from end",
        ""
      })
  static final class Create extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the queue group")
    private String group;

    @Option(
        names = "--topic",
        required = true,
        split = ",",
        paramLabel = "TOPIC",
        description = "The topics whose records are the jobs")
    private List<String> topics = new ArrayList<>();

    @Option(
        names = "--key-order",
        description = "Lease the records of a key one at a time, in order; cannot be changed")
    private boolean keyOrder;

    @Mixin private QueueSettings settings;

    @Override
    protected int run(Admin admin) {
      CreateQueueGroupRequest request =
          CreateQueueGroupRequest.newBuilder()
              .setGroup(group)
              .addAllTopics(topics)
              .setConfig(settings.config().setKeyOrder(keyOrder))
              .setStart(settings.start())
              .build();
      QueueGroup created = admin.queues().create(request);
      output().one(created, QueueTables.settings(created));
      FeatureWarnings.ofQueues(admin, group, topics, console);
      console.hint(
          "start a worker with: almadia queues work "
              + ShellWords.quote(group)
              + " "
              + topics.stream().findFirst().orElse("TOPIC")
              + " -- COMMAND");
      return ExitCode.OK;
    }
  }

  @Command(
      name = "list",
      description = "List queue groups with their backlogs, workers, rates and dead letters.",
      footer = {"  almadia queues list", "  almadia queues list --topic jobs -o json", ""})
  static final class ListQueues extends AdminCommand {
    @Option(names = "--topic", paramLabel = "TOPIC", description = "Only groups on this topic")
    private String topic = "";

    @Override
    protected int run(Admin admin) {
      List<QueueGroup> groups = admin.queues().list(topic, true);
      output()
          .list(
              ListQueueGroupsResponse.newBuilder().addAllGroups(groups).build(),
              groups,
              QueueTables.summaries(groups));
      groups.forEach(group -> QueueTables.remarks(group).forEach(console::say));
      if (groups.isEmpty()) {
        console.hint("create a queue group with: almadia queues create GROUP --topic TOPIC");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "describe",
      description = "Show a queue group's settings and statistics, and what holds it back.",
      footer = {"  almadia queues describe mail", "  almadia queues describe mail --all", ""})
  static final class Describe extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the queue group")
    private String group;

    @Option(names = "--all", description = "Show each partition")
    private boolean all;

    @Override
    protected int run(Admin admin) {
      QueueGroup found = admin.queues().get(group);
      output().tree(Json.of(found), columns -> QueueTables.describe(found, all, columns));
      QueueTables.remarks(found).forEach(console::say);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "alter",
      description =
          "Change a queue group's settings or topics, even while it runs. Omitted settings keep their values.",
      footer = {
        "  almadia queues alter mail --max-open 50000 --lease 2m",
        "  almadia queues alter mail --add-topic urgent --from end",
        ""
      })
  static final class Alter extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the queue group")
    private String group;

    @Option(names = "--add-topic", split = ",", paramLabel = "TOPIC", description = "Add topics")
    private List<String> added = new ArrayList<>();

    @Option(
        names = "--remove-topic",
        split = ",",
        paramLabel = "TOPIC",
        description = "Remove topics, with the group's progress in them")
    private List<String> removed = new ArrayList<>();

    @Mixin private QueueSettings settings;

    @Option(names = "--yes", description = "Do not ask before removing topics")
    private boolean yes;

    @Override
    protected int run(Admin admin) {
      UpdateQueueGroupRequest request =
          UpdateQueueGroupRequest.newBuilder()
              .setGroup(group)
              .setConfig(settings.config())
              .addAllAddTopics(added)
              .addAllRemoveTopics(removed)
              .setStart(settings.start())
              .build();
      if (settings.from != null && added.isEmpty()) {
        throw CliException.usage(
            "--from needs --add-topic; to move a queue, see: almadia queues seek --help");
      }
      if (request.getConfig().getAllFields().isEmpty() && added.isEmpty() && removed.isEmpty()) {
        throw CliException.usage("nothing to change; see: almadia queues alter --help");
      }
      if (!removed.isEmpty() && !yes) {
        Confirmation.ask(
            console,
            "Queue group '"
                + group
                + "' forgets its progress in "
                + String.join(", ", removed)
                + ".",
            group,
            "removing a topic deletes the group's progress in it, and needs --yes");
      }
      QueueGroup changed = admin.queues().update(request);
      FeatureWarnings.ofQueues(admin, group, added, console);
      output().one(changed, QueueTables.settings(changed));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "pause",
      description = "Stop leasing records. Workers finish those that they hold, and wait.",
      footer = {"  almadia queues pause mail", ""})
  static final class Pause extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the queue group")
    private String group;

    @Override
    protected int run(Admin admin) {
      output().tree(Json.of(admin.queues().pause(group)), () -> "");
      console.say("paused until: almadia queues resume " + ShellWords.quote(group));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "resume",
      description = "Let a paused queue group lease records again.",
      footer = {"  almadia queues resume mail", ""})
  static final class Resume extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the queue group")
    private String group;

    @Override
    protected int run(Admin admin) {
      output().tree(Json.of(admin.queues().resume(group)), () -> "");
      console.say("resumed");
      return ExitCode.OK;
    }
  }

  @Command(
      name = "delete",
      description =
          "Delete a queue group with its progress. Its workers end, and the records stay.",
      footer = {"  almadia queues delete mail", "  almadia queues delete mail --yes", ""})
  static final class Delete extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the queue group")
    private String group;

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    protected int run(Admin admin) {
      if (!yes) {
        Confirmation.ask(
            console,
            "This deletes the progress of queue group '" + group + "' in all its topics.",
            group,
            "deleting queue group '" + group + "' needs --yes");
      }
      admin.queues().delete(group);
      console.say("deleted");
      return ExitCode.OK;
    }
  }
}
