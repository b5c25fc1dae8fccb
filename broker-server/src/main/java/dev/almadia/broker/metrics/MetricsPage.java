// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metrics;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.regex.Pattern;

/** Renders /metrics. Any thread. A scrape waits for no shard, no disk and no other broker. */
public final class MetricsPage {
  /**
   * The lines of Micrometer's metrics whose names break Prometheus' rules. {@link
   * Metric#PROCESSORS} and {@link Metric#PROCESS_CPU_TIME} replace them.
   */
  private static final Pattern MISNAMED =
      Pattern.compile("(?m)^(# HELP |# TYPE )?(system_cpu_count|process_cpu_time_ns_total) .*\n");

  private final PrometheusMeterRegistry meters;
  private final Measurements measurements;

  public MetricsPage(PrometheusMeterRegistry meters, Measurements measurements) {
    this.meters = meters;
    this.measurements = measurements;
  }

  /** All metrics in Prometheus' text format. */
  public String scrape() {
    StringBuilder out = new StringBuilder(MISNAMED.matcher(meters.scrape()).replaceAll(""));
    Exposition page = new Exposition(out);
    measurements.latencies().produce().writeTo(page, Metric.PRODUCE_TIME);
    measurements.latencies().logSync().writeTo(page, Metric.LOG_SYNC_TIME);
    measurements.traffic().writeTo(page);
    measurements.groupLag().writeTo(page);
    return out.toString();
  }
}
