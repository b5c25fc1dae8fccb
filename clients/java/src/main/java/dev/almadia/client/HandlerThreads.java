// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** The threads that run a consumer's handler, turn after turn. Any thread may start or close it. */
final class HandlerThreads {
  /** A short piece of a thread's work. */
  interface Turn {
    /**
     * Waits briefly for records, and processes them.
     *
     * @throws AlmadiaException if the consumer has ended
     */
    void run() throws InterruptedException;
  }

  private final String group;
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private volatile boolean isClosing;

  /** When a close interrupts the handlers; System.nanoTime. */
  private volatile long cancelNanos;

  /** Whether it has done so. A record whose handler returns later is not processed. */
  private volatile boolean isCancelled;

  HandlerThreads(String group) {
    this.group = group;
  }

  void start(int count, Turn turn) {
    for (int i = 1; i <= count; i++) {
      Thread thread = new Thread(() -> run(turn), "almadia-" + group + "-" + i);
      thread.setDaemon(true);
      threads.add(thread);
    }
    threads.forEach(Thread::start);
  }

  boolean isClosing() {
    return isClosing;
  }

  boolean isCancelled() {
    return isCancelled;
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

  private void run(Turn turn) {
    while (!isClosing) {
      try {
        turn.run();
      } catch (AlmadiaException e) {
        return; // The consumer has ended, which its future tells.
      } catch (InterruptedException e) {
        // Only a close ends the thread. Otherwise its partitions would wait unnoticed.
      }
    }
  }
}
