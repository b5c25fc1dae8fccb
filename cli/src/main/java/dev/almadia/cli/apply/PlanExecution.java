// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.apply;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ExitHook;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Progress;
import dev.almadia.cli.operations.OperationView;
import dev.almadia.cli.operations.OperationWait;
import dev.almadia.cli.operations.WaitOptions;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Operation;
import dev.almadia.v1.UpdateTopicRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Carries out a plan, and stops at the first failure. Changes go one at a time, so that each new
 * topic is placed with knowledge of the earlier ones. One use.
 */
final class PlanExecution {
  /** Half of what a cluster runs at once, so that other users can start theirs. */
  private static final int OPERATIONS_MAX = 50;

  private final Console console;
  private final GlobalOptions global;
  private final WaitOptions waiting;
  private final Admin admin;
  private final Deque<Operation> operations = new ArrayDeque<>();
  private final long startNanos = System.nanoTime();
  private int done;

  /** An update can fail between its two calls. */
  private boolean hasUpdated;

  PlanExecution(Console console, GlobalOptions global, WaitOptions waiting, Admin admin) {
    this.console = console;
    this.global = global;
    this.waiting = waiting;
    this.admin = admin;
  }

  /** Returns the exit code. */
  int run(List<TopicChange> changes) {
    Progress.Work work = new Progress.Work("applying", -1, "topics", () -> done, () -> "");
    ExitHook hint =
        new ExitHook(
            "almadia-apply-hint",
            () -> console.sayLast("interrupted; run the command again to apply the rest"));
    try (Progress progress = new Progress(console, global.color, work)) {
      for (TopicChange change : changes) {
        apply(change);
        done++;
        progress.update();
      }
    } catch (AlmadiaException e) {
      console.say(Errors.line("apply of topic '" + changes.get(done).name() + "'", e));
      if (global.verbose) {
        Errors.details(e).forEach(console::say);
      }
      return stopped(changes.size(), Errors.exitCode(e));
    } catch (CliException e) {
      console.say("almadia: " + e.line());
      return stopped(changes.size(), e.exitCode());
    } finally {
      hint.close();
    }
    console.say("applied " + Units.count(done, "change"));
    if (waiting.isWanted(console)) {
      return awaitOperations();
    }
    sayOperations();
    return ExitCode.OK;
  }

  private void apply(TopicChange change) {
    switch (change.action()) {
      case CREATE -> {
        var _ =
            admin.createTopic(
                CreateTopicRequest.newBuilder()
                    .setTopic(change.after())
                    .setSources(change.sources())
                    .build());
      }
      case UPDATE -> update(change);
      case DELETE ->
          admin.deleteTopic(
              DeleteTopicRequest.newBuilder()
                  .setTopic(change.name())
                  .setEtag(change.before().getEtag())
                  .build());
    }
  }

  private void update(TopicChange change) {
    if (change.changesReplication()
        && operations.size() == OPERATIONS_MAX
        && awaitOldest() != ExitCode.OK) {
      throw new CliException(
          ExitCode.PARTLY_DONE,
          "stopped before topic '" + change.name() + "', because that operation has not succeeded");
    }
    UpdateTopicRequest request = change.update();
    if (request.getUpdateMask().getPathsCount() > 0) {
      var _ = admin.updateTopic(request);
      hasUpdated = true;
    } else if (!admin.getTopic(change.name()).getEtag().equals(request.getEtag())) {
      // ChangeReplicationFactor takes no etag.
      throw new CliException(
          ExitCode.PRECONDITION, "topic '" + change.name() + "' has changed since the plan");
    }
    if (change.changesReplication()) {
      Operation answer =
          admin
              .changeReplicationFactor(
                  change
                      .replication()
                      .setThrottleBytesPerSecond(waiting.throttleBytesPerSecond)
                      .build())
              .getOperation();
      startedFor(change.name(), answer, () -> admin.listOperations(false))
          .ifPresent(operations::add);
    }
  }

  /**
   * Finds a topic's new operation. A broker that applies another metadata change at the same moment
   * may answer with no operation, or with that of the other change.
   */
  static Optional<Operation> startedFor(
      String topic, Operation answer, Supplier<List<Operation>> newestFirst) {
    Predicate<Operation> isIt =
        operation ->
            !operation.getName().isEmpty() && operation.getResource().equals("topics/" + topic);
    return isIt.test(answer)
        ? Optional.of(answer)
        : newestFirst.get().stream().filter(isIt).findFirst();
  }

  private int stopped(int planned, int exitCode) {
    sayOperations();
    console.say(
        "almadia: applied "
            + Units.count(done)
            + " of "
            + Units.count(planned, "change")
            + "; run the command again for a new plan");
    return (done > 0 || hasUpdated) && exitCode != ExitCode.OUTCOME_UNKNOWN
        ? ExitCode.PARTLY_DONE
        : exitCode;
  }

  private void sayOperations() {
    operations.forEach(operation -> console.say(OperationWait.begun(operation)));
  }

  /** Returns the exit code of the first operation that has not succeeded. */
  private int awaitOperations() {
    int exitCode = ExitCode.OK;
    while (!operations.isEmpty()) {
      int next = awaitOldest();
      exitCode = exitCode == ExitCode.OK ? next : exitCode;
    }
    return exitCode;
  }

  private int awaitOldest() {
    Duration left = waiting.atMost().minusNanos(System.nanoTime() - startNanos);
    return OperationView.exitCode(
        new OperationWait(console, global).await(admin, operations.remove(), left));
  }
}
