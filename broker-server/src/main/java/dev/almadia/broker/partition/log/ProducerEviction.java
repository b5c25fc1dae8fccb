// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.partition.core.producer.EvictionPlan;
import dev.almadia.broker.routing.BrokerContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Makes room for new Kafka and transient producers, which are never refused. While memory is short,
 * it carries out one {@link EvictionPlan} after the other in the partitions led here. Any thread.
 */
final class ProducerEviction {
  /** Other brokers must evict too, and report their use, before a round shows its whole effect. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The pause once this broker's own memory is almost exhausted. */
  private static final long URGENT_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * A producer may still retry for so long: Kafka's client gives up after two minutes, and
   * librdkafka after five. Until then it goes only if the memory is almost exhausted, or such
   * producers hold half of it.
   */
  private static final long RETRY_MS_MAX = TimeUnit.MINUTES.toMillis(5);

  /** No round starts while these producers hold less than this part of the memory for producers. */
  private static final int RESERVE_DIVISOR = 8;

  private final BrokerContext broker;
  private final Collection<Partition> replicas;
  private final AtomicInteger unfinished = new AtomicInteger();
  private EvictionPlan last = EvictionPlan.NONE;
  private long lastNanos;

  /** {@code replicas} is a live view of the open ones. */
  ProducerEviction(BrokerContext broker, Collection<Partition> replicas) {
    this.broker = broker;
    this.replicas = replicas;
    this.lastNanos = broker.nanoTime() - PAUSE_NANOS;
  }

  /** Starts a round if one is due. Each new producer and each turn of a partition calls it. */
  void turn() {
    List<PartitionMemory> due = new ArrayList<>();
    long untilMs = plan(due);
    for (PartitionMemory partition : due) {
      partition.evictProducers(untilMs, unfinished::decrementAndGet);
    }
  }

  /** Lists the partitions of a due round, and returns the time up to which producers go. */
  private synchronized long plan(List<PartitionMemory> due) {
    if (!broker.memory().isShort(Bound.PRODUCERS)) {
      last = EvictionPlan.NONE;
      return 0;
    }
    FairShares shares = broker.memory().of(Bound.PRODUCERS);
    long pauseNanos = shares.used() > shares.limit() / 16 * 15 ? URGENT_PAUSE_NANOS : PAUSE_NANOS;
    if (unfinished.get() > 0 || broker.nanoTime() - lastNanos < pauseNanos) {
      return 0;
    }
    lastNanos = broker.nanoTime();
    List<PartitionMemory> all = replicas.stream().map(Partition::memory).toList();
    List<EvictionPlan.Evictable> held = all.stream().map(PartitionMemory::evictable).toList();
    // A flood of new producers must not keep record ids and names out.
    boolean isUrgent =
        broker.memory().isAlmostExhausted(Bound.PRODUCERS)
            || held.stream().mapToLong(EvictionPlan.Evictable::bytes).sum() > shares.limit() / 2;
    last =
        last.next(
            held,
            broker.memory().partOf(Bound.PRODUCERS) / RESERVE_DIVISOR,
            isUrgent ? 0 : RETRY_MS_MAX,
            broker.wallMillis());
    all.stream().filter(one -> last.covers(one.evictable()) && one.leads()).forEach(due::add);
    unfinished.set(due.size());
    if (!due.isEmpty() && last.idleMs() < RETRY_MS_MAX) {
      broker
          .memory()
          .refusals()
          .note(
              Bound.PRODUCERS.setting().key(),
              "Recently active Kafka or transient producers were forgotten, so a retry may be stored"
                  + (" twice; raise " + broker.memory().raisedBy(Bound.PRODUCERS).key()));
    }
    return last.untilMs();
  }
}
