// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.CloseTransactions;
import dev.almadia.internal.v1.OutcomesState;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.raft.core.Invariant;
import dev.almadia.v1.TransactionState;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The outcomes that a deciding log remembers. They follow from its entries alone. Shard thread
 * only.
 *
 * <p>A transaction is open while it has no outcome and its deadline is above {@code closedUntilMs}.
 * Commits and the permission to drop staged records both go by {@link #stateOf}, and no state leads
 * back to open. So a partition can act on an answer however stale it is.
 */
public final class Outcomes {
  /** The heap that one outcome takes. */
  public static final int OUTCOME_BYTES = 104;

  private static final long ABORTED = 0;

  /** The fingerprint of each commit, or {@link #ABORTED}; the earliest deadline comes first. */
  private final NavigableMap<TransactionId, Long> outcomes = new TreeMap<>();

  private final DecisionClock clock = new DecisionClock();

  /** The log's time in milliseconds since 1970; never falls. */
  private long closedUntilMs;

  /** The latest deadline of a forgotten outcome; at most {@link #closedUntilMs}. */
  private long forgottenUntilMs;

  public Outcomes(OutcomesState state) {
    closedUntilMs = state.getClosedUntilMs();
    forgottenUntilMs = state.getForgottenUntilMs();
    for (int at = 0; at + 2 < state.getOutcomesCount(); at += 3) {
      outcomes.put(
          new TransactionId(state.getOutcomes(at), state.getOutcomes(at + 1)),
          state.getOutcomes(at + 2));
    }
  }

  /** Returns the state for a checkpoint. */
  public OutcomesState state() {
    OutcomesState.Builder state =
        OutcomesState.newBuilder()
            .setClosedUntilMs(closedUntilMs)
            .setForgottenUntilMs(forgottenUntilMs);
    outcomes.forEach(
        (id, outcome) -> state.addOutcomes(id.high()).addOutcomes(id.low()).addOutcomes(outcome));
    return state.build();
  }

  /** The time that the leader puts into its next entry or deadline; see {@link DecisionClock}. */
  public long leaderTimeMs(long agreedMs, long monotonicNanos) {
    return clock.nowMs(Math.max(agreedMs, closedUntilMs), monotonicNanos);
  }

  /** The log's time. */
  public long closedUntilMs() {
    return closedUntilMs;
  }

  /** Moves the log's time, and forgets old outcomes. */
  public void advance(long timeMs) {
    advance(timeMs, FrozenLimits.OUTCOMES_KEPT);
  }

  /** While there are more outcomes than {@code keptMax}, they go from their deadlines on. */
  public void advance(long timeMs, int keptMax) {
    closedUntilMs = Math.max(closedUntilMs, timeMs);
    while (!outcomes.isEmpty()) {
      long deadlineMs = outcomes.firstKey().deadlineMs();
      long keptMs = outcomes.size() > keptMax ? 0 : FrozenLimits.OUTCOME_KEPT_MS;
      if (deadlineMs + keptMs > closedUntilMs) {
        return;
      }
      outcomes.pollFirstEntry();
      forgottenUntilMs = Math.max(forgottenUntilMs, deadlineMs);
    }
  }

  public void close(CloseTransactions close) {
    advance(close.getTimeMs());
    close.getAbortIdsList().forEach(id -> abort(TransactionId.of(id)));
  }

  /** Aborts a transaction if it is open and there is room for its outcome. */
  public void abort(TransactionId id) {
    if (!id.isKafka() && isOpen(id) && !checkRoom().isRefused()) {
      outcomes.put(id, ABORTED);
    }
  }

  public void commit(TransactionId id, long fingerprint) {
    Invariant.check(
        isOpen(id), "commit of a transaction that is over, deadline {}", id.deadlineMs());
    outcomes.put(id, fingerprint);
  }

  /** Whether the transaction can still be committed. */
  public boolean isOpen(TransactionId id) {
    return stateOf(id) == TransactionState.TRANSACTION_STATE_OPEN;
  }

  /** The state; a committed transaction counts as released here. */
  public TransactionState stateOf(TransactionId id) {
    Long outcome = outcomes.get(id);
    if (outcome != null) {
      return outcome == ABORTED
          ? TransactionState.TRANSACTION_STATE_ABORTED
          : TransactionState.TRANSACTION_STATE_RELEASED;
    }
    if (id.deadlineMs() > closedUntilMs) {
      return TransactionState.TRANSACTION_STATE_OPEN;
    }
    return id.deadlineMs() > forgottenUntilMs
        ? TransactionState.TRANSACTION_STATE_EXPIRED
        : TransactionState.TRANSACTION_STATE_FORGOTTEN;
  }

  /** The answer to a commit of a transaction that is not open: only the same commit passes. */
  public Decision<Decision.Ok> checkRepeated(TransactionId id, long fingerprint) {
    return switch (stateOf(id)) {
      case TRANSACTION_STATE_RELEASED ->
          outcomes.getOrDefault(id, ABORTED) == fingerprint
              ? Decision.ok()
              : Decision.refuse(TransactionErrors.committed(id));
      case TRANSACTION_STATE_ABORTED -> Decision.refuse(TransactionErrors.aborted(id));
      case TRANSACTION_STATE_EXPIRED -> Decision.refuse(TransactionErrors.expired(id));
      case TRANSACTION_STATE_FORGOTTEN -> Decision.refuse(TransactionErrors.forgotten(id));
      default -> throw new IllegalStateException("transaction " + id + " is open");
    };
  }

  /** Refuses a commit that cannot be decided yet. Its transaction stays open. */
  public Decision<Decision.Ok> checkReady(TransactionCommit commit) {
    String afterId = commit.getAfterId();
    return !afterId.isEmpty() && isOpen(TransactionId.of(afterId))
        ? Decision.refuse(TransactionErrors.early(afterId))
        : checkRoom();
  }

  /** Refuses a commit that is to follow a transaction that is not committed. */
  public Decision<Decision.Ok> checkAfter(TransactionCommit commit) {
    String afterId = commit.getAfterId();
    return afterId.isEmpty()
            || stateOf(TransactionId.of(afterId)) == TransactionState.TRANSACTION_STATE_RELEASED
        ? Decision.ok()
        : Decision.refuse(
            TransactionErrors.afterUncommitted(TransactionId.of(commit.getHandle().getId())));
  }

  /** Refuses when no more outcomes fit. None is forgotten before its deadline. */
  public Decision<Decision.Ok> checkRoom() {
    return outcomes.size() < FrozenLimits.OUTCOMES_MAX ? Decision.ok() : Decision.refuse(full());
  }

  /** The error when no more outcomes fit. */
  public static BrokerError full() {
    return TransactionErrors.full(
        "ended transactions before their deadlines in one log",
        FrozenLimits.OUTCOMES_MAX,
        "Send the request again later, and use shorter timeouts or larger transactions");
  }

  /**
   * The time from which all outcomes may be forgotten; {@link Long#MAX_VALUE} if there are none.
   */
  long obsoleteMs() {
    return outcomes.isEmpty()
        ? Long.MAX_VALUE
        : outcomes.lastKey().deadlineMs() + FrozenLimits.OUTCOME_KEPT_MS;
  }

  /** Whether it holds an outcome whose deadline is at or before this time. */
  public boolean hasDeadlineUpTo(long timeMs) {
    return !outcomes.isEmpty() && outcomes.firstKey().deadlineMs() <= timeMs;
  }

  public long heapBytes() {
    return (long) OUTCOME_BYTES * outcomes.size();
  }
}
