// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.partitions;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.Message;
import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.transactions.TransactionView;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.ListPartitionsResponse;
import dev.almadia.v1.Partition;
import dev.almadia.v1.ReplicaDigest;
import dev.almadia.v1.ReplicaState;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code partitions} commands. */
@Command(
    name = "partitions",
    description = "Show, verify, compact and move partitions.",
    footer = {
      "  almadia partitions list orders",
      "  almadia partitions describe orders 3",
      "  almadia partitions verify orders",
      "  almadia partitions move orders/3 --to 1,2,4",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      PartitionsCommand.ListPartitions.class,
      PartitionsCommand.Describe.class,
      PartitionsCommand.Verify.class,
      CompactCommand.class,
      ReassignmentCommands.Move.class,
      MovesCommand.class,
      ReassignmentCommands.TransferLeader.class,
      GiveUpCommand.class,
      UnsafeRecoverCommand.class,
      RestoreCommand.class
    })
@SuppressWarnings("unused") // Read by picocli.
public final class PartitionsCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "list",
      description = {
        "List partitions with the state of their Raft groups.",
        "Replicas: broker and role (L leader, f follower, c candidate, l learner, ? no response)."
      },
      footer = {"  almadia partitions list orders", "  almadia partitions list -o jsonl", ""})
  static final class ListPartitions extends ClientCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "TOPIC",
        description = "Only this topic (default: all)")
    private @Nullable String topic;

    @Override
    public Integer call() {
      try (AlmadiaClient client = global.connect(global.timeoutOr(Duration.ofSeconds(15)))) {
        List<Partition> partitions = client.admin().listPartitions(topic == null ? "" : topic);
        output()
            .list(
                ListPartitionsResponse.newBuilder().addAllPartitions(partitions).build(),
                partitions,
                table(partitions));
        return ExitCode.OK;
      }
    }
  }

  @Command(
      name = "describe",
      description = "Describe a partition, its replicas, and the transactions staged in it.",
      footer = {"  almadia partitions describe orders 3", ""})
  static final class Describe extends ClientCommand {
    @Parameters(index = "0", paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Parameters(index = "1", paramLabel = "PARTITION", description = "Partition number, from 0")
    private int partition;

    @Override
    public Integer call() {
      try (AlmadiaClient client = global.connect()) {
        Partition found = client.admin().getPartition(topic, partition);
        Table table =
            new Table(
                    "BROKER",
                    "ROLE",
                    "REACHABLE",
                    "LAST INDEX",
                    "DURABLE",
                    "COMMITTED",
                    "HIGH WATERMARK",
                    "LAG",
                    "PROBLEM")
                .withOptional("DURABLE", "LAST INDEX");
        for (ReplicaState replica : found.getReplicasList()) {
          table.row(
              replica.getBrokerId(),
              role(replica),
              replica.getReachable() ? "yes" : "NO",
              replica.getLastIndex(),
              replica.getDurableIndex(),
              replica.getCommitIndex(),
              replica.getHighWatermark(),
              replica.getLagEntries(),
              problem(replica));
        }
        output()
            .tree(
                Json.of(found),
                columns ->
                    table.render(columns)
                        + segments(found)
                        + unstable(found)
                        + transactions(client, columns));
        return ExitCode.OK;
      }
    }

    private static String problem(ReplicaState replica) {
      if (!replica.getProblem().isEmpty()) {
        return Errors.oneLine(replica.getProblem());
      }
      if (replica.getMissingSegments() > 0) {
        return "lacks " + Units.count(replica.getMissingSegments(), "segment");
      }
      return replica.getReachable() && replica.getOutOfSync() ? "catching up" : "";
    }

    private static String unstable(Partition found) {
      return found.getLogEndOffset() <= found.getHighWatermark()
          ? ""
          : "\nThe log ends at offset "
              + found.getLogEndOffset()
              + ". An open Kafka transaction holds readers at "
              + found.getHighWatermark()
              + ".\n";
    }

    private static String segments(Partition found) {
      if (found.getSegments() == 0 && found.getCompactionLateMs() == 0) {
        return "";
      }
      return "\n"
          + Units.bytes(found.getSegmentBytes())
          + " of "
          + Units.bytes(found.getLogBytes())
          + " are in "
          + Units.count(found.getSegments(), "segment")
          + (found.getCompactedBefore() == 0
              ? ""
              : "; compacted before offset " + found.getCompactedBefore())
          + (found.getCompactionLateMs() < 1000
              ? ""
              : "; compaction has been due for " + found.getCompactionLateMs() / 1000 + " s")
          + "\n";
    }

    /** The replicas are shown even if the transactions cannot be listed. */
    private String transactions(AlmadiaClient client, int columnsMax) {
      try {
        // Internal topics have no staged records.
        if (topic.startsWith(".")) {
          return "";
        }
        return TransactionView.stagedIn(
            TopicPartition.newBuilder().setTopic(topic).setPartition(partition).build(),
            client.transactions().list(topic).getTransactionsList(),
            columnsMax);
      } catch (AlmadiaException e) {
        console.say("almadia: transactions are not shown: " + Errors.oneLine(Errors.why(e)));
        return "";
      }
    }
  }

  @Command(
      name = "verify",
      description = {
        "Read each partition on all its replicas, check every checksum, and compare them entry by"
            + " entry.",
        "Exit code 10 if replicas differ or one cannot be read."
      },
      footer = {
        "  almadia partitions verify orders",
        "  almadia partitions verify orders -p 0,3 --timeout 10m",
        ""
      })
  static final class Verify extends AdminCommand {
    private static final Duration TIMEOUT_DEFAULT = Duration.ofMinutes(5);

    @Option(
        names = "--store",
        description =
            "Also read the uploaded segments from the object store (default: check their sizes)")
    private boolean readsObjects;

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Option(
        names = {"-p", "--partition"},
        split = ",",
        paramLabel = "N",
        description = "Only these partitions (default: all)")
    private List<Integer> partitions = new ArrayList<>();

    @Override
    protected int run(Admin admin) {
      List<Integer> wanted = chosen(admin, topic, partitions);
      Table table =
          new Table("PARTITION", "EQUAL", "FROM INDEX", "TO INDEX", "RECORDS", "DIGESTS", "NOTE")
              .withOptional("FROM INDEX", "TO INDEX");
      JsonArray tree = new JsonArray();
      List<String> bad = new ArrayList<>();
      for (int partition : wanted) {
        VerifyPartitionResponse answer =
            admin.verifyPartition(
                VerifyPartitionRequest.newBuilder()
                    .setTopic(topic)
                    .setPartition(partition)
                    .setReadsObjects(readsObjects)
                    .build(),
                global.timeoutOr(TIMEOUT_DEFAULT));
        String note = note(answer);
        table.row(
            partition,
            verdict(answer),
            answer.getFromIndex(),
            answer.getToIndex(),
            answer.getRecords() + answer.getSegmentRecords(),
            digests(answer),
            note);
        tree.add(item(topic, partition, answer));
        if (!answer.getEqual()) {
          bad.add("partition " + partition + ": " + note);
        }
      }
      print(console, global, tree, table);
      if (!bad.isEmpty()) {
        console.say(
            "almadia: "
                + topic
                + ": "
                + bad.size()
                + " of "
                + Units.count(wanted.size(), "partition")
                + " differ or could not be compared on all replicas; "
                + bad.get(0));
      }
      return bad.isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY;
    }
  }

  static JsonObject item(String topic, int partition, Message answer) {
    JsonObject item = new JsonObject();
    item.addProperty("topic", topic);
    item.addProperty("partition", partition);
    Json.of(answer).getAsJsonObject().entrySet().forEach(e -> item.add(e.getKey(), e.getValue()));
    return item;
  }

  /** The partitions that were named, or else all. */
  static List<Integer> chosen(Admin admin, String topic, List<Integer> named) {
    int count = admin.getTopic(topic).getPartitions();
    return named.isEmpty() ? IntStream.range(0, count).boxed().toList() : named;
  }

  static void print(Console console, GlobalOptions global, JsonArray tree, Table table) {
    if (global.format() == GlobalOptions.Format.jsonl) {
      for (JsonElement item : tree) {
        console.out().println(Json.compact(item));
      }
      boolean _ = console.flush();
    } else {
      new Output(console, global).tree(tree, table);
    }
  }

  /** A replica that is down says nothing about whether it is equal. */
  public static String verdict(VerifyPartitionResponse answer) {
    long digests =
        answer.getReplicasList().stream()
            .filter(replica -> !replica.hasFailure())
            .map(ReplicaDigest::getDigest)
            .distinct()
            .count();
    if (answer.getEqual()) {
      return "yes";
    }
    return answer.getFirstDifferenceIndex() > 0 || digests > 1 ? "NO" : "unknown";
  }

  /** Describes a partition's problem; it is empty if there is none. */
  public static String note(VerifyPartitionResponse answer) {
    if (answer.getEqual()) {
      return "";
    }
    List<String> failed = new ArrayList<>();
    for (ReplicaDigest replica : answer.getReplicasList()) {
      if (replica.hasFailure()) {
        failed.add(
            "broker "
                + replica.getBrokerId()
                + " could not be read: "
                + Errors.oneLine(replica.getFailure().getMessage()));
      }
    }
    if (answer.getFirstDifferenceIndex() > 0) {
      failed.add(
          "first difference at index "
              + answer.getFirstDifferenceIndex()
              + ", offset "
              + answer.getFirstDifferenceOffset());
    }
    return failed.isEmpty() ? "replicas differ" : String.join("; ", failed);
  }

  private static String digests(VerifyPartitionResponse answer) {
    List<String> digests = new ArrayList<>();
    for (ReplicaDigest replica : answer.getReplicasList()) {
      String digest = replica.getDigest();
      digests.add(replica.getBrokerId() + ":" + digest.substring(0, Math.min(8, digest.length())));
    }
    return String.join(" ", digests);
  }

  static Table table(List<Partition> partitions) {
    Table table =
        new Table(
            "TOPIC",
            "PARTITION",
            "LEADER",
            "TERM",
            "REPLICAS",
            "LOG START",
            "HIGH WATERMARK",
            "SIZE",
            "LAG");
    for (Partition partition : partitions) {
      List<String> replicas = new ArrayList<>();
      long lag = 0;
      for (ReplicaState replica : partition.getReplicasList()) {
        replicas.add(shortState(replica));
        lag = Math.max(lag, replica.getLagEntries());
      }
      table.row(
          partition.getTopic(),
          partition.getPartition(),
          partition.getLeaderBrokerId() == 0 ? "none" : partition.getLeaderBrokerId(),
          partition.getTerm(),
          String.join(" ", replicas),
          partition.getLogStartOffset(),
          partition.getHighWatermark(),
          Units.bytes(partition.getLogBytes()),
          lag);
    }
    return table.withOptional("TERM", "LOG START", "SIZE");
  }

  /** Broker and role in few letters. A follower that is not in sync has an exclamation mark. */
  public static String shortState(ReplicaState replica) {
    return replica.getBrokerId() + letter(replica);
  }

  private static String letter(ReplicaState replica) {
    if (!replica.getReachable()) {
      return "?";
    }
    return switch (replica.getRole()) {
      case REPLICA_ROLE_LEADER -> "L";
      case REPLICA_ROLE_FOLLOWER -> replica.getOutOfSync() ? "f!" : "f";
      case REPLICA_ROLE_CANDIDATE -> "c";
      case REPLICA_ROLE_LEARNER -> "l";
      case REPLICA_ROLE_UNSPECIFIED, UNRECOGNIZED -> "?";
    };
  }

  private static String role(ReplicaState replica) {
    return replica.getRole().name().replaceFirst("REPLICA_ROLE_", "").toLowerCase(Locale.ROOT);
  }
}
