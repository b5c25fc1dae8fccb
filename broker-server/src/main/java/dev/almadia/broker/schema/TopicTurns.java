// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multiset;
import com.google.common.util.concurrent.MoreExecutors;
import dev.almadia.broker.config.FairShares;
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
 * Shares threads between the schema work of topics. Principals take turns, and so do the topics of
 * each. Neither one principal, one topic nor all slow topics together get every thread. Any thread.
 *
 * <p>A turn that needs heap counts it for its principal. One turn at a time may run without, so
 * that a small or full bound refuses no record.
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
    /** It runs alone, also among the turns of other principals. */
    SERIAL,
    /** It continues work for which one turn was too short, so it goes first. */
    CONTINUED
  }

  /** The work of one principal on one topic. */
  record Line(String principal, String topic) {}

  private static final class Turn {
    final Line line;
    final Kind kind;
    final long heapBytes;
    final CompletableFuture<Ok> started = new CompletableFuture<>();
    long startNanos;
    boolean isSlow;
    boolean isUncounted;

    Turn(Line line, Kind kind, long heapBytes) {
      this.line = line;
      this.heapBytes = heapBytes;
      this.kind = kind;
    }
  }

  private static final class Topic {
    final Deque<Turn> waiting = new ArrayDeque<>();
    int running;
    boolean isSlow;
  }

  private final FairShares threads;
  private final FairShares heap;
  private final LongSupplier nanoTime;

  /** Guards the fields below. It does not recurse when a turn ends at once. */
  private final Executor inOrder = MoreExecutors.newSequentialExecutor(Runnable::run);

  /** By principal, the topics that have work. Those that have waited longest are first. */
  private final Map<String, Map<String, Topic>> principals = new LinkedHashMap<>();

  /** By the hash of a name, which may be long. Each entry costs a slow turn, so there are few. */
  private final Map<Integer, Long> slowUntilNanos = new HashMap<>();

  private final Multiset<String> runningTopics = HashMultiset.create();
  private int runningUncounted;
  private int runningSlow;

  TopicTurns(int threads, FairShares heap, LongSupplier nanoTime) {
    this.threads = new FairShares(threads);
    this.heap = heap;
    this.nanoTime = nanoTime;
  }

  /** Starts work in its turn, which lasts until the work's future completes. */
  <T> CompletableFuture<T> run(
      Line line, Kind kind, long heapBytes, Supplier<CompletableFuture<T>> work) {
    Turn turn = new Turn(line, kind, heapBytes);
    CompletableFuture<T> result = new CompletableFuture<>();
    // The result completes first, so that its continuation is in line before the next turn starts.
    var _ =
        turn.started
            .thenCompose(ok -> work.get())
            .whenComplete((value, thrown) -> {
              if (thrown == null) {
                result.complete(value);
              } else {
                result.completeExceptionally(thrown);
              }
              inOrder.execute(() -> end(line, turn));
            });
    inOrder.execute(() -> add(line, turn));
    return result;
  }

  private void add(Line line, Turn turn) {
    Topic topic =
        principals
            .computeIfAbsent(line.principal(), absent -> new LinkedHashMap<>())
            .computeIfAbsent(line.topic(), absent -> new Topic());
    topic.isSlow |= turn.kind == Kind.CONTINUED || wasSlowLately(line);
    if (turn.kind == Kind.CONTINUED) {
      topic.waiting.addFirst(turn);
    } else {
      topic.waiting.addLast(turn);
    }
    startTurns();
  }

  private void end(Line line, Turn turn) {
    long nowNanos = nanoTime.getAsLong();
    long tookNanos = nowNanos - turn.startNanos;
    if (tookNanos >= TURN_NANOS) {
      slowUntilNanos.values().removeIf(untilNanos -> untilNanos - nowNanos <= 0);
      slowUntilNanos.put(line.hashCode(), nowNanos + SLOW_FACTOR * tookNanos);
    }
    Map<String, Topic> topics = Objects.requireNonNull(principals.remove(line.principal()));
    Topic topic = Objects.requireNonNull(topics.remove(line.topic()));
    topic.isSlow = wasSlowLately(line);
    count(topic, turn, -1);
    if (topic.running > 0 || !topic.waiting.isEmpty()) {
      topics.put(line.topic(), topic);
    }
    if (!topics.isEmpty()) {
      principals.put(line.principal(), topics);
    }
    startTurns();
  }

  private boolean wasSlowLately(Line line) {
    Long untilNanos = slowUntilNanos.get(line.hashCode());
    return untilNanos != null && untilNanos - nanoTime.getAsLong() > 0;
  }

  private void startTurns() {
    Iterator<Topic> next =
        Iterables.concat(Iterables.transform(principals.values(), Map::values)).iterator();
    while (threads.used() < threads.limit() && next.hasNext()) {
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
    threads.add(turn.line.principal(), change);
    runningTopics.setCount(turn.line.topic(), runningTopics.count(turn.line.topic()) + change);
    topic.running += change;
    runningSlow += turn.isSlow ? change : 0;
    if (turn.isUncounted) {
      runningUncounted += change;
    } else if (turn.heapBytes > 0) {
      heap.add(turn.line.principal(), change * turn.heapBytes);
    }
  }

  private boolean mayStart(Topic topic) {
    Turn turn = topic.waiting.element();
    String principal = turn.line.principal();
    long share = Math.max(1, threads.limit() - 1);
    boolean hasRoom =
        switch (turn.kind) {
          case PARALLEL, CONTINUED -> topic.running == 0 || threads.used() < share;
          case SERIAL -> !runningTopics.contains(turn.line.topic());
        };
    // The turn must fit twice, so that the principal's writes still find room beside it.
    turn.isUncounted =
        turn.heapBytes > 0
            && !FairShares.admits(
                heap.limit(),
                heap.used() + turn.heapBytes,
                heap.heldBy(principal) + turn.heapBytes,
                turn.heapBytes);
    return hasRoom
        && (!topic.isSlow || runningSlow < share)
        && (!turn.isUncounted || runningUncounted == 0)
        && (principal.isEmpty() || threads.admits(principal, 1));
  }
}
