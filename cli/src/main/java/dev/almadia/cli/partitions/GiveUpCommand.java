// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.partitions;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.PartitionName;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.GiveUpBatchesRequest;
import dev.almadia.v1.GiveUpBatchesResponse;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Gives up the batches of a partition that no replica can read. */
@Command(
    name = "give-up",
    description = {
      "LOSES DATA. Give up the damaged batches that no replica can read.",
      "All other records keep their offsets, and readers are told of the loss. Every replica's broker must run. A batch with a readable copy is repaired instead.",
      "Read errors can be temporary, so check the disks first. If the command is interrupted, run it again."
    },
    footer = {
      "  almadia partitions give-up orders 3 --dry-run",
      "  almadia partitions give-up orders 3",
      ""
    })
final class GiveUpCommand extends AdminCommand {
  private static final Duration TIMEOUT_DEFAULT = Duration.ofMinutes(10);

  @Mixin private DryRunOption planned;

  @Parameters(index = "0", paramLabel = "TOPIC", description = "Name of the topic, or TOPIC/N")
  private String topic = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "PARTITION",
      description = "Partition number, from 0")
  private @Nullable Integer partition;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "The same as PARTITION")
  private @Nullable Integer partitionOption;

  @Option(names = "--yes", description = "Do not ask for confirmation")
  private boolean yes;

  @Option(
      names = "--confirm",
      paramLabel = "TEXT",
      description = "Do not ask, and fail unless the plan is that of the dry run with this text")
  private @Nullable String confirm;

  @Override
  protected int run(Admin admin) {
    PartitionName name = name();
    GiveUpBatchesRequest request =
        GiveUpBatchesRequest.newBuilder()
            .setTopic(name.topic())
            .setPartition(name.partition())
            .build();
    Duration timeout = global.timeoutOr(TIMEOUT_DEFAULT);
    GiveUpBatchesResponse plan =
        admin.giveUpBatches(request.toBuilder().setValidateOnly(true).build(), timeout);
    boolean isTable = global.format() == GlobalOptions.Format.table;
    boolean isEmpty = plan.getRangesCount() == 0;
    if (isTable ? !isEmpty : isEmpty || planned.dryRun) {
      output().one(plan, table(plan));
    }
    plan.getNotesList().forEach(note -> console.say("note: " + Errors.oneLine(note)));
    if (isEmpty) {
      console.say(
          "nothing to give up: no batch of "
              + name
              + " is known to be lost; 'almadia partitions verify "
              + name.topic()
              + "' reads them all");
      return ExitCode.OK;
    }
    if (planned.dryRun) {
      console.say(
          "dry run: nothing was changed; to do it: almadia partitions give-up "
              + name.topic()
              + " "
              + name.partition()
              + " --confirm "
              + plan.getConfirm());
      return ExitCode.OK;
    }
    if (!yes && confirm == null) {
      Confirmation.ask(
          console,
          "This permanently loses " + Units.count(plan.getRecords(), "record") + ".",
          name.toString(),
          "giving up batches needs --yes or --confirm; see the plan with --dry-run");
    }
    GiveUpBatchesResponse done =
        admin.giveUpBatches(
            request.toBuilder().setConfirm(confirm == null ? plan.getConfirm() : confirm).build(),
            timeout);
    if (!isTable) {
      output().one(done, table(done));
    }
    console.say("gave up " + Units.count(done.getRecords(), "record") + " of " + name);
    return ExitCode.OK;
  }

  private PartitionName name() {
    if (partition != null && partitionOption != null) {
      throw CliException.usage("name the partition once, with or without --partition");
    }
    Integer number = partition == null ? partitionOption : partition;
    return number == null ? PartitionName.parse(topic) : new PartitionName(topic, number);
  }

  private static Table table(GiveUpBatchesResponse plan) {
    Table table = new Table("OFFSETS", "RECORDS", "ENTRIES", "CAUSE");
    for (DamagedRange range : plan.getRangesList()) {
      table.row(
          span(range.getFromOffset(), range.getToOffset() - 1),
          range.getToOffset() - range.getFromOffset(),
          range.getFirstIndex() == 0
              ? "segment"
              : span(range.getFirstIndex(), range.getLastIndex()),
          Errors.oneLine(range.getCause()));
    }
    return table;
  }

  private static String span(long first, long last) {
    return last < first ? "-" : first + (last == first ? "" : " to " + last);
  }
}
