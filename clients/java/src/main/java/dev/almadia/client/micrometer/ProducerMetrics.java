// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client.micrometer;

import dev.almadia.client.AlmadiaException;
import dev.almadia.client.BatchReport;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerListener;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Records producer events as the {@code almadia.producer.*} meters listed in {@link ClientMetric}.
 *
 * <p>Thread-safe; all producers may share one instance.
 */
public final class ProducerMetrics implements ProducerListener {
  private final MeterRegistry registry;
  private final Map<String, OfTopic> topics = new ConcurrentHashMap<>();

  /** Creates a listener that records to this registry. */
  public ProducerMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  @Override
  public void opened(Producer producer) {
    boolean unused = of(producer.topic()).producers.add(producer);
  }

  @Override
  public void closed(Producer producer) {
    boolean unused = of(producer.topic()).producers.remove(producer);
  }

  @Override
  public void batchEnded(BatchReport report) {
    OfTopic meters = of(report.topic());
    int failed = report.notAppliedRecords() + report.unknownRecords();
    meters.applied.increment(report.records() - failed);
    meters.notApplied.increment(report.notAppliedRecords());
    meters.unknown.increment(report.unknownRecords());
    meters.batchBytes.record((double) report.bytes());
    meters.sentBytes.increment((double) report.sentBytes() * report.sends());
    meters.resends.increment(Math.max(0, report.sends() - 1));
    if (report.failure() == null) {
      meters.ack.record(report.ackNanos(), TimeUnit.NANOSECONDS);
      meters.delivery.record(report.nanos(), TimeUnit.NANOSECONDS);
    }
  }

  @Override
  public void streamFailed(String topic, AlmadiaException failure) {
    String reason = ClientMetric.reasonOf(failure);
    ClientMetric.PRODUCER_STREAM_FAILURES.counter(registry, topic, reason).increment();
  }

  private OfTopic of(String topic) {
    return topics.computeIfAbsent(topic, name -> new OfTopic(registry, name));
  }

  /** The meters of a topic. */
  private static final class OfTopic {
    /** Weak, because a producer that the program has dropped must be able to close itself. */
    private final Set<Producer> producers =
        Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private final Counter applied;
    private final Counter notApplied;
    private final Counter unknown;
    private final Counter sentBytes;
    private final Counter resends;
    private final DistributionSummary batchBytes;
    private final Timer ack;
    private final Timer delivery;

    private OfTopic(MeterRegistry registry, String topic) {
      applied = ClientMetric.PRODUCER_RECORDS.counter(registry, topic, "applied");
      notApplied = ClientMetric.PRODUCER_RECORDS.counter(registry, topic, "not_applied");
      unknown = ClientMetric.PRODUCER_RECORDS.counter(registry, topic, "unknown");
      sentBytes = ClientMetric.PRODUCER_SENT_BYTES.counter(registry, topic);
      resends = ClientMetric.PRODUCER_RESENDS.counter(registry, topic);
      batchBytes = ClientMetric.PRODUCER_BATCH_BYTES.summary(registry, topic);
      ack = ClientMetric.PRODUCER_ACK.timer(registry, topic);
      delivery = ClientMetric.PRODUCER_DELIVERY.timer(registry, topic);
      ClientMetric.PRODUCER_BUFFERED_BYTES.gauge(
          registry, producers, OfTopic::bufferedBytes, topic);
    }

    private static double bufferedBytes(Set<Producer> producers) {
      return Arrays.stream(producers.toArray(new Producer[0]))
          .mapToLong(Producer::bufferedBytes)
          .sum();
    }
  }
}
