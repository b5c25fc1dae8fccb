// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.partitions;

import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.PartitionName;
import dev.almadia.cli.operations.OperationView;
import dev.almadia.cli.operations.OperationWait;
import dev.almadia.cli.operations.WaitOptions;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.Operation;
import dev.almadia.v1.RecoverAction;
import dev.almadia.v1.RecoverCandidate;
import dev.almadia.v1.RecoverPlan;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Recovers partitions that have permanently lost their majority, and accepts the data loss. */
@Command(
    name = "unsafe-recover",
    description = {
      "LOSES DATA. Give up lost disks, and resume the partitions that have no majority without them.",
      "A broker in --lost that is down, or waits on a new disk, loses the disks that it ran on. They"
          + " are refused if they return later, and its new disk is admitted. A broker that runs keeps"
          + " its present disk. It loses its earlier ones. Its damaged replicas that are not chosen"
          + " are rebuilt, and entries that may exist nowhere else are set aside first.",
      "A partition resumes from the replica with the newest log, even a repaired or damaged one."
          + " Without one, it is restored from the"
          + " object store if it has tiering. Otherwise it starts empty at the highest offset that"
          + " is known, and any higher offsets repeat. Its topic stays.",
      "Run it with --dry-run first. That prints what each partition loses, and the"
          + " text for --confirm. The text becomes invalid if the cluster changes in"
          + " between. If a recovery is interrupted, run both again."
    },
    footer = {
      "  almadia partitions unsafe-recover --lost 2,3 --dry-run",
      "  almadia partitions unsafe-recover --lost 2,3 --confirm TEXT-OF-THE-DRY-RUN",
      ""
    })
final class UnsafeRecoverCommand extends ClientCommand {
  /** How brokers of all versions begin the line of a partition whose recovery has failed. */
  private static final String NOT_FORCED = "not forced: ";

  @Mixin private DryRunOption planned;
  @Mixin private WaitOptions waiting;

  @Option(
      names = "--lost",
      required = true,
      paramLabel = "BROKERS",
      description = "Brokers whose disks are permanently lost, such as 2,3")
  private String lost;

  @Option(
      names = "--confirm",
      paramLabel = "TEXT",
      description = "The text from the dry run; on a terminal the command asks for it if omitted")
  private @Nullable String confirm;

  @Override
  public Integer call() {
    List<Integer> brokers = PartitionName.brokers("--lost", lost);
    boolean isWaiting = waiting.isWanted(console);
    UnsafeRecoverRequest request =
        UnsafeRecoverRequest.newBuilder().addAllLostBrokerIds(brokers).build();
    try (AlmadiaClient client = global.connect()) {
      Admin admin = client.admin();
      UnsafeRecoverResponse plan =
          admin.unsafeRecover(request.toBuilder().setValidateOnly(true).build());
      boolean isTable = global.format() == GlobalOptions.Format.table;
      if (isTable || planned.dryRun) {
        output().one(plan, table(plan));
      }
      if (isTable) {
        plan.getPartitionsList()
            .forEach(one ->
                one.getCandidatesList().forEach(candidate -> console.say(lineOf(one, candidate))));
      }
      plan.getLostDisksList().forEach(line -> console.say("to be given up: " + line));
      if (plan.getPartitionsCount() == 0 && plan.getLostDisksCount() == 0) {
        console.say("nothing to do: no partition has lost its majority with brokers " + lost);
        return ExitCode.OK;
      }
      if (planned.dryRun) {
        console.say(
            "dry run: nothing was changed; to do it: almadia partitions unsafe-recover --lost "
                + lost
                + " --confirm "
                + plan.getConfirm());
        return ExitCode.OK;
      }
      String text = confirm == null ? asked(plan) : confirm;
      UnsafeRecoverResponse done =
          admin.unsafeRecover(request.toBuilder().setConfirm(text).build());
      return finish(admin, plan, done, isWaiting);
    }
  }

  private String asked(UnsafeRecoverResponse plan) {
    Confirmation.ask(
        console,
        "This permanently loses the disks and data listed above, in "
            + Units.count(plan.getPartitionsCount(), "partition")
            + ".",
        plan.getConfirm(),
        "recovery loses data, so it needs --confirm with the text that --dry-run gives");
    return plan.getConfirm();
  }

  /** Names the partitions whose outcome differs from the plan, and waits for the operation. */
  private int finish(
      Admin admin, UnsafeRecoverResponse plan, UnsafeRecoverResponse done, boolean isWaiting) {
    Operation operation = done.getOperation();
    List<RecoverPlan> failed =
        done.getPartitionsList().stream()
            .filter(one -> one.getLoss().startsWith(NOT_FORCED))
            .toList();
    if (global.format() == GlobalOptions.Format.table) {
      Set<String> expected = new HashSet<>();
      plan.getPartitionsList().forEach(one -> expected.add(lineOf(one)));
      done.getPartitionsList().stream()
          .map(UnsafeRecoverCommand::lineOf)
          .filter(line -> !expected.contains(line))
          .forEach(console::say);
    }
    int exitCode = ExitCode.OK;
    if (!done.hasOperation()) {
      console.say("nothing was changed: none of these partitions can go on");
      exitCode = ExitCode.FAILED;
    } else if (operation.getName().isEmpty()) {
      console.say(failed.isEmpty() ? "the recovery is done" : "the recovery has failed");
      exitCode = OperationView.exitCode(operation);
    } else if (!failed.isEmpty()) {
      exitCode = ExitCode.FAILED;
    } else if (isWaiting) {
      operation = new OperationWait(console, global).await(admin, operation, waiting.atMost());
      exitCode = OperationView.exitCode(operation);
    } else {
      console.say(operation.getName() + " has begun; " + OperationWait.follow(operation));
    }
    long left = done.getPartitionsList().stream().filter(UnsafeRecoverCommand::staysDown).count();
    if (left > 0) {
      console.say(
          "still without a leader: "
              + Units.count(left, "partition")
              + "; remove the cause that is named for each, and recover again");
    }
    if (global.format() != GlobalOptions.Format.table) {
      output().one(done.toBuilder().setOperation(operation).build(), new Table());
    }
    return exitCode;
  }

  private static String lineOf(RecoverPlan one) {
    return one.getTopic() + "/" + one.getPartition() + ": " + Errors.oneLine(one.getLoss());
  }

  private static String lineOf(RecoverPlan one, RecoverCandidate candidate) {
    boolean isMetadata = one.getTopic().isEmpty();
    StringBuilder line =
        new StringBuilder(isMetadata ? "(metadata)" : one.getTopic() + "/" + one.getPartition());
    line.append(" on broker ").append(candidate.getBrokerId()).append(": ");
    line.append(
        candidate
            .getState()
            .name()
            .replace("CANDIDATE_STATE_", "")
            .replace('_', ' ')
            .toLowerCase(Locale.ROOT));
    line.append(", term ").append(candidate.getLastTerm());
    line.append(", index ").append(candidate.getLastIndex());
    if (!isMetadata) {
      line.append(", end offset ").append(candidate.getEndOffset());
    }
    for (DamagedRange range : candidate.getDamageList()) {
      if (range.getFromOffset() < range.getToOffset()) {
        line.append(", cannot read offsets ").append(range.getFromOffset());
        line.append(" to ").append(range.getToOffset() - 1);
      }
    }
    if (candidate.getBrokerId() == one.getSurvivorBrokerId()) {
      line.append("; it is chosen");
    }
    return line + (candidate.getSetAside() ? "; its entries are set aside" : "");
  }

  private static boolean staysDown(RecoverPlan one) {
    return one.getAction() == RecoverAction.RECOVER_ACTION_NONE;
  }

  private static String placeOf(RecoverPlan one) {
    return switch (one.getAction()) {
      case RECOVER_ACTION_RESTORE -> "the object store";
      case RECOVER_ACTION_START_EMPTY -> "offset " + one.getStartOffset() + ", empty";
      default -> staysDown(one) ? "nowhere" : "broker " + one.getSurvivorBrokerId();
    };
  }

  private static Table table(UnsafeRecoverResponse plan) {
    Table table = new Table("TOPIC", "PARTITION", "GOES ON AT", "KEPT UP TO OFFSET", "LOSS");
    for (RecoverPlan one : plan.getPartitionsList()) {
      boolean isMetadata = one.getTopic().isEmpty();
      table.row(
          isMetadata ? "(metadata)" : one.getTopic(),
          isMetadata ? "-" : one.getPartition(),
          placeOf(one),
          isMetadata || one.getSurvivorBrokerId() + one.getKeptEndOffset() == 0
              ? "-"
              : one.getKeptEndOffset(),
          Errors.oneLine(one.getLoss()));
    }
    return table;
  }
}
