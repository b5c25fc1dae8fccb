// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.TransactionCommit;
import io.grpc.SynchronizationContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Holds a commit back until the one that it follows has been proposed. Pipelined commits overtake
 * each other on their way. The log would refuse each of them as early, and their retries would pass
 * one at a time.
 *
 * <p>This only saves time: the log checks the order itself. Any thread.
 */
final class CommitOrder {
  /** The commit before may never come here, because an earlier leader has decided it. */
  private static final long HOLD_MS = 500;

  private static final int PROPOSED_KEPT = 10_000;

  private final BrokerContext broker;
  private final SynchronizationContext sync =
      new SynchronizationContext(
          (thread, thrown) -> Defects.current().reportLost("the order of commits", thrown));

  /** The latest commits that are in a log or on their way there, the oldest first. */
  private final Set<String> proposed = new LinkedHashSet<>();

  /** The held commits, by the id that they follow. */
  private final Map<String, List<Runnable>> held = new HashMap<>();

  CommitOrder(BrokerContext broker) {
    this.broker = broker;
  }

  /** Proposes a commit in its turn. */
  CompletableFuture<DecideResponse> inTurn(
      TransactionCommit commit, Supplier<CompletableFuture<DecideResponse>> propose) {
    String id = commit.getHandle().getId();
    String afterId = commit.getAfterId();
    CompletableFuture<Void> turn = new CompletableFuture<>();
    CompletableFuture<DecideResponse> answer = turn.thenCompose(_ -> propose.get());
    Async.whenDone(answer, decided -> {}, error -> sync.execute(() -> proposed.remove(id)));
    Runnable start =
        () -> {
          turn.complete(null);
          remember(id);
        };
    sync.execute(() -> {
      if (afterId.isEmpty() || proposed.contains(afterId)) {
        start.run();
      } else {
        held.computeIfAbsent(afterId, _ -> new ArrayList<>()).add(start);
        Async.schedule(broker, () -> sync.execute(() -> startAfter(afterId)), HOLD_MS);
      }
    });
    return answer;
  }

  private void remember(String id) {
    if (proposed.add(id) && proposed.size() > PROPOSED_KEPT) {
      proposed.remove(proposed.iterator().next());
    }
    startAfter(id);
  }

  private void startAfter(String id) {
    List<Runnable> next = held.remove(id);
    if (next != null) {
      next.forEach(sync::execute);
    }
  }
}
