// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.ErrorReason;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;

/** Counts openings, duplicates and refusals. Any thread. */
public final class ProduceMeters {
  /** Refusals that no leader counts, because the write never reaches a leader's validation. */
  private static final List<ErrorReason> UNAVAILABLE =
      List.of(ErrorReason.ERROR_REASON_DISK_FULL, ErrorReason.ERROR_REASON_NO_LEADER);

  private final MeterRegistry meters;
  private final Counter openings;
  private final Counter duplicates;

  public ProduceMeters(MeterRegistry meters) {
    this.meters = meters;
    openings = Metric.PRODUCER_OPENINGS.counter(meters);
    duplicates = Metric.PRODUCE_DUPLICATES.counter(meters);
    // Series that start at 0 let a dashboard tell "no refusals" from "no data".
    UNAVAILABLE.forEach(reason -> refusalsLike(BrokerError.of(reason, "")).increment(0));
  }

  /** A producer took an epoch in all partitions that its client named. */
  public void opened() {
    openings.increment();
  }

  /** Records were not appended, because they are in the log already. */
  void duplicates(int records) {
    if (records > 0) {
      duplicates.increment(records);
    }
  }

  /** A write was refused: by the leader of its partition, or here for want of memory. */
  public void refused(BrokerError error) {
    refusalsLike(error).increment();
  }

  /** A write has failed after all retries. Only the client's broker counts it. */
  public void failed(Hop hop, BrokerError error) {
    if (hop != Hop.FORWARDED && UNAVAILABLE.contains(error.reason())) {
      refused(error);
    }
  }

  private Counter refusalsLike(BrokerError error) {
    return Metric.PRODUCE_REFUSALS.counter(meters, Statuses.nameOf(error));
  }
}
