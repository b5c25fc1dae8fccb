// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import io.grpc.Context;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs a call at the leader of one Raft group, locally or by forwarding. It retries within its
 * budget while the call certainly had no effect: no leader, a moved leader, or a connection that
 * broke before sending. A retry starts when the local replica sees a new leader, or after a
 * backoff. Each try needs the {@link CallRights} of the context. Any thread; one step at a time;
 * nothing blocks.
 *
 * @param <R> the answer
 */
public final class LeaderCall<R> {
  /** Most time for a leader that was just elected to commit its first entry. */
  private static final long CONFIRMATION_MS = 200;

  /**
   * The steps that each kind of call implements.
   *
   * @param <R> the answer
   */
  public interface Steps<R> {
    Route route();

    /** Runs the call on this broker, which leads. */
    CompletableFuture<R> runLocally(Route.Local leader);

    /** Forwards the call to the presumed leader. */
    CompletableFuture<R> forward(int brokerId);

    /** Whether a retry is safe and may succeed. */
    default boolean isRetryable(BrokerError error, boolean wasForwarded) {
      return wasForwarded ? Retryable.isAtOther(error) : Retryable.is(error);
    }

    /** The Raft group whose local replica signals a new leader; -1 for none. */
    default long raftGroupId() {
      return -1;
    }
  }

  private final CompletableFuture<R> done = new CompletableFuture<>();
  private final BrokerContext broker;
  private final Hop hop;
  private final Context context;
  private final RetryBudget budget;
  private final Steps<R> steps;
  private boolean waitedForConfirmation;

  private LeaderCall(
      BrokerContext broker, Hop hop, Context context, RetryBudget budget, Steps<R> steps) {
    this.broker = broker;
    this.hop = hop;
    this.context = context;
    this.budget = budget;
    this.steps = steps;
  }

  /**
   * Starts a call.
   *
   * @param hop how far it may travel; a forwarded one is tried again by the broker that took it
   *     from the client
   * @param context in which each step runs; when it is cancelled, nothing is tried again
   * @return fails with a {@link BrokerException}, or with what a defect threw
   */
  public static <R> CompletableFuture<R> start(
      BrokerContext broker, Hop hop, Context context, RetryBudget budget, Steps<R> steps) {
    LeaderCall<R> call = new LeaderCall<>(broker, hop, context, budget, steps);
    call.run();
    return call.done;
  }

  private void run() {
    Context before = context.attach();
    try {
      CallRights.check(context).require();
      Route route = steps.route();
      switch (route) {
        case Route.Local local ->
            Async.whenDone(
                steps.runLocally(local), (answer, thrown) -> ended(answer, thrown, false));
        case Route.Forward forward ->
            Async.whenDone(
                steps.forward(forward.brokerId()), (answer, thrown) -> ended(answer, thrown, true));
        case Route.NoLeader none -> retry(none.error());
        case Route.Refused refused -> fail(refused.error());
      }
    } catch (RuntimeException e) {
      done.completeExceptionally(e);
    } finally {
      context.detach(before);
    }
  }

  private void ended(@Nullable R answer, @Nullable Throwable thrown, boolean wasForwarded) {
    if (answer != null) {
      done.complete(answer);
      return;
    }
    BrokerError error = thrown == null ? null : Statuses.errorOf(thrown);
    if (error == null) {
      done.completeExceptionally(
          thrown == null ? new IllegalStateException("no answer") : Statuses.unwrap(thrown));
    } else if (steps.isRetryable(error, wasForwarded)) {
      retry(wasForwarded ? Retryable.lastAtOther(error) : error);
    } else {
      fail(error);
    }
  }

  private void retry(BrokerError error) {
    long raftGroupId = steps.raftGroupId();
    GroupView seen = raftGroupId < 0 ? null : broker.raft().view(raftGroupId);
    boolean isForwarded = hop == Hop.FORWARDED;
    if (isForwarded && seen != null && isNewLeader(seen) && !waitedForConfirmation) {
      // The leader is about to serve. A refused call would be retried much later.
      waitedForConfirmation = true;
      resumeWithNextLeader(seen, CONFIRMATION_MS);
      return;
    }
    long pauseMs = isForwarded || context.isCancelled() ? -1 : budget.nextPauseMs();
    if (pauseMs < 0) {
      fail(error);
    } else if (seen == null) {
      Async.schedule(broker, this::run, pauseMs);
    } else {
      resumeWithNextLeader(seen, pauseMs);
    }
  }

  /** Retries when the leader changes, or after the backoff at the latest. */
  private void resumeWithNextLeader(GroupView seen, long pauseMs) {
    LongPoll.await(
        broker,
        seen.groupId(),
        now -> isServed(now) && (now.term() > seen.term() || !isServed(seen)),
        broker.deadlineAfter(pauseMs),
        context,
        // Not on the shard's thread, which tells of the change.
        () -> Async.schedule(broker, this::run, 0));
  }

  private static boolean isNewLeader(GroupView view) {
    return view.role() == Role.LEADER && !view.leads();
  }

  private static boolean isServed(GroupView view) {
    return view.leaderId() != 0 && !isNewLeader(view);
  }

  private void fail(BrokerError error) {
    done.completeExceptionally(new BrokerException(error));
  }
}
