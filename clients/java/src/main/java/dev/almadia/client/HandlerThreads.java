// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.OwnedPartition.Chunk;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The threads that run a consumer's handler. Each takes a partition, processes its records for one
 * turn, and moves to the next. Any thread may start or close it.
 */
final class HandlerThreads {
  private static final Duration TAKE = Duration.ofSeconds(1);

  /** A turn begins no further record after this time. */
  static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Each mark costs the ledger an object, so quick records share one. */
  private static final long MARK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final GroupMembership membership;
  private final CommitCalls commits;
  private final ConsumerOptions options;
  private final RecordHandler handler;
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private volatile boolean isClosing;

  /** When a close interrupts the handlers; System.nanoTime. */
  private volatile long cancelNanos;

  /** Whether it has done so. A record whose handler returns later is not processed. */
  private volatile boolean isCancelled;

  HandlerThreads(
      GroupMembership membership,
      CommitCalls commits,
      ConsumerOptions options,
      RecordHandler handler) {
    this.membership = membership;
    this.commits = commits;
    this.options = options;
    this.handler = handler;
  }

  void start() {
    for (int i = 1; i <= options.threads(); i++) {
      Thread thread = new Thread(this::run, "almadia-" + options.membership().getGroup() + "-" + i);
      thread.setDaemon(true);
      threads.add(thread);
    }
    threads.forEach(Thread::start);
  }

  /** Whether the current thread is one of them. */
  boolean isCurrent() {
    return threads.contains(Thread.currentThread());
  }

  /** Begins no further record. The time limit counts from the first call. */
  synchronized void beginClose(Duration atMost) {
    if (!isClosing) {
      cancelNanos = System.nanoTime() + atMost.toNanos();
      isClosing = true;
    }
  }

  /** Waits until no handler works any more, and cancels those that outlast the time limit. */
  void awaitEnd() {
    try {
      for (Thread thread : threads) {
        if (thread != Thread.currentThread()) {
          thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(cancelNanos - System.nanoTime())));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    isCancelled = true;
    threads.stream()
        .filter(thread -> thread.isAlive() && thread != Thread.currentThread())
        .forEach(Thread::interrupt);
  }

  private void run() {
    while (!isClosing) {
      try {
        Chunk chunk = membership.take(Integer.MAX_VALUE, TAKE);
        if (chunk != null) {
          work(chunk);
        }
      } catch (AlmadiaException e) {
        return; // The consumer has ended, which its future tells.
      } catch (InterruptedException e) {
        // Only a close ends the thread. Otherwise its partitions would wait unnoticed.
      }
    }
  }

  private void work(Chunk chunk) {
    OwnedPartition partition = chunk.partition();
    List<ConsumedRecord> records = chunk.records();
    long beganNanos = System.nanoTime();
    long markedNanos = beganNanos - MARK_NANOS;
    int done = 0;
    Throwable failure = null;
    partition.workedOffset = chunk.offsetAfter(0);
    commits.beginTurn(partition);
    while (done < records.size() && partition.isWanted() && !isClosing) {
      ConsumedRecord record = records.get(done);
      partition.handedOffset = Math.max(partition.handedOffset, record.offset() + 1);
      failure = handle(record);
      if (failure != null || isCancelled) {
        break;
      }
      long nextOffset = chunk.offsetAfter(++done);
      long nowNanos = System.nanoTime();
      if (nowNanos - markedNanos >= MARK_NANOS || done == records.size()) {
        markedNanos = nowNanos;
        membership.markOutput(partition, nextOffset);
      }
      partition.workedOffset = nextOffset;
      if (nowNanos - beganNanos >= TURN_NANOS || membership.isCallDue()) {
        break;
      }
    }
    commits.endTurn();
    endTurn(chunk, done, failure, beganNanos);
  }

  private void endTurn(Chunk chunk, int done, @Nullable Throwable failure, long beganNanos) {
    OwnedPartition partition = chunk.partition();
    membership.locked(held -> {
      if (failure != null && !isClosing) {
        held.failures().handlerFailed(partition, chunk.records().get(done), failure);
      }
      partition.putBack(chunk, done);
      held.finish(partition, chunk.offsetAfter(done));
    });
    long nanos = System.nanoTime() - beganNanos;
    CallbackQueue.guarded(() -> options.listener().processed(partition.source, done, nanos));
  }

  /**
   * Returns the handler's exception, or null. Catches Errors too, or the thread would die
   * unnoticed.
   */
  private @Nullable Throwable handle(ConsumedRecord record) {
    try {
      handler.handle(record);
      return null;
    } catch (Throwable e) {
      return e;
    }
  }
}
