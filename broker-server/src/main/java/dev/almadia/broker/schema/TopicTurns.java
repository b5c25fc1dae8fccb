// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import com.google.common.util.concurrent.MoreExecutors;
import dev.almadia.broker.core.Decision.Ok;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Shares threads between the schema work of topics. Topics take turns. Neither one topic nor all
 * slow topics together get every thread. Any thread.
 */
final class TopicTurns {
  /** A turn that lasts this long makes its topic slow. */
  static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** A topic stays slow for this multiple of such a turn, which bridges the gaps between calls. */
  private static final int SLOW_FACTOR = 10;

  /** How a turn stands among the others of its topic. */
  enum Kind {
    /** It may run beside them. */
    PARALLEL,
    /** It waits until those before it have ended. */
    SERIAL,
    /** It is serial, and needs one of the places that the heap has for a record's JSON. */
    CODING,
    /** It continues work for which one turn was too short, so it goes first. */
    CONTINUED
  }

  private static final class Turn {
    final Kind kind;
    final CompletableFuture<Ok> started = new CompletableFuture<>();
    long startNanos;
    boolean isSlow;

    Turn(Kind kind) {
      this.kind = kind;
    }
  }

  private static final class Topic {
    final Deque<Turn> waiting = new ArrayDeque<>();
    int running;
    boolean isSlow;
  }

  private final int threads;
  private final LongSupplier nanoTime;

  /** Guards the fields below. It does not recurse when a turn ends at once. */
  private final Executor inOrder = MoreExecutors.newSequentialExecutor(Runnable::run);

  /** The topics that have work. The one that has waited longest is first. */
  private final Map<String, Topic> topics = new LinkedHashMap<>();

  /** By the hash of a name, which may be long. Each entry costs a slow turn, so there are few. */
  private final Map<Integer, Long> slowUntilNanos = new HashMap<>();

  private int codingsLeft;
  private int running;
  private int runningSlow;

  TopicTurns(int threads, int codingsMax, LongSupplier nanoTime) {
    this.threads = threads;
    this.codingsLeft = codingsMax;
    this.nanoTime = nanoTime;
  }

  /** Starts work in its turn, which lasts until the work's future completes. */
  <T> CompletableFuture<T> run(String name, Kind kind, Supplier<CompletableFuture<T>> work) {
    Turn turn = new Turn(kind);
    CompletableFuture<T> result = new CompletableFuture<>();
    // The result completes first, so that its continuation is in line before the next turn starts.
    var unused =
        turn.started
            .thenCompose(ok -> work.get())
            .whenComplete(
                (value, thrown) -> {
                  if (thrown == null) {
                    result.complete(value);
                  } else {
                    result.completeExceptionally(thrown);
                  }
                  inOrder.execute(() -> end(name, turn));
                });
    inOrder.execute(() -> add(name, turn));
    return result;
  }

  private void add(String name, Turn turn) {
    Topic topic = topics.computeIfAbsent(name, absent -> new Topic());
    topic.isSlow |= turn.kind == Kind.CONTINUED || wasSlowLately(name);
    if (turn.kind == Kind.CONTINUED) {
      topic.waiting.addFirst(turn);
    } else {
      topic.waiting.addLast(turn);
    }
    startTurns();
  }

  private void end(String name, Turn turn) {
    long nowNanos = nanoTime.getAsLong();
    long tookNanos = nowNanos - turn.startNanos;
    if (tookNanos >= TURN_NANOS) {
      slowUntilNanos.values().removeIf(untilNanos -> untilNanos - nowNanos <= 0);
      slowUntilNanos.put(name.hashCode(), nowNanos + SLOW_FACTOR * tookNanos);
    }
    Topic topic = Objects.requireNonNull(topics.remove(name));
    topic.isSlow = wasSlowLately(name);
    count(topic, turn, -1);
    if (topic.running > 0 || !topic.waiting.isEmpty()) {
      topics.put(name, topic);
    }
    startTurns();
  }

  private boolean wasSlowLately(String name) {
    Long untilNanos = slowUntilNanos.get(name.hashCode());
    return untilNanos != null && untilNanos - nanoTime.getAsLong() > 0;
  }

  private void startTurns() {
    for (Iterator<Topic> next = topics.values().iterator(); running < threads && next.hasNext(); ) {
      Topic topic = next.next();
      while (!topic.waiting.isEmpty() && mayStart(topic)) {
        Turn turn = topic.waiting.remove();
        turn.isSlow = topic.isSlow;
        turn.startNanos = nanoTime.getAsLong();
        count(topic, turn, 1);
        turn.started.complete(Ok.OK);
      }
    }
  }

  private void count(Topic topic, Turn turn, int change) {
    running += change;
    topic.running += change;
    runningSlow += turn.isSlow ? change : 0;
    codingsLeft -= turn.kind == Kind.CODING ? change : 0;
  }

  private boolean mayStart(Topic topic) {
    int share = Math.max(1, threads - 1);
    boolean hasRoom =
        switch (topic.waiting.element().kind) {
          case PARALLEL, CONTINUED -> topic.running == 0 || running < share;
          case SERIAL -> topic.running == 0;
          case CODING -> topic.running == 0 && codingsLeft > 0;
        };
    return hasRoom && (!topic.isSlow || runningSlow < share);
  }
}
