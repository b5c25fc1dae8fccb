// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lends producers to transactions, so that streams and known leaders outlast a transaction.
 * Thread-safe; it calls no producer under its lock.
 *
 * <p>A producer serves one transaction at a time. It returns when the commit starts, so the next
 * transaction's batches follow on the same streams without a pause.
 */
final class ProducerPool {
  /** A producer is closed when no transaction has used it for this long. */
  private static final Duration IDLE_MAX = Duration.ofSeconds(30);

  /** Producers with equal keys are interchangeable. */
  record Key(String topic, ProducerOptions options) {}

  private record Idle(Key key, Producer producer, long sinceNanos) {}

  private final Function<Key, Producer> opener;
  private final ScheduledExecutorService timer;
  private final Set<Producer> all = new HashSet<>();

  /** The most recently returned one is first. */
  private final Deque<Idle> idle = new ArrayDeque<>();

  private @Nullable Future<?> sweeper;
  private boolean closed;

  ProducerPool(Function<Key, Producer> opener, ScheduledExecutorService timer) {
    this.opener = opener;
    this.timer = timer;
  }

  /** Returns an idle producer, or opens one. */
  Producer borrow(Key key) {
    Producer producer = takeIdle(key);
    if (producer == null) {
      producer = opener.apply(key);
      if (!maybeRegister(producer)) {
        producer.core().closeNow();
        throw TransactionErrors.clientClosed();
      }
    }
    return producer;
  }

  synchronized void giveBack(Key key, Producer producer) {
    idle.addFirst(new Idle(key, producer, System.nanoTime()));
  }

  private synchronized @Nullable Producer takeIdle(Key key) {
    if (closed) {
      throw TransactionErrors.clientClosed();
    }
    for (Iterator<Idle> i = idle.iterator(); i.hasNext(); ) {
      Idle one = i.next();
      if (one.key().equals(key)) {
        i.remove();
        return one.producer();
      }
    }
    return null;
  }

  private synchronized boolean maybeRegister(Producer producer) {
    if (!closed && sweeper == null) {
      long pauseMs = IDLE_MAX.toMillis() / 2;
      sweeper = Timers.repeat(timer, () -> sweep(System.nanoTime()), pauseMs);
    }
    return !closed && all.add(producer);
  }

  /** Closes the producers that have been idle for too long. */
  void sweep(long nowNanos) {
    List<Idle> candidates;
    synchronized (this) {
      candidates = List.copyOf(idle);
    }
    for (Idle one : candidates) {
      if (nowNanos - one.sinceNanos() > IDLE_MAX.toNanos()
          && one.producer().bufferedBytes() == 0
          && maybeRemove(one)) {
        one.producer().core().closeNow();
      }
    }
  }

  private synchronized boolean maybeRemove(Idle one) {
    return idle.remove(one) && all.remove(one.producer());
  }

  /** Closes all producers, also the borrowed ones. */
  void close() {
    List<Producer> open;
    synchronized (this) {
      closed = true;
      open = List.copyOf(all);
    }
    open.forEach(producer -> producer.core().closeNow());
  }
}
