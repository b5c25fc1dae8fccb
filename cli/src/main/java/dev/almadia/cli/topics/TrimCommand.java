// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.PartitionName;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.TrimPartitionResponse;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Removes the oldest records of partitions. */
@Command(
    name = "trim",
    description = {
      "Permanently remove the oldest records of a partition or topic.",
      "Only whole batches are removed, so a batch with a record to keep stays."
          + " Offsets do not change."
    },
    footer = {
      "  almadia topics trim orders/3 --before-offset 120000 --dry-run",
      "  almadia topics trim orders/3 --before-offset 120000 --yes",
      "  almadia topics trim orders --before-time @-7d",
      "  almadia topics trim orders --all",
      ""
    })
final class TrimCommand extends AdminCommand {
  private static final Position LATEST =
      Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();

  @Parameters(
      paramLabel = "TOPIC[/PARTITION]",
      description = "A partition, such as orders/3; with --all or --before-time also a topic")
  private String target;

  @ArgGroup(multiplicity = "1")
  private Until until;

  @Option(names = "--yes", description = "Do not ask for confirmation")
  private boolean yes;

  @Option(
      names = {"--dry-run", "--validate-only"},
      description = "Only show what would be removed")
  private boolean dryRun;

  /** How much goes. */
  static final class Until {
    @Option(
        names = "--before-offset",
        paramLabel = "N",
        description = "Remove records below this offset; at most the high watermark")
    private @Nullable Long beforeOffset;

    @Option(
        names = "--before-time",
        paramLabel = "TIME",
        description =
            "Remove records up to the first whose timestamp is at or after this time: @-7d, @2026-09-01")
    private @Nullable String beforeTime;

    @Option(names = "--all", description = "Remove all current records")
    private boolean all;
  }

  @Override
  protected int run(Admin admin) {
    Map<PartitionName, Long> ends = plannedEnds(admin);
    if (dryRun) {
      List<TrimPartitionResponse> planned = trim(admin, ends, true);
      console.say("would remove " + records(planned) + freed(planned) + "; nothing was removed");
      return ExitCode.OK;
    }
    if (!yes) {
      confirm(admin, ends);
    }
    console.say("removed " + records(trim(admin, ends, false)));
    return ExitCode.OK;
  }

  private static String records(List<TrimPartitionResponse> trims) {
    return OffsetCounts.records(
        trims.stream().mapToLong(TrimPartitionResponse::getRemovedRecords).sum());
  }

  /** Empty if a leader does not tell. */
  private static String freed(List<TrimPartitionResponse> trims) {
    long bytes = trims.stream().mapToLong(TrimPartitionResponse::getFreedBytes).sum();
    return trims.stream().allMatch(TrimPartitionResponse::hasFreedBytes)
        ? ", which frees " + FreedSpace.text(bytes)
        : "";
  }

  private Map<PartitionName, Long> plannedEnds(Admin admin) {
    if (until.all) {
      return ends(admin, LATEST);
    }
    if (until.beforeTime != null) {
      return ends(admin, time(until.beforeTime));
    }
    return Map.of(PartitionName.parse(target), until.beforeOffset == null ? 0 : until.beforeOffset);
  }

  /** Reads a time, and tells the user what it means. */
  private Position time(String typed) {
    long timeMs;
    try {
      timeMs = Units.moment(typed.replaceFirst("^@", ""), Instant.now()).toEpochMilli();
    } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
      throw CliException.usage("--before-time: " + e.getMessage());
    }
    if (timeMs < 0) {
      throw CliException.usage("--before-time is before 1970; give a later time");
    }
    console.say(
        "each partition is kept from its first record at or after "
            + Instant.ofEpochMilli(timeMs)
            + "; a record dated more than a day after it was appended counts by its append time");
    return Position.newBuilder().setTimestampMs(timeMs).build();
  }

  /** The offsets that a position has now; what comes meanwhile is kept. */
  private Map<PartitionName, Long> ends(Admin admin, Position position) {
    boolean isPartition = target.contains("/");
    String topic = isPartition ? PartitionName.parse(target).topic() : target;
    List<Integer> partitions =
        isPartition ? List.of(PartitionName.parse(target).partition()) : List.of();
    Map<PartitionName, Long> ends = newMap();
    for (ResolvedOffset end : admin.resolveOffsets(topic, partitions, position)) {
      PartitionName name = new PartitionName(topic, end.getPartition());
      if (end.hasFailure()) {
        throw new CliException(
            ExitCode.UNAVAILABLE,
            name + ": " + end.getFailure().getMessage() + "; nothing was removed");
      }
      ends.put(name, Math.min(end.getOffset(), end.getHighWatermark()));
    }
    return ends;
  }

  private static Map<PartitionName, Long> newMap() {
    return new TreeMap<>(java.util.Comparator.comparingInt(PartitionName::partition));
  }

  private void confirm(Admin admin, Map<PartitionName, Long> ends) {
    long records = 0;
    Table plan = table();
    for (Map.Entry<PartitionName, Long> end : ends.entrySet()) {
      TrimPartitionResponse planned = admin.trimPartition(request(end, true));
      records += planned.getRemovedRecords();
      addRow(plan, end.getKey(), planned);
    }
    String what = OffsetCounts.records(records) + " of " + target;
    if (records > 0) {
      if (console.inIsTerminal()) {
        console.err().print(plan.render());
      }
      Confirmation.ask(
          console, "This removes " + what + ".", target, "removing " + what + " needs --yes");
    }
  }

  private static TrimPartitionRequest request(
      Map.Entry<PartitionName, Long> end, boolean validateOnly) {
    return TrimPartitionRequest.newBuilder()
        .setTopic(end.getKey().topic())
        .setPartition(end.getKey().partition())
        .setBeforeOffset(end.getValue())
        .setValidateOnly(validateOnly)
        .build();
  }

  private static Table table() {
    return new Table("PARTITION", "LOG START", OffsetCounts.heading("RECORDS"), "SIZE");
  }

  private static void addRow(Table table, PartitionName name, TrimPartitionResponse trim) {
    table.row(
        name,
        trim.getLogStartOffset(),
        trim.getRemovedRecords(),
        Units.bytes(trim.getRemovedBytes()));
  }

  /** Returns what went from each partition, or would. */
  private List<TrimPartitionResponse> trim(
      Admin admin, Map<PartitionName, Long> ends, boolean validateOnly) {
    Table table = table();
    JsonArray tree = new JsonArray();
    List<TrimPartitionResponse> trims = new ArrayList<>();
    for (Map.Entry<PartitionName, Long> end : ends.entrySet()) {
      TrimPartitionResponse trimmed = admin.trimPartition(request(end, validateOnly));
      trims.add(trimmed);
      addRow(table, end.getKey(), trimmed);
      JsonObject item = new JsonObject();
      item.addProperty("topic", end.getKey().topic());
      item.addProperty("partition", end.getKey().partition());
      Json.of(trimmed)
          .getAsJsonObject()
          .entrySet()
          .forEach(e -> item.add(e.getKey(), e.getValue()));
      tree.add(item);
    }
    output().tree(tree, table);
    return trims;
  }
}
