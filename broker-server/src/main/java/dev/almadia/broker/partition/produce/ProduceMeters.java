// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.transport.grpc.Statuses;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;

/** Counts openings, duplicates and refusals. Any thread. */
final class ProduceMeters {
  private final MeterRegistry meters;
  private final Counter openings;
  private final Counter duplicates;

  ProduceMeters(MeterRegistry meters) {
    this.meters = meters;
    openings = Metric.PRODUCER_OPENINGS.counter(meters);
    duplicates = Metric.PRODUCE_DUPLICATES.counter(meters);
  }

  /** A producer took an epoch in all partitions that its client named. */
  void opened() {
    openings.increment();
  }

  /** Records were not appended, because they are in the log already. */
  void duplicates(int records) {
    if (records > 0) {
      duplicates.increment(records);
    }
  }

  /** A write was refused: by the leader of its partition, or here for want of memory. */
  void refused(BrokerError error) {
    Metric.PRODUCE_REFUSALS.counter(meters, Statuses.nameOf(error)).increment();
  }
}
