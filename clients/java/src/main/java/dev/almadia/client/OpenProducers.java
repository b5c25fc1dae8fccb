// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Flushes the producers that a program has not closed, when their client closes or the JVM exits.
 * Thread-safe; it calls no producer under its lock.
 */
final class OpenProducers {
  private final Duration timeout;
  private final Set<ProducerCore> open = new HashSet<>();

  /** Registered only while a producer is open, because it keeps the client from being collected. */
  private @Nullable Thread hook;

  /** With a timeout of zero, nothing happens at the JVM's exit. */
  OpenProducers(Duration timeout) {
    this.timeout = timeout;
  }

  /**
   * Whether warnings must go to standard error, because the JVM exits and logging frameworks close
   * their files in hooks of their own.
   */
  boolean isExiting() {
    if (timeout.isZero()) {
      return false;
    }
    try {
      boolean unused = Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
      return false;
    } catch (IllegalStateException inProgress) {
      return true;
    }
  }

  synchronized void add(ProducerCore producer) {
    open.add(producer);
    if (hook == null && !timeout.isZero()) {
      hook = new Thread(this::flushAtExit, "almadia-exit-flush");
      try {
        Runtime.getRuntime().addShutdownHook(hook);
      } catch (IllegalStateException inProgress) {
        // Another hook has made the producer, and must close it.
      }
    }
  }

  synchronized void remove(ProducerCore producer) {
    open.remove(producer);
    if (open.isEmpty() && hook != null) {
      try {
        boolean unused = Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException inProgress) {
        // It runs, and finds nothing to flush.
      }
      hook = null;
    }
  }

  /** It closes nothing: the program's own hooks may still send. */
  private void flushAtExit() {
    List<ProducerCore> all = snapshot();
    flush(all);
    all.forEach(ProducerCore::logUnacknowledged);
  }

  /** Records that are not acknowledged in time fail, which is logged. */
  void close() {
    List<ProducerCore> all = snapshot();
    flush(all.stream().filter(producer -> producer.bufferedBytes() > 0).toList());
    all.forEach(ProducerCore::closeNow);
  }

  private void flush(List<ProducerCore> producers) {
    long endNanos = System.nanoTime() + timeout.toNanos();
    producers.forEach(producer -> producer.flush(Duration.ZERO));
    producers.forEach(producer -> producer.drain(Duration.ofNanos(endNanos - System.nanoTime())));
  }

  private synchronized List<ProducerCore> snapshot() {
    return List.copyOf(open);
  }
}
