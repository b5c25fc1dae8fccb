// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.core.transaction.Outcomes;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.internal.v1.TransactionStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The logs of one kind that decide transactions, at their leaders on this broker: coordinators or
 * partitions. Any thread may call.
 */
interface DecidingLog {
  /** The applied state of a log. Shard thread only. */
  record State(Outcomes outcomes, Function<String, TransactionStatus> statuses) {}

  /** Reads the state; linearizable. */
  <R> CompletableFuture<R> read(long log, Function<State, R> step);

  /** Answers with a new handle like this one. */
  CompletableFuture<DecideResponse> begin(long log, TransactionHandle like);

  /** Decides a commit, and waits so long for its releases. A refusal is in the answer. */
  CompletableFuture<DecideResponse> commit(long log, TransactionCommit commit, long waitMs);

  /** Moves the log's time to now, and aborts these transactions if they are open. */
  CompletableFuture<?> close(long log, List<String> abortIds);

  /** A handle like this one with a new id, whose timeout runs from this time of the log. */
  static TransactionHandle newHandle(
      BrokerContext broker, long log, TransactionHandle like, long nowMs) {
    ByteString secret = ByteString.copyFrom(broker.secureRandom(Handles.SECRET_BYTES));
    return like.toBuilder()
        .setSecret(secret)
        .setId(Handles.idOf(nowMs + like.getTimeoutMs(), log, secret).toString())
        .build();
  }

  /** The leader's time of a log. Shard thread only. */
  static long nowMs(BrokerContext broker, Outcomes outcomes) {
    return outcomes.leaderTimeMs(broker.wallMillis(), broker.nanoTime());
  }

  static DecideResponse refusal(BrokerError error) {
    return DecideResponse.newBuilder().setFailure(Failures.of(error)).build();
  }
}
