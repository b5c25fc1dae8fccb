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

  /** The pause once this broker itself is as full as a refusal would leave it. */
  private static final long URGENT_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** These producers keep this part of the memory for producers, whatever else fills it. */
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
    long pauseNanos = shares.used() > shares.limit() / 8 * 7 ? URGENT_PAUSE_NANOS : PAUSE_NANOS;
    if (unfinished.get() > 0 || broker.nanoTime() - lastNanos < pauseNanos) {
      return 0;
    }
    lastNanos = broker.nanoTime();
    List<PartitionMemory> all = replicas.stream().map(Partition::memory).toList();
    last =
        last.next(
            all.stream().map(PartitionMemory::evictable).toList(),
            broker.memory().partOf(Bound.PRODUCERS) / RESERVE_DIVISOR,
            broker.wallMillis());
    all.stream().filter(one -> last.covers(one.evictable()) && one.leads()).forEach(due::add);
    unfinished.set(due.size());
    return last.untilMs();
  }
}
