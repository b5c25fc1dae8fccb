// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The producers behind {@link AlmadiaClient#send}, one for each topic in use. Thread-safe; it sends
 * nothing under its lock.
 */
final class SharedProducers {
  /** A producer is closed when a whole period has passed without a send. */
  private static final Duration SWEEP = Duration.ofMinutes(5);

  private static final class Shared {
    final Producer producer;
    int senders;
    boolean wasUsed;

    Shared(Producer producer) {
      this.producer = producer;
    }
  }

  private final Function<String, Producer> opener;
  private final ScheduledExecutorService timer;
  private final Map<String, Shared> byTopic = new HashMap<>();
  private @Nullable Future<?> sweeper;
  private boolean isClosed;

  SharedProducers(Function<String, Producer> opener, ScheduledExecutorService timer) {
    this.opener = opener;
    this.timer = timer;
  }

  <T> T use(String topic, Function<Producer, T> send) {
    Shared shared = borrow(topic);
    try {
      return send.apply(shared.producer);
    } finally {
      synchronized (this) {
        shared.senders--;
      }
    }
  }

  private synchronized Shared borrow(String topic) {
    if (isClosed) {
      throw ProducerErrors.notSent(Status.Code.CANCELLED, "the client is closed");
    }
    if (sweeper == null) {
      sweeper = Timers.repeat(timer, this::sweep, SWEEP.toMillis());
    }
    Shared shared = byTopic.computeIfAbsent(topic, name -> new Shared(opener.apply(name)));
    shared.senders++;
    shared.wasUsed = true;
    return shared;
  }

  /** Closes the producers that were not used since the last sweep. */
  void sweep() {
    List<Shared> idle = new ArrayList<>();
    synchronized (this) {
      for (Shared shared : byTopic.values()) {
        // Its records have ended, because their deadline is shorter than a period.
        if (!shared.wasUsed && shared.senders == 0) {
          idle.add(shared);
        }
        shared.wasUsed = shared.senders > 0;
      }
      idle.forEach(shared -> byTopic.remove(shared.producer.topic()));
    }
    idle.forEach(shared -> shared.producer.core().closeNow());
  }

  /** Waits for each record until its own deadline. */
  void close() {
    List<Shared> all;
    synchronized (this) {
      isClosed = true;
      all = List.copyOf(byTopic.values());
      byTopic.clear();
    }
    all.forEach(shared -> shared.producer.core().close());
  }
}
