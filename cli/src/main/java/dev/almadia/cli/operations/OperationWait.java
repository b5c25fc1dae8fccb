// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.operations;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitHook;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Progress;
import dev.almadia.client.Admin;
import dev.almadia.v1.Blocker;
import dev.almadia.v1.Operation;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Waits for an operation to end. It shows progress, the remaining time, and one line for each new
 * kind of blocker. Ctrl-C leaves the operation running and prints how to follow it. One thread.
 */
public final class OperationWait {
  /** A reason that may pass by itself is shown only after this time. */
  private static final long PATIENCE_NANOS = 10_000_000_000L;

  private final Console console;
  private final GlobalOptions global;
  private final long beganNanos = System.nanoTime();
  private final Set<String> told = new HashSet<>();
  private Operation latest = Operation.getDefaultInstance();

  public OperationWait(Console console, GlobalOptions global) {
    this.console = console;
    this.global = global;
  }

  /** Waits, and tells how it ended. Still running if the time was over. */
  public Operation await(Admin admin, Operation begun, Duration atMost) {
    if (begun.getName().isEmpty()) {
      console.say(begun(begun));
      return begun;
    }
    latest = begun;
    Progress.Work work =
        new Progress.Work(
            OperationView.title(begun),
            begun.getTotal() > 0 ? begun.getTotal() : -1,
            OperationView.unit(begun),
            () -> latest.getDone(),
            () ->
                console.errIsTerminal()
                    ? OperationView.more(latest).replaceFirst("^,", "")
                    : OperationView.more(latest));
    ExitHook hint = new ExitHook("almadia-follow-hint", () -> console.sayLast(leftRunning(begun)));
    try (Progress progress = new Progress(console, global.color, work)) {
      latest = admin.waitOperation(begun.getName(), atMost, now -> show(now, progress));
    } finally {
      hint.close();
    }
    tellEnd();
    return latest;
  }

  private void show(Operation now, Progress progress) {
    latest = now;
    Map<String, List<Blocker>> byCode = OperationView.byCode(now.getBlockersList());
    told.retainAll(byCode.keySet());
    boolean isLong = System.nanoTime() - beganNanos > PATIENCE_NANOS;
    byCode.forEach((code, blockers) -> {
      if ((isLong || OperationView.needsHelp(blockers.get(0))) && told.add(code)) {
        progress.say(OperationView.line(code, blockers));
      }
    });
    progress.update();
  }

  private void tellEnd() {
    String what = latest.getName() + " (" + OperationView.title(latest) + ")";
    boolean isPlain =
        latest.getMessage().isEmpty() || latest.getMessage().equals(OperationView.state(latest));
    String message = isPlain ? "" : ": " + Errors.oneLine(latest.getMessage());
    if (OperationView.isRunning(latest)) {
      console.say(
          "almadia: "
              + what
              + (" still runs, " + OperationView.done(latest) + " done")
              + OperationView.more(latest)
              + "; "
              + follow(latest));
    } else {
      console.say(what + " " + OperationView.state(latest) + message);
    }
  }

  private static String leftRunning(Operation operation) {
    return operation.getName()
        + " ("
        + OperationView.title(operation)
        + ") keeps running; "
        + follow(operation);
  }

  /** The message for an operation that is not awaited. One without a name had nothing to move. */
  public static String begun(Operation operation) {
    if (operation.getName().isEmpty()) {
      return OperationView.title(operation) + " is done; no replica had to move";
    }
    return operation.getName()
        + " ("
        + OperationView.title(operation)
        + ") has begun; "
        + follow(operation);
  }

  /** Names the commands that follow and cancel the operation. */
  public static String follow(Operation operation) {
    return "follow it with: almadia operations wait "
        + operation.getName()
        + "; cancel it with: almadia operations cancel "
        + operation.getName();
  }
}
