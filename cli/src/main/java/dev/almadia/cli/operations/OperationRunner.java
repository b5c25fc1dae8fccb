// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.operations;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.v1.Operation;
import dev.almadia.v1.OperationResponse;
import dev.almadia.v1.ReplicaMove;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs a command that starts an operation: plan, confirm, submit, wait. One use. */
public final class OperationRunner {
  private static final int ROWS_MAX = 50;

  private final Console console;
  private final GlobalOptions global;
  private final DryRunOption planned;
  private final WaitOptions waiting;

  public OperationRunner(
      Console console, GlobalOptions global, DryRunOption planned, WaitOptions waiting) {
    this.console = console;
    this.global = global;
    this.planned = planned;
    this.waiting = waiting;
  }

  /**
   * A request to start an operation.
   *
   * @param title describes it to the user
   * @param plan fetches the plan; changes nothing
   * @param begin submits the request, built from the plan
   * @param needsMoves whether an empty plan means that there is nothing to do
   * @param confirm runs before a destructive request is submitted; may throw
   */
  public record Request(
      String title,
      Supplier<OperationResponse> plan,
      Function<OperationResponse, OperationResponse> begin,
      boolean needsMoves,
      @Nullable Runnable confirm) {}

  /** Carries it out and gives the exit code. */
  public int run(Admin admin, Request request) {
    // Found wrong before anything is done.
    boolean isWaiting = waiting.isWanted(console);
    boolean isTable = global.format() == GlobalOptions.Format.table;
    OperationResponse plan = request.plan().get();
    if (isTable) {
      show(request, plan);
    }
    plan.getWarningsList().forEach(warning -> console.say("warning: " + warning));
    if (planned.dryRun) {
      if (!isTable) {
        new Output(console, global).one(plan, new Table());
      }
      console.say("dry run: nothing was changed");
      return ExitCode.OK;
    }
    if (request.needsMoves() && plan.getPlanCount() == 0) {
      if (!isTable) {
        new Output(console, global).one(plan, new Table());
      }
      console.say("nothing to do: all replicas are where they should be");
      return ExitCode.OK;
    }
    if (request.confirm() != null) {
      request.confirm().run();
    }
    OperationResponse begun = request.begin().apply(plan);
    return isWaiting ? await(admin, begun, isTable) : leave(begun, isTable);
  }

  private int leave(OperationResponse begun, boolean isTable) {
    if (!isTable) {
      new Output(console, global).one(begun, new Table());
    }
    console.say(OperationWait.begun(begun.getOperation()));
    return ExitCode.OK;
  }

  private int await(Admin admin, OperationResponse begun, boolean isTable) {
    Operation ended =
        new OperationWait(console, global).await(admin, begun.getOperation(), waiting.atMost());
    if (!isTable) {
      new Output(console, global).one(begun.toBuilder().setOperation(ended).build(), new Table());
    }
    return OperationView.exitCode(ended);
  }

  private void show(Request request, OperationResponse plan) {
    List<ReplicaMove> moves = plan.getPlanList();
    if (!moves.isEmpty()) {
      int shown = Math.min(moves.size(), ROWS_MAX);
      console.out().print(OperationView.plan(moves.subList(0, shown)).render());
      boolean _ = console.flush();
      if (shown < moves.size()) {
        console.say("… and " + (moves.size() - shown) + " more; all of them with -o json");
      }
    }
    if (plan.getBrokersCount() > 0) {
      console
          .out()
          .print(
              (moves.isEmpty() ? "" : "\n") + OperationView.shares(plan.getBrokersList()).render());
      boolean _ = console.flush();
    }
    Operation operation = plan.getOperation();
    long bytes = moves.stream().mapToLong(ReplicaMove::getBytes).sum();
    StringBuilder line = new StringBuilder("plan: ").append(request.title());
    if (!moves.isEmpty()) {
      line.append(", ").append(Units.count(moves.size(), "partition")).append(" to move");
    } else if (request.needsMoves()) {
      line.append(", nothing to move");
    }
    if (bytes > 0) {
      line.append(", about ").append(Units.bytes(bytes)).append(" to copy");
    }
    console.say(line.toString());
    OperationView.byCode(operation.getBlockersList())
        .forEach((code, blockers) -> console.say(OperationView.line(code, blockers)));
  }
}
