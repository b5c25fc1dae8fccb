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
import dev.almadia.v1.Operation;
import dev.almadia.v1.RecoverPlan;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Recovers partitions that have permanently lost their majority, and accepts the data loss. */
@Command(
    name = "unsafe-recover",
    description = {
      "LOSES DATA. Resume partitions from their surviving replicas after a majority"
          + " is permanently lost.",
      "Use it only for brokers whose disks will never return. Such a broker is"
          + " refused if it returns later.",
      "Run it with --dry-run first. That prints what each partition loses, and the"
          + " text for --confirm. The text becomes invalid if the cluster changes in"
          + " between."
    },
    footer = {
      "  almadia partitions unsafe-recover --lost 2,3 --dry-run",
      "  almadia partitions unsafe-recover --lost 2,3 --confirm TEXT-OF-THE-DRY-RUN",
      ""
    })
final class UnsafeRecoverCommand extends ClientCommand {
  @Mixin private DryRunOption planned;
  @Mixin private WaitOptions waiting;

  @Option(
      names = "--lost",
      required = true,
      paramLabel = "BROKERS",
      description = "Permanently lost brokers, such as 2,3")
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
      if (plan.getPartitionsCount() == 0) {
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
      return finish(admin, done, isWaiting);
    }
  }

  private String asked(UnsafeRecoverResponse plan) {
    Confirmation.ask(
        console,
        "This permanently loses the data listed above, in "
            + Units.count(plan.getPartitionsCount(), "partition")
            + ".",
        plan.getConfirm(),
        "recovery loses data, so it needs --confirm with the text that --dry-run gives");
    return plan.getConfirm();
  }

  private int finish(Admin admin, UnsafeRecoverResponse done, boolean isWaiting) {
    Operation operation = done.getOperation();
    int exitCode = ExitCode.OK;
    if (!done.hasOperation()) {
      console.say("nothing was changed: none of these partitions has a replica that could go on");
      exitCode = ExitCode.FAILED;
    } else if (isWaiting) {
      operation = new OperationWait(console, global).await(admin, operation, waiting.atMost());
      exitCode = OperationView.exitCode(operation);
    } else {
      console.say(operation.getName() + " has begun; " + OperationWait.follow(operation));
    }
    long left =
        done.getPartitionsList().stream().filter(one -> one.getSurvivorBrokerId() == 0).count();
    if (left > 0) {
      console.say(
          "still without a leader: "
              + Units.count(left, "partition")
              + "; the plan has the next step for each");
    }
    if (global.format() != GlobalOptions.Format.table) {
      output().one(done.toBuilder().setOperation(operation).build(), new Table());
    }
    return exitCode;
  }

  private static Table table(UnsafeRecoverResponse plan) {
    Table table = new Table("TOPIC", "PARTITION", "GOES ON AT", "KEPT UP TO OFFSET", "LOSS");
    for (RecoverPlan one : plan.getPartitionsList()) {
      boolean isMetadata = one.getTopic().isEmpty();
      table.row(
          isMetadata ? "(metadata)" : one.getTopic(),
          isMetadata ? "-" : one.getPartition(),
          one.getSurvivorBrokerId() == 0 ? "nowhere" : "broker " + one.getSurvivorBrokerId(),
          isMetadata ? "-" : one.getKeptEndOffset(),
          Errors.oneLine(one.getLoss()));
    }
    return table;
  }
}
