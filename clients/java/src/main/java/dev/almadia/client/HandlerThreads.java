// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.OwnedPartition.Chunk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The threads that run a consumer's handler. Each takes a partition, processes its available
 * records, and moves to the next. Any thread may start or close it.
 */
final class HandlerThreads {
  private static final Duration TAKE = Duration.ofSeconds(1);
  private static final long PAUSE_MS_MIN = 100;
  private static final long PAUSE_MS_MAX = 30_000;
  private static final int DOUBLINGS_MAX = 10;

  private final GroupMembership membership;
  private final ConsumerOptions options;
  private final RecordHandler handler;
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean isClosing;

  HandlerThreads(GroupMembership membership, ConsumerOptions options, RecordHandler handler) {
    this.membership = membership;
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

  /** Waits until no handler works any more; interrupts those that take longer. */
  void close(Duration atMost) {
    isClosing = true;
    long endNanos = System.nanoTime() + atMost.toNanos();
    try {
      for (Thread thread : threads) {
        if (thread != Thread.currentThread()) {
          long leftNanos = endNanos - System.nanoTime();
          thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(leftNanos)));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    threads.stream()
        .filter(thread -> thread.isAlive() && thread != Thread.currentThread())
        .forEach(Thread::interrupt);
  }

  private void run() {
    try {
      while (!isClosing) {
        Chunk chunk = membership.take(Integer.MAX_VALUE, TAKE);
        if (chunk != null) {
          work(chunk);
        }
      }
    } catch (AlmadiaException e) {
      // The consumer has ended, which its future tells.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void work(Chunk chunk) {
    OwnedPartition partition = chunk.partition();
    List<ConsumedRecord> records = chunk.records();
    long beganNanos = System.nanoTime();
    int done = 0;
    Throwable failure = null;
    while (failure == null && done < records.size() && partition.isWanted() && !isClosing) {
      ConsumedRecord record = records.get(done);
      partition.handedOffset = Math.max(partition.handedOffset, record.offset() + 1);
      failure = handle(record);
      if (failure == null) {
        partition.tries = 0;
        partition.workedOffset = record.offset() + 1;
        done++;
      }
    }
    long nextOffset = chunk.offsetAfter(done);
    if (failure == null || isClosing) {
      membership.locked(held -> held.finish(partition, nextOffset));
    } else {
      failed(partition, records.get(done), failure);
    }
    int processed = done;
    CallbackQueue.guarded(
        () ->
            options
                .listener()
                .processed(partition.source, processed, System.nanoTime() - beganNanos));
  }

  /**
   * Returns the handler's exception, or null. Catches Errors too, or the thread would die
   * unnoticed.
   */
  private @Nullable Throwable handle(ConsumedRecord record) {
    try {
      handler.handle(record);
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return e;
    } catch (Throwable e) {
      return e;
    }
  }

  private void failed(OwnedPartition partition, ConsumedRecord record, Throwable failure) {
    if (!options.retry()) {
      membership.locked(
          held -> {
            held.stop(partition, record.offset(), failure);
            held.finish(partition, record.offset());
          });
      return;
    }
    int tries = ++partition.tries;
    long pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN << Math.min(tries - 1, DOUBLINGS_MAX));
    membership.retryLater(partition, record, failure, pauseMs);
  }
}
