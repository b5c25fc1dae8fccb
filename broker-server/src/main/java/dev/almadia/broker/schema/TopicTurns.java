// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import com.google.common.util.concurrent.MoreExecutors;
import dev.almadia.broker.core.Decision.Ok;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Shares threads between the schema work of topics. Topics take turns. Neither one topic nor all
 * slow topics together get every thread. Any thread.
 */
final class TopicTurns {
  /** How a turn stands among the others of its topic. */
  enum Kind {
    /** It may run beside them. */
    PARALLEL,
    /** It waits until those before it have ended. */
    SERIAL,
    /** It continues work for which one turn was too short, so it goes first. */
    CONTINUED
  }

  private record Turn(Kind kind, Runnable start) {}

  private static final class Topic {
    final Deque<Turn> waiting = new ArrayDeque<>();
    int running;
    boolean isSlow;
  }

  private final int threads;

  /** Guards the fields below. It does not recurse when a turn ends at once. */
  private final Executor inOrder = MoreExecutors.newSequentialExecutor(Runnable::run);

  /** The topics that have work. The one that has waited longest is first. */
  private final Map<String, Topic> topics = new LinkedHashMap<>();

  private int running;
  private int runningSlow;

  TopicTurns(int threads) {
    this.threads = threads;
  }

  /** Starts work in its turn, which lasts until the work's future completes. */
  <T> CompletableFuture<T> run(String name, Kind kind, Supplier<CompletableFuture<T>> work) {
    CompletableFuture<Ok> started = new CompletableFuture<>();
    CompletableFuture<T> result = new CompletableFuture<>();
    // The result completes first, so that its continuation is in line before the next turn starts.
    var unused =
        started
            .thenCompose(ok -> work.get())
            .whenComplete(
                (value, thrown) -> {
                  if (thrown == null) {
                    result.complete(value);
                  } else {
                    result.completeExceptionally(thrown);
                  }
                  inOrder.execute(() -> end(name));
                });
    inOrder.execute(() -> add(name, new Turn(kind, () -> started.complete(Ok.OK))));
    return result;
  }

  private void add(String name, Turn turn) {
    Topic topic = topics.computeIfAbsent(name, absent -> new Topic());
    if (turn.kind() == Kind.CONTINUED) {
      runningSlow += topic.isSlow ? 0 : topic.running;
      topic.isSlow = true;
      topic.waiting.addFirst(turn);
    } else {
      topic.waiting.addLast(turn);
    }
    startTurns();
  }

  private void end(String name) {
    Topic topic = Objects.requireNonNull(topics.remove(name));
    running--;
    runningSlow -= topic.isSlow ? 1 : 0;
    topic.running--;
    if (topic.running > 0 || !topic.waiting.isEmpty()) {
      topics.put(name, topic);
    }
    startTurns();
  }

  private void startTurns() {
    for (Iterator<Topic> next = topics.values().iterator(); running < threads && next.hasNext(); ) {
      Topic topic = next.next();
      while (!topic.waiting.isEmpty() && mayStart(topic)) {
        running++;
        runningSlow += topic.isSlow ? 1 : 0;
        topic.running++;
        topic.waiting.remove().start().run();
      }
    }
  }

  private boolean mayStart(Topic topic) {
    int share = Math.max(1, threads - 1);
    boolean isSerial = topic.waiting.element().kind() == Kind.SERIAL;
    return (topic.running == 0 || (!isSerial && running < share))
        && (!topic.isSlow || runningSlow < share);
  }
}
