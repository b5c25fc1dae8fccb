// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import com.google.protobuf.FieldMask;
import com.google.protobuf.util.Timestamps;
import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.operations.WaitOptions;
import dev.almadia.cli.schemas.SchemaHints;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.Partition;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.RestoredTopic;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code topics} commands. */
@Command(
    name = "topics",
    aliases = "topic",
    description = "Create, list, change and delete topics.",
    footer = {
      "  almadia topics create orders --partitions 6 --replication-factor 3",
      "  almadia topics list",
      "  almadia topics delete orders --yes",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      TopicsCommand.ListTopics.class,
      TopicsCommand.Create.class,
      TopicsCommand.Describe.class,
      TopicsCommand.Alter.class,
      DefaultsCommand.class,
      ExportCommand.class,
      TrimCommand.class,
      DeleteCommand.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class TopicsCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "list",
      description = "List topics.",
      footer = {
        "  almadia topics list",
        "  almadia topics list --stats",
        "  almadia topics list --sort size",
        "  almadia topics list --filter order -o json",
        ""
      })
  static final class ListTopics extends AdminCommand {
    @Option(names = "--filter", paramLabel = "TEXT", description = "Only names that contain this")
    private String filter = "";

    @Option(
        names = "--stats",
        description = "Show each topic's records, size and records per second")
    private boolean stats;

    @Option(
        names = "--sort",
        paramLabel = "COLUMN",
        description = "Like --stats, with the largest first: partitions, records, size, in or out")
    private TopicStatsView.@Nullable Column sort;

    @Override
    protected int run(Admin admin) {
      if (stats || sort != null) {
        TopicStatsView.print(
            TopicStatsView.sorted(admin.monitoring().topics(filter), sort), output());
        console.hint(OffsetCounts.LEGEND);
        return ExitCode.OK;
      }
      List<Topic> topics = admin.listTopics(filter);
      output()
          .list(
              ListTopicsResponse.newBuilder().addAllTopics(topics).build(), topics, table(topics));
      if (topics.size() > 1) {
        console.hint(
            Units.count(topics.size(), "topic")
                + ", "
                + Units.count(topics.stream().mapToLong(Topic::getPartitions).sum(), "partition"));
      }
      if (topics.isEmpty() && filter.isEmpty()) {
        console.hint("there are no topics yet; make one with: almadia topics create NAME");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "create",
      description = "Create a topic.",
      footer = {
        "  almadia topics create orders --partitions 6 --replication-factor 3",
        "  almadia topics create clicks --partitions 12 --config durability=buffered",
        "  almadia topics create logs --config retention.time=2d",
        "  almadia topics create prices --config compaction=on",
        "  almadia topics create orders-test --like orders",
        "  almadia topics create orders --partitions 6 --validate-only",
        ""
      })
  static final class Create extends ClientCommand {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Option(
        names = {"-p", "--partitions"},
        paramLabel = "N",
        description = "Number of partitions (default 1, or that of 'topics defaults')")
    private int partitions = 1;

    @Option(
        names = {"-r", "--replication-factor"},
        paramLabel = "N",
        description =
            "Replicas of each partition (default 3, or that of 'topics defaults', as soon as there are enough brokers)")
    private int replicationFactor;

    @Option(
        names = {"--config", "--set"},
        paramLabel = "KEY=VALUE",
        description = TopicConfigs.HELP)
    private Map<String, String> config = new LinkedHashMap<>();

    @Option(names = "--label", paramLabel = "KEY=VALUE", description = "A free-form label")
    private Map<String, String> labels = new LinkedHashMap<>();

    @Option(
        names = {"--dry-run", "--validate-only"},
        description = "Only check, create nothing")
    private boolean validateOnly;

    @Option(
        names = "--if-not-exists",
        description = "Succeed also if the topic exists, and leave it as it is")
    private boolean ifNotExists;

    @Option(
        names = "--like",
        paramLabel = "TOPIC",
        description =
            "Copy the partition count, replication factor, settings and labels of this topic, but no records; other options override them")
    private @Nullable String like;

    @Spec private CommandSpec spec;

    @Option(
        names = "--restore-from",
        paramLabel = "SOURCE",
        description =
            "Start with the uploaded records, partitions and settings of a topic, even a deleted one: NAME, NAME@TOPIC_ID or CLUSTER_ID/NAME; CLUSTER_ID/@GROUP for one partition's folder; NAME:N for a partition before its restore in place. Exit code 7 if records may be missing")
    private @Nullable String source;

    @Option(names = "--history", paramLabel = "N", description = RestoredTopics.HISTORY_HELP)
    private @Nullable Integer history;

    @Override
    public Integer call() throws InterruptedException {
      if (like != null && source != null) {
        throw CliException.usage("give either --like or --restore-from");
      }
      if (history != null) {
        RestoredTopics.checkHistory(history);
        if (source == null) {
          throw CliException.usage("--history needs --restore-from");
        }
      }
      if (source != null) {
        // Kafka's names depend on the topic's other settings, which only the object store knows.
        TopicConfig _ = TopicConfigs.parse(config);
      }
      ConfigEdit edit = new ConfigEdit(config);
      try (AlmadiaClient client = global.connect()) {
        CreateTopicRequest request = request(client.admin(), edit);
        try {
          return source == null
              ? create(client, request, edit)
              : restore(client.admin(), request.toBuilder().setRestoreFrom(source).build());
        } catch (AlmadiaException e) {
          if (!ifNotExists || !e.reason().equals("TOPIC_EXISTS")) {
            throw e;
          }
          Topic found = client.admin().getTopic(topic);
          output().one(found, table(List.of(found)));
          console.say("topic '" + topic + "' exists, and keeps its partitions and settings");
          return ExitCode.OK;
        }
      }
    }

    private CreateTopicRequest request(Admin admin, ConfigEdit edit) {
      boolean namesPartitions = spec.commandLine().getParseResult().hasMatchedOption("-p");
      Topic.Builder wanted;
      if (like == null) {
        wanted =
            edit.resolve(admin, Topic.newBuilder().setTopic(topic).build())
                .setPartitions(namesPartitions || source == null ? partitions : 0)
                .setReplicationFactor(replicationFactor);
      } else {
        Topic model = admin.getTopic(like);
        // A factor that is still below its goal was nobody's choice.
        boolean copiesFactor = replicationFactor == 0 && model.getReplicationGoal() == 0;
        wanted =
            edit.resolveLike(admin, topic, model)
                .setPartitions(namesPartitions ? partitions : model.getPartitions())
                .setReplicationFactor(
                    copiesFactor ? model.getReplicationFactor() : replicationFactor);
      }
      return CreateTopicRequest.newBuilder()
          .setTopic(wanted.putAllLabels(labels))
          .setSources(
              namesPartitions || like != null
                  ? edit.sources()
                  : edit.sources().addCluster(TopicDocument.PARTITIONS))
          .setRestoreHistory(history == null ? 0 : history)
          .setValidateOnly(validateOnly)
          .build();
    }

    private int create(AlmadiaClient client, CreateTopicRequest request, ConfigEdit edit) {
      Topic created = client.admin().createTopic(request);
      output().one(created, table(List.of(created)));
      edit.explain(console);
      NoBackup.warn(client.admin(), created, console);
      new SchemaHints(client, console).warnOfSettings(created, edit.keys());
      FeatureWarnings.ofSettings(created, edit.keys(), console);
      console.say(
          validateOnly
              ? "valid; nothing was created"
              : "created; next: " + SchemaHints.firstWrite(created));
      return ExitCode.OK;
    }

    private int restore(Admin admin, CreateTopicRequest request) throws InterruptedException {
      if (request.getRestoreFrom().isEmpty()) {
        throw CliException.usage("--restore-from needs the name of a topic");
      }
      if (!validateOnly && RestoredTopics.isWatched(console)) {
        RestoredTopic planned =
            admin.restoreTopic(request.toBuilder().setValidateOnly(true).build()).getRestored();
        RestoredTopics.pauseForRetention(List.of(planned), console);
      }
      CreateTopicResponse response = admin.restoreTopic(request);
      RestoredTopic restored = response.getRestored();
      output().one(response, RestoredTopics.table(List.of(restored)));
      console.say(
          validateOnly
              ? "valid; nothing was created"
              : "created; next: almadia consume " + topic + " --offset start --until-end");
      RestoredTopics.sayHistories(restored.getHistory(), restored.getHistoriesList(), console);
      return RestoredTopics.finish(List.of(restored), !validateOnly, console);
    }
  }

  @Command(
      name = "describe",
      description = "Describe a topic with its settings.",
      footer = {"  almadia topics describe orders", "  almadia topics describe orders -o yaml", ""})
  static final class Describe extends AdminCommand {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Mixin private IfExistsOption ifExists;

    @Override
    protected int run(Admin admin) {
      return ifExists.attempt(topic, console, () -> describe(admin)).orElse(ExitCode.OK);
    }

    private int describe(Admin admin) {
      Topic found = admin.getTopic(topic);
      Table table =
          new Table("FIELD", "VALUE", "SOURCE")
              .row("topic", found.getTopic(), "")
              .row("partitions", found.getPartitions(), sourceOf(TopicDocument.PARTITIONS, found))
              .row(
                  "replication factor",
                  TopicDocument.replicationOf(found),
                  sourceOf(TopicDocument.REPLICATION_FACTOR, found));
      if (global.format() == GlobalOptions.Format.table) {
        describeSize(admin.listPartitions(topic), table);
        describeQueues(admin, table);
        NoBackup.of(admin, found).ifPresent(text -> table.row("warning", text, ""));
      }
      if (found.getConfig().hasMirroredFrom()) {
        MirrorOrigin origin = found.getConfig().getMirroredFrom();
        table.row(
            "mirror",
            origin.getMirror()
                + (origin.getPromoted()
                    ? " (promoted)"
                    : " (read-only; the source's retention applies)"),
            "");
      }
      Map<String, String> settings = TopicConfigs.show(found.getConfig());
      if (DedupWindow.isBuiltIn(admin, found)) {
        settings.put(TopicConfigs.DEDUP_WINDOW, DedupWindow.BUILT_IN);
      }
      settings.forEach((key, value) -> table.row(key, value, sourceOf(key, found)));
      new TreeMap<>(found.getLabelsMap())
          .forEach((key, value) ->
              table.row(
                  "label " + key,
                  KafkaLabels.show(key, value, found.getConfig()),
                  found.getSources().getClusterList().contains(key) ? "cluster" : ""));
      table
          .row("created", Timestamps.toString(found.getCreateTime()), "")
          .row("topic id", found.getTopicId(), "")
          .row("etag", found.getEtag(), "");
      output().one(found, table);
      return ExitCode.OK;
    }

    /** A topic that was stored without its sources has none to show. */
    private static String sourceOf(String name, Topic topic) {
      if (!topic.hasSources()) {
        return "";
      }
      if (topic.getSources().getClusterList().contains(name)) {
        return "cluster";
      }
      return topic.getSources().getOwnList().contains(name) ? "topic" : "built-in";
    }

    /** A caller may lack the right to see groups. */
    private void describeQueues(Admin admin, Table table) {
      try {
        List<String> groups =
            admin.queues().list(topic, false).stream().map(QueueGroup::getGroup).toList();
        if (!groups.isEmpty()) {
          table.row("queue groups", Errors.oneLine(String.join(", ", groups)), "");
        }
      } catch (AlmadiaException e) {
        if (e.code() != Status.Code.PERMISSION_DENIED) {
          throw e;
        }
      }
    }

    /** Counts one replica of each partition. */
    private static void describeSize(List<Partition> partitions, Table table) {
      long bytes = partitions.stream().mapToLong(Partition::getLogBytes).sum();
      long records =
          partitions.stream().mapToLong(p -> p.getHighWatermark() - p.getLogStartOffset()).sum();
      long uploaded = partitions.stream().mapToLong(Partition::getUploadedBytes).sum();
      long local =
          Math.max(0, bytes - uploaded)
              + partitions.stream().mapToLong(Partition::getUploadedLocalBytes).sum();
      table.row(
          "size",
          OffsetCounts.records(records)
              + ", "
              + Units.bytes(bytes)
              + (uploaded == 0 ? " on each replica" : ""),
          "");
      if (uploaded > 0) {
        table
            .row("in the object store", Units.bytes(uploaded), "")
            .row("on the leaders' disks", Units.bytes(local), "");
      }
      long copyBytes = partitions.stream().mapToLong(Partition::getCopyBytes).sum();
      if (copyBytes > 0) {
        table.row(
            "left to copy",
            Units.bytes(copyBytes) + "; keep the source of the restore until then",
            "");
      }
      long ageMs = partitions.stream().mapToLong(Partition::getBackupAgeMs).max().orElse(0);
      if (ageMs > 0) {
        table.row(
            "backup age",
            Units.seconds((ageMs + 999) / 1000) + "; a restore would lack newer records",
            "");
      }
    }
  }

  @Command(
      name = "alter",
      description = "Change settings or labels of a topic, or add partitions.",
      footer = {
        "  almadia topics alter orders --config max.batch.bytes=2MiB",
        "  almadia topics alter orders --config retention.time=1h --dry-run",
        "  almadia topics alter orders --label team=shop --remove-label old",
        "  almadia topics alter orders --replication-factor 3 --dry-run",
        "  almadia topics alter orders --partitions 12 --wait-for-groups",
        ""
      })
  static final class Alter extends ClientCommand {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Option(
        names = {"--config", "--set"},
        paramLabel = "KEY=VALUE",
        description = TopicConfigs.HELP)
    private Map<String, String> config = new LinkedHashMap<>();

    @Option(names = "--label", paramLabel = "KEY=VALUE", description = "Set a label")
    private Map<String, String> labels = new LinkedHashMap<>();

    @Option(names = "--remove-label", paramLabel = "KEY", description = "Remove a label")
    private List<String> removeLabels = new ArrayList<>();

    @Option(
        names = "--replication-factor",
        paramLabel = "N",
        description = "Change how many replicas each partition has; copies or removes data")
    private @Nullable Integer replicationFactor;

    @Option(
        names = "--partitions",
        paramLabel = "N",
        description = "Add partitions up to this total; keys move, and it cannot be undone")
    private @Nullable Integer partitions;

    @Option(
        names = "--wait-for-groups",
        description =
            "With --partitions: first wait until consumer groups and queue groups have finished the present records; exit code 6 after --wait-at-most")
    private boolean waitsForGroups;

    @Option(
        names = "--yes",
        description = "Do not ask before replicas or records are removed, or keys move")
    private boolean yes;

    @Mixin private WaitOptions waiting;

    @Option(
        names = {"--dry-run", "--validate-only"},
        description = "Only check and print the plan, change nothing")
    private boolean validateOnly;

    @Mixin private IfExistsOption ifExists;

    @Override
    public Integer call() {
      return ifExists.attempt(topic, console, this::alter).orElse(ExitCode.OK);
    }

    private int alter() {
      boolean isPlain = config.isEmpty() && labels.isEmpty() && removeLabels.isEmpty();
      if (partitions != null) {
        if (!isPlain || replicationFactor != null) {
          throw CliException.usage(
              "--partitions must be changed alone; make other changes before or after it");
        }
        return grow(partitions);
      }
      if (waitsForGroups) {
        throw CliException.usage("--wait-for-groups needs --partitions N");
      }
      if (replicationFactor != null) {
        if (!isPlain) {
          throw CliException.usage(
              "--replication-factor must be changed alone; change settings and labels"
                  + " before or after it");
        }
        return new ReplicationChange(console, global, waiting, topic, replicationFactor)
            .run(validateOnly, yes);
      }
      if (isPlain) {
        throw CliException.usage(
            "nothing to change; give --config KEY=VALUE, --label KEY=VALUE, --remove-label KEY,"
                + " --partitions N or --replication-factor N");
      }
      return update(new ConfigEdit(config));
    }

    private int update(ConfigEdit edit) {
      try (AlmadiaClient client = global.connect()) {
        boolean setsLabels = !labels.isEmpty() || !removeLabels.isEmpty() || edit.hasKafkaConfigs();
        Topic now =
            setsLabels
                ? client.admin().getTopic(topic)
                : Topic.newBuilder().setTopic(topic).build();
        Topic.Builder changed = edit.resolve(client.admin(), now).putAllLabels(labels);
        removeLabels.forEach(changed::removeLabels);
        edit.explain(console);
        FieldMask.Builder mask = FieldMask.newBuilder();
        edit.keys().forEach(key -> mask.addPaths(TopicConfigs.field(key)));
        UpdateTopicRequest.Builder request = UpdateTopicRequest.newBuilder();
        if (setsLabels) {
          // Labels are replaced as a whole, so only if nobody changed them in between.
          mask.addPaths("labels");
          request.setEtag(now.getEtag());
        }
        request.setTopic(changed).setUpdateMask(mask).setValidateOnly(validateOnly);
        request.setSources(edit.sources());
        boolean compacts = edit.compacts(client.admin());
        if (edit.keys().stream().anyMatch(TopicConfigs::isRetention)) {
          RetentionChange change = new RetentionChange(console, global);
          if (validateOnly) {
            change.preview(client.admin(), request.build());
            return ExitCode.OK;
          }
          if (!yes) {
            change.confirm(client.admin(), request.build());
          }
        }
        if (compacts) {
          FeatureWarnings.ofCompaction(client.admin(), topic, console);
        }
        if (compacts && !validateOnly && !yes) {
          confirmCompaction(client.admin());
        }
        Topic updated = client.admin().updateTopic(request.build());
        output().one(updated, table(List.of(updated)));
        if (edit.keys().contains(TopicConfigs.TIERING)) {
          NoBackup.warn(client.admin(), updated, console);
        }
        new SchemaHints(client, console).warnOfSettings(updated, edit.keys());
        FeatureWarnings.ofSettings(updated, edit.keys(), console);
        if (compacts) {
          FeatureWarnings.ofGaps(updated, console);
        }
      }
      console.say(validateOnly ? "valid; nothing was changed" : "changed");
      return ExitCode.OK;
    }

    private void confirmCompaction(Admin admin) {
      if (TopicConfigs.isCompacted(admin.getTopic(topic).getConfig())
          || admin.listPartitions(topic).stream()
              .allMatch(p -> p.getLeaderBrokerId() != 0 && p.getHighWatermark() == 0)) {
        return;
      }
      String effect = "removes all but the newest record of each key from topic '" + topic + "'";
      Confirmation.ask(
          console,
          "Compaction " + effect + ".",
          topic,
          "compaction " + effect + ", and needs --yes");
    }

    private int grow(int total) {
      try (AlmadiaClient client = global.connect()) {
        Topic grown =
            new PartitionGrowth(console, client.admin(), topic, total)
                .run(validateOnly, yes, waitsForGroups ? waiting.atMost() : null);
        output().one(grown, table(List.of(grown)));
      }
      return ExitCode.OK;
    }
  }

  static Table table(List<Topic> topics) {
    Table table = new Table("TOPIC", "PARTITIONS", "REPLICATION", "DURABILITY", "LABELS");
    for (Topic topic : topics) {
      List<String> labels = new ArrayList<>();
      new TreeMap<>(topic.getLabelsMap())
          .forEach((key, value) -> labels.add(key + "=" + KafkaLabels.shortened(value)));
      table.row(
          topic.getTopic(),
          topic.getPartitions(),
          topic.getReplicationFactor(),
          TopicConfigs.show(topic.getConfig().getDurability()),
          String.join(",", labels));
    }
    return table;
  }
}
