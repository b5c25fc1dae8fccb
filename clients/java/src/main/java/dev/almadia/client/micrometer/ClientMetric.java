// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client.micrometer;

import dev.almadia.client.AlmadiaException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * Every metric of {@link ProducerMetrics}, {@link ConsumerMetrics} and {@link WorkerMetrics}.
 * Released names are API and never change.
 */
public enum ClientMetric {
  /** Completed records, by outcome. */
  PRODUCER_RECORDS(
      Kind.COUNTER,
      "almadia.producer.records",
      "records",
      "Records that ended; outcome is applied, not_applied or unknown",
      "topic",
      "outcome"),
  /** Sizes of batches. */
  PRODUCER_BATCH_BYTES(
      Kind.SUMMARY,
      "almadia.producer.batch.bytes",
      "bytes",
      "Sizes of batches before compression",
      "topic"),
  /** Bytes as they were sent. */
  PRODUCER_SENT_BYTES(
      Kind.COUNTER,
      "almadia.producer.sent.bytes",
      "bytes",
      "Bytes of batches as sent: compressed, and resends included",
      "topic"),
  /** Batches that were sent again. */
  PRODUCER_RESENDS(
      Kind.COUNTER, "almadia.producer.resends", "batches", "Batches that were sent again", "topic"),
  /** Time from a batch's last attempt to its acknowledgement. */
  PRODUCER_ACK(
      Kind.TIMER,
      "almadia.producer.ack",
      "seconds",
      "Time from the last sending of a batch to its acknowledgement",
      "topic"),
  /** Time from a batch's first record to its acknowledgement. */
  PRODUCER_DELIVERY(
      Kind.TIMER,
      "almadia.producer.delivery",
      "seconds",
      "Time from the first record of a batch to its acknowledgement",
      "topic"),
  /** Streams that ended with an error. */
  PRODUCER_STREAM_FAILURES(
      Kind.COUNTER,
      "almadia.producer.stream.failures",
      "streams",
      "Streams to brokers that ended with an error",
      "topic",
      "reason"),
  /** Bytes without an acknowledgement. */
  PRODUCER_BUFFERED_BYTES(
      Kind.GAUGE,
      "almadia.producer.buffered.bytes",
      "bytes",
      "Bytes of records that are not acknowledged yet",
      "topic"),

  /** Processed records. */
  CONSUMER_RECORDS(
      Kind.COUNTER, "almadia.consumer.records", "records", "Processed records", "topic"),
  /** Time spent processing records. */
  CONSUMER_PROCESSING(
      Kind.TIMER,
      "almadia.consumer.processing",
      "seconds",
      "Time that the program worked on records that came together",
      "topic"),
  /** Failed calls of the handler that are repeated. */
  CONSUMER_RETRIES(
      Kind.COUNTER,
      "almadia.consumer.retries",
      "calls",
      "Calls of the handler that failed and are repeated",
      "topic"),
  /** Partitions that stopped. */
  CONSUMER_STOPS(
      Kind.COUNTER,
      "almadia.consumer.stops",
      "partitions",
      "Partitions that a failure stopped until the application resumes them or seeks",
      "topic"),
  /** Partitions that were taken away. */
  CONSUMER_LOST_PARTITIONS(
      Kind.COUNTER,
      "almadia.consumer.lost.partitions",
      "partitions",
      "Partitions taken from the consumer before all was committed",
      "topic"),
  /** Records that were removed before they were read. */
  CONSUMER_LOST_RECORDS(
      Kind.COUNTER,
      "almadia.consumer.lost.records",
      "records",
      "Records that retention removed before they were read",
      "topic"),
  /** Time of a commit. */
  CONSUMER_COMMIT(
      Kind.TIMER,
      "almadia.consumer.commit",
      "seconds",
      "Time from sending a commit to its response",
      "group"),
  /** Streams that ended with an error. */
  CONSUMER_STREAM_FAILURES(
      Kind.COUNTER,
      "almadia.consumer.stream.failures",
      "streams",
      "Streams to brokers that ended with an error",
      "group",
      "reason"),
  /** Partitions assigned to this process's consumers. */
  CONSUMER_PARTITIONS(
      Kind.GAUGE,
      "almadia.consumer.partitions",
      "partitions",
      "Partitions assigned to the consumers of this process",
      "group"),
  /** Partitions that are stopped at present. */
  CONSUMER_STOPPED_PARTITIONS(
      Kind.GAUGE,
      "almadia.consumer.stopped.partitions",
      "partitions",
      "Of those, the ones that a failure holds up: they are being retried, or have stopped",
      "group"),
  /** Lag of this process's consumers. */
  CONSUMER_LAG_RECORDS(
      Kind.GAUGE,
      "almadia.consumer.lag.records",
      "records",
      "Records in these partitions that can be read and are not processed",
      "group"),

  /** Settled jobs, by action. */
  WORKER_JOBS(
      Kind.COUNTER,
      "almadia.worker.jobs",
      "jobs",
      "Jobs whose settlement a broker confirmed; action is accept, release, reject, return or postpone",
      "group",
      "topic",
      "action"),
  /** Time of a handler. */
  WORKER_PROCESSING(
      Kind.TIMER,
      "almadia.worker.processing",
      "seconds",
      "Time that the handler worked on a job",
      "group",
      "topic"),
  /** Jobs that failed. */
  WORKER_FAILURES(
      Kind.COUNTER,
      "almadia.worker.failures",
      "jobs",
      "Jobs whose handler threw or timed out, or whose output failed",
      "group",
      "topic"),
  /** Leases that were lost. */
  WORKER_LOST_LEASES(
      Kind.COUNTER,
      "almadia.worker.lost.leases",
      "jobs",
      "Jobs that could not be renewed or settled, and may run twice",
      "group",
      "topic"),
  /** Handlers that run at present. */
  WORKER_RUNNING_JOBS(
      Kind.GAUGE,
      "almadia.worker.running.jobs",
      "jobs",
      "Jobs whose handler runs in this process",
      "group",
      "topic"),
  /** Records that were removed before they were finished. */
  WORKER_LOST_RECORDS(
      Kind.COUNTER,
      "almadia.worker.lost.records",
      "records",
      "Jobs that retention removed before they were finished"),
  /** Series of failed calls. */
  WORKER_OUTAGES(
      Kind.COUNTER,
      "almadia.worker.outages",
      "outages",
      "Times that a worker could not lease or settle, and began to retry",
      "reason");

  /** The type of a meter. */
  public enum Kind {
    /** A counter only rises. */
    COUNTER,
    /** A current value. */
    GAUGE,
    /** Number, sum and recent maximum of durations. */
    TIMER,
    /** Number, sum and recent maximum of sizes. */
    SUMMARY
  }

  private final Kind kind;
  private final String meterName;
  private final String unit;
  private final String description;

  @SuppressWarnings("ImmutableEnumChecker") // List.of cannot be changed.
  private final List<String> tagNames;

  ClientMetric(Kind kind, String meterName, String unit, String description, String... tagNames) {
    this.kind = kind;
    this.meterName = meterName;
    this.unit = unit;
    this.description = description;
    this.tagNames = List.of(tagNames);
  }

  /** The meter's type. */
  public Kind kind() {
    return kind;
  }

  /** Name of the meter, with dots; registries may show it in another form. */
  public String meterName() {
    return meterName;
  }

  /** The unit of its values. */
  public String unit() {
    return unit;
  }

  /** A one-line description. */
  public String description() {
    return description;
  }

  /** Names of its tags. */
  public List<String> tagNames() {
    return tagNames;
  }

  Counter counter(MeterRegistry registry, String... tags) {
    return Counter.builder(meterName).description(description).tags(tags(tags)).register(registry);
  }

  Timer timer(MeterRegistry registry, String... tags) {
    return Timer.builder(meterName).description(description).tags(tags(tags)).register(registry);
  }

  DistributionSummary summary(MeterRegistry registry, String... tags) {
    return DistributionSummary.builder(meterName)
        .description(description)
        .tags(tags(tags))
        .register(registry);
  }

  <T> void gauge(MeterRegistry registry, T source, ToDoubleFunction<T> value, String... tags) {
    Gauge.builder(meterName, source, value)
        .description(description)
        .tags(tags(tags))
        .register(registry);
  }

  /** The value of the tag {@code reason}. */
  static String reasonOf(AlmadiaException failure) {
    return failure.reason().isEmpty() ? failure.code().name() : failure.reason();
  }

  private Tags tags(String... values) {
    Tags tags = Tags.empty();
    for (int i = 0; i < values.length; i++) {
      tags = tags.and(tagNames.get(i), values[i]);
    }
    return tags;
  }
}
