// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The lock of one producer. Thread-safe.
 *
 * <p>A step under the lock only changes state. The release of the lock sends what is due, and then
 * runs the work that the step has deferred.
 */
final class ProducerLock {
  private final Supplier<List<PendingBatch>> advance;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  // All below: under the lock.

  /** Listener calls and future completions to run after the lock is released. */
  private final List<Runnable> completions = new ArrayList<>();

  /** Numbers of the lists of completions that are running outside the lock. */
  private final NavigableSet<Long> completing = new TreeSet<>();

  /** Number of the last list of completions that has begun. */
  private long lastCompleting;

  /** {@code advance} runs before each release. It returns the batches that are to be serialized. */
  ProducerLock(Supplier<List<PendingBatch>> advance) {
    this.advance = advance;
  }

  void lock() {
    lock.lock();
  }

  void locked(Runnable step) {
    if (lock.isHeldByCurrentThread()) {
      // An answer came before its callback was attached, so the callback runs in the middle of the
      // step that made the call. That step must finish first: a lane may be about to send a batch.
      completions.add(() -> locked(step));
      return;
    }
    lock.lock();
    try {
      step.run();
    } finally {
      unlock();
    }
  }

  /**
   * Lets the lanes send, then releases the lock. Slow work and callers' code run after that: sealed
   * batches are serialized and futures complete.
   */
  void unlock() {
    // An error, such as that of an unsupported library, must not leave other threads blocked.
    try {
      while (true) {
        List<PendingBatch> make = advance.get();
        List<Runnable> run = List.copyOf(completions);
        completions.clear();
        if (make.isEmpty() && run.isEmpty()) {
          return;
        }
        complete(make, run);
      }
    } finally {
      lock.unlock();
    }
  }

  private void complete(List<PendingBatch> make, List<Runnable> run) {
    long number = ++lastCompleting;
    completing.add(number);
    lock.unlock();
    try {
      make.forEach(PendingBatch::make);
      run.forEach(Runnable::run);
    } finally {
      lock.lock();
      completing.remove(number);
      changed.signalAll();
    }
  }

  /** Releases the lock after a step that has left nothing to send and nothing to run. */
  void unlockQuietly() {
    lock.unlock();
  }

  /** Runs a listener call or completes a future after the lock is released. */
  void defer(Runnable completion) {
    completions.add(completion);
  }

  /** Returns a test of whether all completions that have begun so far have ended. */
  BooleanSupplier begunCompletionsEnded() {
    long last = lastCompleting;
    return () -> completing.floor(last) == null;
  }

  /** Whether completions are running outside the lock. */
  boolean isCompleting() {
    return !completing.isEmpty();
  }

  void signalAll() {
    changed.signalAll();
  }

  /** Waits under the lock for a signal, and returns the time that is left. The caller loops. */
  @SuppressWarnings("WaitNotInLoop")
  long awaitNanos(long nanos) throws InterruptedException {
    return changed.awaitNanos(nanos);
  }

  /** Waits under the lock. Returns false on timeout, or if the thread was interrupted. */
  boolean await(BooleanSupplier isDone, long beganNanos, Duration timeout) {
    long leftNanos = timeout.toNanos() - (System.nanoTime() - beganNanos);
    try {
      while (!isDone.getAsBoolean()) {
        if (leftNanos <= 0) {
          return false;
        }
        leftNanos = changed.awaitNanos(leftNanos);
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
