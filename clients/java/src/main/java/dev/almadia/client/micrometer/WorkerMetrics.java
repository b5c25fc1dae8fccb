// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client.micrometer;

import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Job;
import dev.almadia.client.WorkerListener;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.SettleAction;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Records worker events as the {@code almadia.worker.*} meters listed in {@link ClientMetric}.
 *
 * <p>Thread-safe; all workers may share one instance.
 */
public final class WorkerMetrics implements WorkerListener {
  private record Queue(String group, String topic) {}

  private final MeterRegistry registry;
  private final Map<Queue, OfQueue> queues = new ConcurrentHashMap<>();

  /** Creates a listener that records to this registry. */
  public WorkerMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  @Override
  public void began(Job job) {
    of(job).running.incrementAndGet();
  }

  @Override
  public void handled(Job job, long nanos) {
    OfQueue meters = of(job);
    meters.running.decrementAndGet();
    meters.processing.record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void settled(Job job, SettleAction action) {
    of(job).settled.computeIfAbsent(action, first -> jobs(job, action)).increment();
  }

  private Counter jobs(Job job, SettleAction action) {
    String name = action.name().replace("SETTLE_ACTION_", "").toLowerCase(Locale.ROOT);
    return ClientMetric.WORKER_JOBS.counter(registry, job.group(), job.topic(), name);
  }

  @Override
  public void failed(Job job, Throwable failure) {
    of(job).failures.increment();
  }

  @Override
  public void leaseLost(Job job, AlmadiaException why) {
    of(job).lostLeases.increment();
  }

  @Override
  public void dataLost(DataLoss loss) {
    ClientMetric.WORKER_LOST_RECORDS.counter(registry).increment((double) loss.getLostRecords());
  }

  @Override
  public void retrying(AlmadiaException why) {
    ClientMetric.WORKER_OUTAGES.counter(registry, ClientMetric.reasonOf(why)).increment();
  }

  private OfQueue of(Job job) {
    return queues.computeIfAbsent(
        new Queue(job.group(), job.topic()), queue -> new OfQueue(registry, queue));
  }

  /** The meters of a queue group's topic. */
  private static final class OfQueue {
    private final AtomicInteger running = new AtomicInteger();
    private final Map<SettleAction, Counter> settled = new ConcurrentHashMap<>();
    private final Timer processing;
    private final Counter failures;
    private final Counter lostLeases;

    private OfQueue(MeterRegistry registry, Queue queue) {
      String[] tags = {queue.group(), queue.topic()};
      processing = ClientMetric.WORKER_PROCESSING.timer(registry, tags);
      failures = ClientMetric.WORKER_FAILURES.counter(registry, tags);
      lostLeases = ClientMetric.WORKER_LOST_LEASES.counter(registry, tags);
      ClientMetric.WORKER_RUNNING_JOBS.gauge(registry, running, AtomicInteger::get, tags);
    }
  }
}
