// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.monitor;

import dev.almadia.broker.metrics.Latencies;
import dev.almadia.broker.metrics.LatencyHistogram;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.LatencyReport;
import dev.almadia.internal.v1.LoadReport;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.Map;

/**
 * The values of a broker's meters at one moment. Counters are cumulative.
 *
 * @param refusals refused writes by reason
 */
record MeterReading(
    LatencyHistogram.Snapshot produce,
    LatencyHistogram.Snapshot logSync,
    Map<String, Long> refusals,
    long stalledMembers,
    long expiredTransactions,
    long lostRecords) {

  static MeterReading of(BrokerContext context) {
    MeterRegistry meters = context.meters();
    Map<String, Long> refusals = new HashMap<>();
    for (Meter meter : meters.find(Metric.PRODUCE_REFUSALS.meterName()).meters()) {
      refusals.merge(String.valueOf(meter.getId().getTag("reason")), valueOf(meter), Long::sum);
    }
    Latencies latencies = context.measurements().latencies();
    return new MeterReading(
        latencies.produce().snapshot(),
        latencies.logSync().snapshot(),
        refusals,
        sum(meters, Metric.GROUP_STALLED_MEMBERS),
        sum(meters, Metric.TRANSACTION_EXPIRED),
        sum(meters, Metric.TRANSACTION_LOST_RECORDS));
  }

  /** Reports the load since two earlier readings. */
  LoadReport.Builder since(MeterReading minuteAgo, MeterReading tenMinutesAgo) {
    LoadReport.Builder report =
        LoadReport.newBuilder()
            .setProduce(produceSince(minuteAgo))
            .setLogSync(summary(logSync.minus(minuteAgo.logSync)))
            .setStalledMembers((int) stalledMembers)
            .setTransactionsExpired(expiredTransactions > tenMinutesAgo.expiredTransactions)
            .setTransactionRecordsLost(lostRecords > tenMinutesAgo.lostRecords);
    refusals.forEach((reason, count) ->
        report.putRefusals(reason, count - minuteAgo.refusals.getOrDefault(reason, 0L)));
    return report;
  }

  LatencyReport produceSince(MeterReading earlier) {
    return summary(produce.minus(earlier.produce));
  }

  private static LatencyReport summary(LatencyHistogram.Snapshot times) {
    return times.count() == 0
        ? LatencyReport.getDefaultInstance()
        : LatencyReport.newBuilder()
            .setCount(times.count())
            .setP99Ms(times.quantileMillis(0.99))
            .build();
  }

  private static long sum(MeterRegistry meters, Metric metric) {
    return meters.find(metric.meterName()).meters().stream().mapToLong(MeterReading::valueOf).sum();
  }

  private static long valueOf(Meter meter) {
    return (long) meter.measure().iterator().next().getValue();
  }
}
