// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.CreateMirrorRequest;
import dev.almadia.v1.CreateMirrorResponse;
import dev.almadia.v1.DeleteMirrorRequest;
import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.ListMirrorsResponse;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGroupState;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.UpdateMirrorRequest;
import dev.almadia.v1.UpdateMirrorResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code mirrors} commands. */
@Command(
    name = "mirrors",
    aliases = "mirror",
    description = "Copy topics of another cluster with the same offsets.",
    footer = {
      "  almadia mirrors create old --from kafka-1:9092",
      "  almadia mirrors describe old",
      "  almadia mirrors promote old orders",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      MirrorsCommand.Create.class,
      MirrorsCommand.ListMirrors.class,
      DescribeCommand.class,
      VerifyCommand.class,
      PromoteCommand.class,
      CopyAccessCommand.class,
      CopyBackCommand.class,
      MirrorsCommand.Alter.class,
      MirrorsCommand.Delete.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class MirrorsCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  /** The options that create and alter share. */
  static final class Fields {
    @Option(
        names = "--from",
        paramLabel = "HOST:PORT",
        description = "Kafka ports of the source, separated by commas; without TLS or credentials")
    private String servers = "";

    @Option(
        names = "--source",
        paramLabel = "NAME",
        description = "Instead of --from: the file NAME.properties in the brokers' mirror-sources")
    private String source = "";

    @Option(
        names = "--topics",
        paramLabel = "PATTERN",
        split = ",",
        description =
            "Names, or patterns with * and ?; a leading ! excludes (default of a new mirror: all but __*)")
    private List<String> topics = new ArrayList<>();

    @Option(
        names = "--rate",
        paramLabel = "SIZE",
        converter = Units.SizeConverter.class,
        description = "Maximum bytes per second for each broker (default of a new mirror: 100MiB)")
    private @Nullable Long rate;

    @Option(
        names = "--adopt",
        description = "Continue topics that exist here, if the source has their last records")
    private boolean adopt;

    Mirror.Builder mirror() {
      if (!servers.isEmpty() && !source.isEmpty()) {
        throw CliException.usage(
            "give --from or --source, not both: the source's file has its address");
      }
      if (rate != null && rate == 0) {
        throw CliException.usage("--rate must be at least 64KiB");
      }
      return Mirror.newBuilder()
          .setBootstrapServers(servers)
          .setSource(source)
          .addAllTopics(topics.stream().map(String::strip).toList())
          .setBytesPerSecond(rate == null ? 0 : rate);
    }
  }

  @Command(
      name = "create",
      description = {
        "Mirror topics of a Kafka or Almadia cluster.",
        "They are read-only here until they are promoted. Topics that match later are mirrored too."
      },
      footer = {
        "  almadia mirrors create old --from kafka-1:9092 --dry-run",
        "  almadia mirrors create old --from kafka-1:9092 --topics 'orders,pay-*'",
        "  almadia mirrors create back --source site-b --adopt",
        ""
      })
  static final class Create extends MirrorCommand {
    @Mixin private Fields fields;
    @Mixin private DryRunOption dry;

    @Override
    public Integer call() {
      if (fields.servers.isEmpty() && fields.source.isEmpty()) {
        throw CliException.usage("name the source with --from HOST:PORT, or with --source NAME");
      }
      var request =
          CreateMirrorRequest.newBuilder()
              .setMirror(fields.mirror().setMirror(name))
              .setAdopt(fields.adopt)
              .setValidateOnly(dry.dryRun);
      try (AlmadiaClient client = connectForSource()) {
        CreateMirrorResponse created = client.mirrors().create(request.build());
        output()
            .tree(
                Json.of(created),
                () -> MirrorView.plan(created.getTopicsList(), created.getDifferencesList()));
        long skipped = created.getTopicsList().stream().filter(MirrorView::isSkipped).count();
        if (skipped > 0) {
          console.say("warning: the mirror skips " + Units.count(skipped, "topic"));
        }
        console.say(
            dry.dryRun ? "nothing was changed" : "created; next: almadia mirrors verify " + name);
        return ExitCode.OK;
      }
    }
  }

  @Command(
      name = "list",
      description = "List the mirrors.",
      footer = {"  almadia mirrors list", ""})
  static final class ListMirrors extends ClientCommand {
    @Override
    public Integer call() {
      try (AlmadiaClient client = global.connect()) {
        List<Mirror> mirrors = client.mirrors().list();
        output()
            .list(
                ListMirrorsResponse.newBuilder().addAllMirrors(mirrors).build(),
                mirrors,
                MirrorView.mirrors(mirrors));
        return ExitCode.OK;
      }
    }
  }

  @Command(
      name = "alter",
      description = {
        "Change a mirror's address, patterns or rate.",
        "A topic that is already mirrored stays so until it is promoted or deleted."
      },
      footer = {
        "  almadia mirrors alter old --topics 'orders,pay-*,!pay-test'",
        "  almadia mirrors alter old --rate 20MiB",
        ""
      })
  static final class Alter extends MirrorCommand {
    @Mixin private Fields fields;

    @Option(
        names = "--whole",
        description =
            "Make a mirror that is not whole also copy all topic settings, schemas and queue groups")
    private boolean whole;

    @Option(
        names = "--copy-anew",
        paramLabel = "TOPIC",
        description =
            "Replace this topic's records here with the source's. Its local settings and its queues stay")
    private String copyAnew = "";

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    public Integer call() {
      boolean takesTopics = fields.adopt || !copyAnew.isEmpty();
      if (!takesTopics && !whole && fields.mirror().build().equals(Mirror.getDefaultInstance())) {
        throw CliException.usage(
            "give at least one of --from, --source, --topics, --rate, --adopt, --whole and --copy-anew");
      }
      var request =
          UpdateMirrorRequest.newBuilder()
              .setMirror(fields.mirror().setMirror(name))
              .setAdopt(fields.adopt);
      if (whole) {
        request.getMirrorBuilder().setWhole(true);
      }
      if (!copyAnew.isEmpty()) {
        if (!yes) {
          Confirmation.ask(
              console,
              "This deletes the topic's records here. Its groups keep only the positions that the mirror copies.",
              copyAnew,
              "--copy-anew needs --yes");
        }
        request.setCopyAnew(copyAnew);
      }
      try (AlmadiaClient client = connectForSource()) {
        UpdateMirrorResponse updated = client.mirrors().update(request.build());
        output()
            .tree(
                Json.of(updated),
                () ->
                    takesTopics
                        ? MirrorView.plan(updated.getTopicsList(), List.of())
                        : MirrorView.mirrors(List.of(updated.getMirror())).render());
        console.say(
            fields.topics.isEmpty()
                ? "changed"
                : "changed; topics that are mirrored already go on");
        return ExitCode.OK;
      }
    }
  }

  @Command(
      name = "delete",
      description = {
        "Delete a mirror whose topics are promoted.",
        "Those topics stay, and the source is never changed."
      },
      footer = {
        "  almadia mirrors delete old",
        "  almadia mirrors delete trial --delete-topics --yes",
        ""
      })
  static final class Delete extends MirrorCommand {
    @Option(
        names = "--delete-topics",
        description = "Also delete the topics here that are still mirrored")
    private boolean deleteTopics;

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    public Integer call() {
      if (deleteTopics && !yes) {
        Confirmation.ask(
            console,
            "This deletes the mirrored topics here, with all their records.",
            name,
            "--delete-topics needs --yes");
      }
      try (AlmadiaClient client = connect()) {
        DescribeMirrorResponse last = describe(client, List.of(), false);
        client
            .mirrors()
            .delete(
                DeleteMirrorRequest.newBuilder()
                    .setMirror(name)
                    .setDeleteTopics(deleteTopics)
                    .build());
        if (!deleteTopics) {
          warnOfLeftBehind(last);
        }
        console.say("deleted");
        return ExitCode.OK;
      }
    }

    private void warnOfLeftBehind(DescribeMirrorResponse last) {
      for (MirrorTopic topic : last.getTopicsList()) {
        topic.getNotesList().stream()
            .filter(note -> note.getCode().equals("SOURCE_WRITTEN"))
            .forEach(note -> warn(topic.getTopic() + ": " + note.getMessage()));
      }
      last.getGroupsList().stream()
          .filter(group -> group.getState() == MirrorGroupState.MIRROR_GROUP_STATE_WAITING)
          .forEach(group ->
              warn(
                  "group '"
                      + group.getGroup()
                      + "' has not moved, and its offsets are no longer mirrored"));
    }

    private void warn(String text) {
      console.say("warning: " + Errors.oneLine(text));
    }
  }
}
