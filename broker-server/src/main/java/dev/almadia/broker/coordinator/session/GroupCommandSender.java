// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.v1.ErrorReason;
import io.grpc.Context;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends a session's commands to its coordinator and retries until the outcome is known. All
 * commands are idempotent. Any thread may call; nothing blocks.
 */
final class GroupCommandSender {
  private static final int PAUSE_MS = 200;

  private final BrokerContext broker;
  private final GroupCalls calls;
  private final Context context;

  /** Each try needs these rights. */
  GroupCommandSender(BrokerContext broker, GroupCalls calls, CallRights rights) {
    // Commits and the leave command must outlive the client's call.
    this.context = Context.ROOT.withValue(CallRights.KEY, rights);
    this.broker = broker;
    this.calls = calls;
  }

  /**
   * Sends a command.
   *
   * @param wanted checked before each retry
   * @return fails if the error is not retryable or the command is no longer wanted
   */
  CompletableFuture<GroupResult> change(GroupCommand command, BooleanSupplier wanted) {
    CompletableFuture<GroupResult> done = new CompletableFuture<>();
    change(new Change(command, wanted, done, false));
    return done;
  }

  /**
   * A command in progress.
   *
   * @param mayBeDone an earlier attempt got no response
   */
  private record Change(
      GroupCommand command,
      BooleanSupplier wanted,
      CompletableFuture<GroupResult> done,
      boolean mayBeDone) {}

  private void change(Change change) {
    context.run(() ->
        Async.whenDone(
            calls.change(change.command(), null),
            (result, thrown) -> answered(change, result, thrown)));
  }

  private void answered(Change change, @Nullable GroupResult result, @Nullable Throwable thrown) {
    if (result != null) {
      change
          .done()
          .complete(
              change.mayBeDone() && change.command().hasCommit() ? asUnknown(result) : result);
      return;
    }
    BrokerError error = errorOf(thrown);
    if (Retryable.isForRepeatable(error) && change.wanted().getAsBoolean()) {
      boolean isCertain = Statuses.isNotApplied(error);
      Change next =
          new Change(
              change.command(), change.wanted(), change.done(), change.mayBeDone() || !isCertain);
      Async.schedule(broker, () -> change(next), PAUSE_MS / 2 + broker.random(PAUSE_MS));
    } else {
      // A final refusal, as after a revocation, says nothing about an earlier attempt.
      boolean isInDoubt = change.mayBeDone() && !Retryable.isForRepeatable(error);
      change
          .done()
          .completeExceptionally(
              new BrokerException(isInDoubt ? error.with(Failures.OUTCOME, "UNKNOWN") : error));
    }
  }

  /**
   * Turns the refusal of a retried commit into OUTCOME_UNKNOWN. The first attempt may have
   * succeeded before the partition moved to another member. After a plain refusal the client might
   * undo its work, and no member would redo it.
   */
  private static GroupResult asUnknown(GroupResult result) {
    GroupResult.Builder doubtful = result.toBuilder();
    if (result.hasFailure()) {
      doubtful.setFailure(Statuses.toFailure(unknown()));
    }
    for (OffsetResult.Builder offset : doubtful.getOffsetsBuilderList()) {
      if (offset.hasFailure()) {
        offset.setFailure(Statuses.toFailure(unknown()));
      }
    }
    return doubtful.build();
  }

  private static BrokerError unknown() {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
        "The response to this commit was lost, and the member no longer owns the partition; check"
            + " the group's committed offsets",
        "topic",
        TopicNames.GROUPS);
  }

  /** The error of a failed call to {@link GroupCalls}. */
  BrokerError errorOf(@Nullable Throwable thrown) {
    BrokerError error = thrown == null ? null : Statuses.errorOf(thrown);
    return error == null ? Errors.internal(broker.brokerId()) : error;
  }
}
