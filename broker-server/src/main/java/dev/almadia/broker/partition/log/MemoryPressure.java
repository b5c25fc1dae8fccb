// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.routing.BrokerContext;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** What the partitions of a broker know together about a shortage of memory. Any thread. */
final class MemoryPressure {
  private static final long USAGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A refusal counts for so long. Clients retry much sooner. */
  private static final long REFUSAL_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final int REFUSED_WRITES_MAX = 10_000;

  private record Sample(FairShares.Usage usage, long nanos) {}

  private record Writer(long raftGroupId, String producerId, long epoch) {}

  private record RefusedWrite(long sequence, long nanos) {}

  private final BrokerContext broker;
  private final Map<Bound, Sample> samples = new EnumMap<>(Bound.class);
  private final Map<Bound, Long> refusalNanos = new EnumMap<>(Bound.class);
  private final Map<Writer, RefusedWrite> refusedWrites = new LinkedHashMap<>();

  MemoryPressure(BrokerContext broker) {
    this.broker = broker;
  }

  synchronized void refused(Bound bound) {
    refusalNanos.put(bound, broker.nanoTime());
  }

  /** Whether two thirds are used, or a leader here was just refused. Health warns later. */
  synchronized boolean isShort(Bound bound) {
    FairShares shares = broker.memory().of(bound);
    Long nanos = refusalNanos.get(bound);
    return shares.used() > shares.limit() / 3 * 2
        || (nanos != null && broker.nanoTime() - nanos < REFUSAL_NANOS);
  }

  /** Whether memory is short, and this owner holds at least half as much as the largest. */
  synchronized boolean isAmongLargest(Bound bound, String owner) {
    if (!isShort(bound)) {
      return false;
    }
    FairShares shares = broker.memory().of(bound);
    Sample sample = samples.get(bound);
    if (sample == null || broker.nanoTime() - sample.nanos() > USAGE_NANOS) {
      sample = new Sample(shares.usage(), broker.nanoTime());
      samples.put(bound, sample);
    }
    long held = shares.heldBy(owner);
    return sample.usage().largest().stream().allMatch(share -> share.held() <= 2 * held);
  }

  /**
   * Notes the verdict on a write of an unknown Kafka producer, and returns whether the write
   * follows a refused one. An evicted producer may continue at any sequence. If its second batch
   * found room, the refused first one could never be appended.
   */
  synchronized boolean overtakes(long raftGroupId, ProducerWrite write, boolean isRefused) {
    Writer writer = new Writer(raftGroupId, write.producerId(), write.epoch());
    long sequence = write.parts().get(0).range().firstSequence();
    RefusedWrite first = refusedWrites.get(writer);
    if (first != null
        && first.sequence() < sequence
        && broker.nanoTime() - first.nanos() < REFUSAL_NANOS) {
      return true;
    }
    refusedWrites.remove(writer);
    if (isRefused) {
      refusedWrites.put(writer, new RefusedWrite(sequence, broker.nanoTime()));
    }
    if (refusedWrites.size() > REFUSED_WRITES_MAX) {
      refusedWrites.remove(refusedWrites.keySet().iterator().next());
    }
    return false;
  }
}
