// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client.micrometer;

import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerListener;
import dev.almadia.client.GroupConsumer;
import dev.almadia.v1.TopicPartition;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/**
 * Records consumer events as the {@code almadia.consumer.*} meters listed in {@link ClientMetric}.
 *
 * <p>Thread-safe; all consumers may share one instance.
 */
public final class ConsumerMetrics implements ConsumerListener {
  private final MeterRegistry registry;
  private final Map<String, OfTopic> topics = new ConcurrentHashMap<>();
  private final Map<String, Set<GroupConsumer>> groups = new ConcurrentHashMap<>();

  /** Creates a listener that records to this registry. */
  public ConsumerMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  @Override
  public void opened(GroupConsumer consumer) {
    boolean unused = groups.computeIfAbsent(consumer.group(), this::gauges).add(consumer);
  }

  @Override
  public void closed(GroupConsumer consumer) {
    boolean unused = groups.computeIfAbsent(consumer.group(), this::gauges).remove(consumer);
  }

  private Set<GroupConsumer> gauges(String group) {
    // The gauges must not keep a consumer in its group that the program has dropped.
    Set<GroupConsumer> consumers =
        Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    gauge(
        ClientMetric.CONSUMER_PARTITIONS,
        group,
        consumers,
        consumer -> consumer.assignment().size());
    gauge(
        ClientMetric.CONSUMER_STOPPED_PARTITIONS,
        group,
        consumers,
        consumer -> consumer.stoppedPartitions().size());
    gauge(ClientMetric.CONSUMER_LAG_RECORDS, group, consumers, GroupConsumer::lagRecords);
    return consumers;
  }

  private void gauge(
      ClientMetric metric,
      String group,
      Set<GroupConsumer> consumers,
      ToDoubleFunction<GroupConsumer> value) {
    metric.gauge(
        registry, consumers, all -> List.copyOf(all).stream().mapToDouble(value).sum(), group);
  }

  @Override
  public void processed(TopicPartition partition, int records, long nanos) {
    OfTopic meters = of(partition.getTopic());
    meters.records.increment(records);
    meters.processing.record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void retried(ConsumedRecord record, int tries, Throwable failure) {
    of(record.topic()).retries.increment();
  }

  @Override
  public void stopped(TopicPartition partition, long offset, Throwable failure) {
    of(partition.getTopic()).stops.increment();
  }

  @Override
  public void lost(TopicPartition partition) {
    of(partition.getTopic()).lostPartitions.increment();
  }

  @Override
  public void dataLost(TopicPartition partition, long fromOffset, long toOffset) {
    of(partition.getTopic()).lostRecords.increment((double) toOffset - fromOffset);
  }

  @Override
  public void committed(String group, long nanos) {
    ClientMetric.CONSUMER_COMMIT.timer(registry, group).record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void streamFailed(String group, AlmadiaException failure) {
    String reason = ClientMetric.reasonOf(failure);
    ClientMetric.CONSUMER_STREAM_FAILURES.counter(registry, group, reason).increment();
  }

  private OfTopic of(String topic) {
    return topics.computeIfAbsent(topic, name -> new OfTopic(registry, name));
  }

  /** The meters of a topic. */
  private static final class OfTopic {
    private final Counter records;
    private final Counter retries;
    private final Counter stops;
    private final Counter lostPartitions;
    private final Counter lostRecords;
    private final Timer processing;

    private OfTopic(MeterRegistry registry, String topic) {
      records = ClientMetric.CONSUMER_RECORDS.counter(registry, topic);
      retries = ClientMetric.CONSUMER_RETRIES.counter(registry, topic);
      stops = ClientMetric.CONSUMER_STOPS.counter(registry, topic);
      lostPartitions = ClientMetric.CONSUMER_LOST_PARTITIONS.counter(registry, topic);
      lostRecords = ClientMetric.CONSUMER_LOST_RECORDS.counter(registry, topic);
      processing = ClientMetric.CONSUMER_PROCESSING.timer(registry, topic);
    }
  }
}
