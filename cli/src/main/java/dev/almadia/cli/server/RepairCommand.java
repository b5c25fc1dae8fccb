// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.server;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.broker.server.DirectoryRepair;
import dev.almadia.broker.server.RepairPlan;
import dev.almadia.broker.server.RepairPlan.Outcome;
import dev.almadia.broker.server.TableRepair;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.GapFiller;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Salvages the data directory of a broker that does not start. */
@Command(
    name = "repair",
    description = {
      "Salvage the data directory of a stopped broker whose journal, manifest file, table files, checkpoints or metadata are damaged.",
      "Without --yes it only shows what each partition would lose. It keeps the damaged files. It"
          + " exits with 7 if it may have lost data that no other broker has."
    },
    footer = {
      "  almadia repair --data /var/lib/almadia/data  # show the plan",
      "  almadia repair --data /var/lib/almadia/data --yes",
      ""
    })
@SuppressWarnings({"unused", "NullAway.Init"}) // Filled in by picocli.
public final class RepairCommand extends ConsoleCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Option(
      names = "--data",
      required = true,
      paramLabel = "DIR",
      description = "The broker's data directory")
  private Path data;

  @Option(names = "--yes", description = "Repair it, and accept the loss that the plan shows")
  private boolean yes;

  @Mixin private DryRunOption planned;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table, json, jsonl or yaml")
  private GlobalOptions.Format format = GlobalOptions.Format.table;

  @Override
  public Integer call() {
    boolean isTrial = !yes || planned.dryRun;
    try {
      return TableRepair.run(data, isTrial)
          .map(this::report)
          .orElseGet(() -> repairDirectory(isTrial));
    } catch (StoreException e) {
      int exitCode =
          switch (e.reason()) {
            case NOT_FOUND -> ExitCode.NOT_FOUND;
            case LOCKED, WRONG_DIRECTORY, NEWER_VERSION -> ExitCode.PRECONDITION;
            case IO, INACCESSIBLE, CORRUPT -> ExitCode.FAILED;
          };
      throw new CliException(exitCode, String.valueOf(e.getMessage()));
    }
  }

  private int report(TableRepair repair) {
    console.say(repair.plan().damage());
    new Output(console, format).tree(tree(repair.plan(), repair.kept()), columns -> "");
    console.say(
        "the repair keeps every readable record and every vote; it may read the whole directory");
    return finish(repair.plan(), repair.kept());
  }

  private int repairDirectory(boolean isTrial) {
    try (DirectoryRepair repair = DirectoryRepair.open(data, isTrial)) {
      RepairPlan plan = repair.plan();
      boolean isIntact = plan.damage().isEmpty();
      Path kept = isTrial || isIntact ? null : repair.commit();
      if (!isIntact) {
        console.say(plan.damage());
      }
      new Output(console, format)
          .tree(tree(plan, kept), columns -> isIntact ? "" : table(plan).render(columns));
      if (isIntact) {
        console.say("nothing to repair: the broker can start on " + data);
        return ExitCode.OK;
      }
      notes(plan).forEach(console::say);
      return finish(plan, kept);
    }
  }

  private int finish(RepairPlan plan, @Nullable Path kept) {
    if (kept == null) {
      console.say("nothing was changed; to do it: almadia repair --data " + data + " --yes");
      return ExitCode.OK;
    }
    console.say(
        ("repaired; start broker " + plan.brokerId() + ". The damaged files are in " + kept)
            + ": delete that folder when 'almadia cluster health' reports no problem");
    return plan.losesData() ? ExitCode.PARTLY_DONE : ExitCode.OK;
  }

  private static Table table(RepairPlan plan) {
    Table table = new Table("TOPIC", "PARTITION", "KEPT UP TO OFFSET", "KNOWN LOSS", "THEN");
    for (RepairPlan.Replica one : plan.replicas()) {
      String unnamed = one.isMetadata() ? "(metadata)" : "(Raft group " + one.raftGroupId() + ")";
      table.row(
          one.topic().isEmpty() ? unnamed : one.topic(),
          one.topic().isEmpty() ? "-" : one.partition(),
          one.isMetadata() ? "-" : one.endOffset(),
          lossOf(one),
          switch (one.outcome()) {
            case GOES_ON -> "goes on";
            case REBUILT -> "waits for the other replicas";
            case REMOVED -> "removed: its topic is lost";
            case UNUSABLE -> "has no leader";
          });
    }
    return table;
  }

  private static String lossOf(RepairPlan.Replica one) {
    if (one.outcome() == Outcome.UNUSABLE) {
      return "all records";
    }
    if (one.allLostRecords() > 0 && !one.isMetadata()) {
      List<GapFiller.Gap> lost = new ArrayList<>(one.gaps());
      lost.add(new GapFiller.Gap(one.endOffset(), one.endOffset() + one.lostRecords()));
      return OffsetCounts.records(one.allLostRecords())
          + lost.stream()
              .filter(gap -> gap.toOffset() > gap.fromOffset())
              .map(gap -> gap.fromOffset() + " to " + (gap.toOffset() - 1))
              .collect(Collectors.joining(", ", ", offsets ", ""));
    }
    long changes = one.lostEntries() + one.gaps().size();
    return changes > 0
        ? Units.count(changes, "change")
        : one.stateLoss().isEmpty() ? "none" : "part of its state";
  }

  /** What the table cannot say. */
  private static List<String> notes(RepairPlan plan) {
    List<RepairPlan.Replica> goOn =
        plan.replicas().stream().filter(one -> one.outcome() == Outcome.GOES_ON).toList();
    List<String> notes = new ArrayList<>();
    if (plan.damage().contains("cannot read") || plan.damage().contains("I/O error")) {
      notes.add(
          "a read error may be temporary: if the disk works again, the broker starts without a repair");
    }
    plan.replicas().stream()
        .filter(one -> !one.stateLoss().isEmpty())
        .forEach(one ->
            notes.add(
                one.topic()
                    + "/"
                    + one.partition()
                    + " gets a new state from its log and its segments: "
                    + one.stateLoss()));
    if (plan.mayLackMore()) {
      notes.add("the missing bytes may also have held the last writes of any other partition");
    }
    if (plan.losesData() && goOn.stream().anyMatch(one -> !one.isMetadata())) {
      notes.add(
          "a partition that resumes reuses the offsets after its last kept record: consumer groups are set back to its end, and programs that store offsets themselves must be too");
    }
    if (goOn.stream().anyMatch(one -> one.isCompacted() && one.lostEntries() > 0)) {
      notes.add(
          "a compacted partition also loses older records if they were compacted after the damage");
    }
    if (goOn.stream().anyMatch(one -> one.isMetadata() && one.lostEntries() > 0)) {
      notes.add(
          "the last changes of topics, keys and roles are undone: check them, revocations first");
    }
    if (plan.replicas().stream().anyMatch(one -> one.outcome() == Outcome.REBUILT)) {
      notes.add(
          "a replica that waits is rebuilt if the others have a majority without it; otherwise, as with two replicas, confirm the loss after the start, with the unsafe-recover command that 'almadia cluster health' names");
    }
    return notes;
  }

  private static JsonObject tree(RepairPlan plan, @Nullable Path kept) {
    JsonObject tree = new JsonObject();
    tree.addProperty("brokerId", plan.brokerId());
    tree.addProperty("damage", plan.damage());
    tree.addProperty("losesData", plan.losesData());
    tree.addProperty("mayLoseMore", plan.mayLackMore());
    tree.addProperty("repaired", kept != null);
    tree.addProperty("keptIn", kept == null ? "" : kept.toString());
    JsonArray replicas = new JsonArray();
    for (RepairPlan.Replica one : plan.replicas()) {
      JsonObject replica = new JsonObject();
      replica.addProperty("raftGroupId", one.raftGroupId());
      replica.addProperty("topic", one.topic());
      replica.addProperty("partition", one.partition());
      replica.addProperty("outcome", one.outcome().name());
      replica.addProperty("endOffset", one.endOffset());
      replica.addProperty("lostRecords", one.allLostRecords());
      replica.addProperty("lostEntries", one.lostEntries());
      replica.addProperty("stateLoss", one.stateLoss());
      JsonArray gaps = new JsonArray();
      for (GapFiller.Gap gap : one.gaps()) {
        JsonObject range = new JsonObject();
        range.addProperty("fromOffset", gap.fromOffset());
        range.addProperty("toOffset", gap.toOffset());
        gaps.add(range);
      }
      replica.add("gaps", gaps);
      replicas.add(replica);
    }
    tree.add("replicas", replicas);
    return tree;
  }
}
