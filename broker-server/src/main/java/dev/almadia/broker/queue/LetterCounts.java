// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.DeadLetter;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts the dead letters that were not redriven. Any thread; nothing blocks.
 *
 * <p>Each count asks for the bounds of the dead-letter topic and for the marks, so it is as new as
 * its call. The letters themselves are read once: this broker remembers the counts of blocks of
 * offsets, and reads a block again only if retention or a mark has changed a part of it. A count
 * that fails or takes long is left out, and the next one goes on with what it has read.
 */
final class LetterCounts {
  /** How long a report waits for the counts. */
  private static final long WAIT_MS = 1_500;

  /** A block grows up to this cost, which is that of reading it again. */
  private static final long BLOCK_COST = 1 << 20;

  // A read costs its bytes. Other records are filtered out, so each offset has a price too.
  private static final long OFFSET_COST = 100;
  private static final long READ_COST = 16 << 10;

  /** Any count may spend this much. Only a few at a time may go on, up to the second limit. */
  private static final long SHORT_COST = 4 << 20;

  private static final long LONG_COST = 256 << 20;
  private static final int LONG_COUNTS_MAX = 2;

  // The memory, in counts of one topic in one block: for a group, and for all groups.
  private static final int GROUP_WEIGHT_MAX = 20_000;
  private static final int WEIGHT_MAX = 100_000;

  /**
   * Letters that were not redriven.
   *
   * @param byTopic their numbers, for each topic that the group has
   * @param oldestMs the append time of the oldest one, of whichever topic
   */
  record Pending(Map<String, Long> byTopic, long oldestMs) {
    static final Pending NONE = new Pending(Map.of(), Long.MAX_VALUE);

    Pending plus(Pending other) {
      Map<String, Long> sum = new HashMap<>(byTopic);
      other.byTopic.forEach((topic, count) -> sum.merge(topic, count, Long::sum));
      return new Pending(sum, Math.min(oldestMs, other.oldestMs));
    }
  }

  /** The letters in offsets of which none is done. */
  private record Block(long from, long to, Pending letters, long cost) {
    Block plus(Block next) {
      return new Block(from, next.to, letters.plus(next.letters), cost + next.cost);
    }

    int weight() {
      return Math.max(1, letters.byTopic.size());
    }
  }

  private final BrokerContext broker;
  private final LetterStore store;
  private final Semaphore longCounts = new Semaphore(LONG_COUNTS_MAX);

  // Guarded by this. The group that was asked for last comes last.
  private final Map<String, Counter> counters = new LinkedHashMap<>(16, 0.75f, true);
  private long weight;

  LetterCounts(BrokerContext broker, LetterStore store) {
    this.broker = broker;
    this.store = store;
  }

  /** The counts by topic; refused if they are not known in time. The future never fails. */
  CompletableFuture<Decision<Pending>> count(StoredQueueGroup group) {
    if (group.getConfig().getDeadLetterTopic().isEmpty()) {
      return CompletableFuture.completedFuture(Decision.accept(Pending.NONE));
    }
    return Async.waitAtMost(
        broker, counterOf(group.getGroup()).ask(group), WAIT_MS, Decision.refuse(tooMuch()));
  }

  private static BrokerError tooMuch() {
    return Errors.throttled("counts of dead letters", LONG_COUNTS_MAX);
  }

  private synchronized Counter counterOf(String group) {
    return counters.computeIfAbsent(group, name -> new Counter());
  }

  private synchronized void reweigh(String group, Counter counter, int newWeight) {
    if (counter.equals(counters.get(group))) {
      weight += newWeight - counter.chargedWeight;
      counter.chargedWeight = newWeight;
    }
    for (var eldest = counters.values().iterator(); weight > WEIGHT_MAX; eldest.remove()) {
      weight -= eldest.next().chargedWeight;
    }
  }

  /** What is known of one group. One count runs at a time, and later calls share the next one. */
  private final class Counter {
    // Guarded by the enclosing object.
    private int chargedWeight;

    // Guarded by this.
    private CompletableFuture<?> last = CompletableFuture.completedFuture(Ok.OK);
    private @Nullable CompletableFuture<Decision<Pending>> next;
    private StoredQueueGroup newest = StoredQueueGroup.getDefaultInstance();

    // Only the running count uses these.
    private Set<String> topics = Set.of();
    private long topicId;
    private final Map<Integer, TreeMap<Long, Block>> blocks = new HashMap<>();
    private int blocksWeight;
    private long cost;
    private boolean isLong;

    CompletableFuture<Decision<Pending>> ask(StoredQueueGroup group) {
      CompletableFuture<Decision<Pending>> answer = new CompletableFuture<>();
      CompletableFuture<?> before;
      synchronized (this) {
        newest = group;
        if (next != null) {
          return next;
        }
        before = last;
        last = answer;
        next = answer;
      }
      Async.whenDone(
          Async.decided(before.thenCompose(done -> run(take()))),
          (counts, thrown) -> {
            if (isLong) {
              isLong = false;
              longCounts.release();
            }
            reweigh(group.getGroup(), this, 1 + blocksWeight);
            answer.complete(counts);
          });
      return answer;
    }

    private synchronized StoredQueueGroup take() {
      next = null;
      return newest;
    }

    private CompletableFuture<Pending> run(StoredQueueGroup group) {
      cost = 0;
      return store
          .open(group.getGroup(), group.getConfig().getDeadLetterTopic())
          .thenCompose(log ->
              store
                  .cursors(log)
                  .thenCompose(cursors -> {
                    dropOutdated(group, log, cursors);
                    return readOn(log, cursors, new LetterWalk(log, "", false));
                  }));
    }

    private void dropOutdated(
        StoredQueueGroup group, LetterStore.Log log, List<RedriveCursor> cursors) {
      Set<String> names =
          group.getQueuesList().stream().map(StoredQueue::getTopic).collect(Collectors.toSet());
      if (!names.equals(topics) || topicId != log.topic().topicId()) {
        blocks.clear();
      }
      topics = names;
      topicId = log.topic().topicId();
      blocksWeight = 0;
      blocks.forEach((partition, known) -> {
        RedriveCursor cursor = cursors.get(partition);
        known
            .values()
            .removeIf(block ->
                cursor.isDone(block.from)
                    || block.to > Math.min(cursor.nextDone(block.from), log.end(partition)));
        known.values().forEach(block -> blocksWeight += block.weight());
      });
    }

    /** Reads the offsets that are not done and that no block covers. */
    private CompletableFuture<Pending> readOn(
        LetterStore.Log log, List<RedriveCursor> cursors, LetterWalk walk) {
      while (walk.maybeFindOpen(cursors)) {
        TreeMap<Long, Block> known = blocks.computeIfAbsent(walk.partition(), p -> new TreeMap<>());
        Map.Entry<Long, Block> ahead = known.ceilingEntry(walk.offset());
        if (ahead != null && ahead.getKey() == walk.offset()) {
          walk.moveTo(ahead.getValue().to);
          continue;
        }
        isLong = isLong || (cost > SHORT_COST && longCounts.tryAcquire());
        if (cost > (isLong ? LONG_COST : SHORT_COST) || blocksWeight > GROUP_WEIGHT_MAX) {
          return Async.refused(tooMuch());
        }
        long to =
            Math.min(
                cursors.get(walk.partition()).nextDone(walk.offset()),
                ahead == null ? walk.end() : ahead.getKey());
        return store
            .read(log, walk.partition(), walk.offset(), to, 0)
            .thenCompose(stretch -> {
              add(known, stretch);
              walk.moveTo(stretch.to());
              return readOn(log, cursors, walk);
            });
      }
      return CompletableFuture.completedFuture(
          blocks.values().stream()
              .flatMap(known -> known.values().stream())
              .map(Block::letters)
              .reduce(Pending.NONE, Pending::plus));
    }

    private void add(NavigableMap<Long, Block> known, LetterStore.Stretch stretch) {
      Block block =
          new Block(
              stretch.from(),
              stretch.to(),
              new Pending(
                  stretch.letters().stream()
                      .map(DeadLetter::getTopic)
                      .filter(topics::contains)
                      .collect(Collectors.groupingBy(topic -> topic, Collectors.counting())),
                  stretch.letters().stream()
                      .mapToLong(DeadLetter::getAppendTimeMs)
                      .reduce(Long.MAX_VALUE, Math::min)),
              Math.max(stretch.bytes(), (stretch.to() - stretch.from()) * OFFSET_COST));
      cost += Math.max(READ_COST, block.cost);
      Map.Entry<Long, Block> before = known.lowerEntry(block.from);
      if (before != null
          && before.getValue().to == block.from
          && before.getValue().cost + block.cost <= BLOCK_COST) {
        blocksWeight -= before.getValue().weight();
        block = before.getValue().plus(block);
      }
      known.put(block.from, block);
      blocksWeight += block.weight();
    }
  }
}
