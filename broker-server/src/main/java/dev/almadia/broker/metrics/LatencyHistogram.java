// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metrics;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.LongStream;

/** Counts durations in fixed buckets. Any thread; recording neither allocates nor locks. */
public final class LatencyHistogram {
  /**
   * Inclusive upper bounds from 0.1 ms to 70 s, six per decade. The thresholds of the alerts are
   * among them, so interpolation cannot move a quantile across a threshold.
   */
  private static final long[] BOUNDS_NANOS =
      LongStream.iterate(10_000, scale -> scale * 10)
          .limit(6)
          .flatMap(scale -> LongStream.of(10, 15, 20, 30, 50, 70).map(step -> step * scale))
          .toArray();

  private static final double NANOS_PER_MS = 1e6;
  private static final double NANOS_PER_SECOND = 1e9;

  /** The last bucket has no upper bound. */
  private final AtomicLongArray buckets = new AtomicLongArray(BOUNDS_NANOS.length + 1);

  /** In nanoseconds, the sum of 1,000 concurrent writes would overflow within four months. */
  private final AtomicLong sumMicros = new AtomicLong();

  public void record(long nanos) {
    int found = Arrays.binarySearch(BOUNDS_NANOS, nanos);
    buckets.incrementAndGet(found >= 0 ? found : -found - 1);
    sumMicros.addAndGet(TimeUnit.NANOSECONDS.toMicros(nanos));
  }

  /** All durations since the start. */
  public Snapshot snapshot() {
    long[] counts = new long[buckets.length()];
    Arrays.setAll(counts, buckets::get);
    return new Snapshot(counts);
  }

  void writeTo(Exposition page, Metric metric) {
    page.begin(metric);
    long count = 0;
    for (int i = 0; i < buckets.length(); i++) {
      count += buckets.get(i);
      page.bucket(
          metric,
          i < BOUNDS_NANOS.length ? Exposition.number(BOUNDS_NANOS[i] / NANOS_PER_SECOND) : "+Inf",
          count);
    }
    page.totals(metric, (double) sumMicros.get() / TimeUnit.SECONDS.toMicros(1), count);
  }

  /** The counts of a histogram at one moment. Immutable. */
  public static final class Snapshot {
    private final long[] counts;

    private Snapshot(long[] counts) {
      this.counts = counts;
    }

    /** The durations that were recorded after an earlier snapshot of the same histogram. */
    public Snapshot minus(Snapshot earlier) {
      long[] added = new long[counts.length];
      Arrays.setAll(added, i -> counts[i] - earlier.counts[i]);
      return new Snapshot(added);
    }

    public long count() {
      return Arrays.stream(counts).sum();
    }

    /**
     * Estimates a quantile as Prometheus does: linear within its bucket, and at most the highest
     * bound.
     *
     * @param quantile above 0, at most 1
     * @return 0 if there are no durations
     */
    public double quantileMillis(double quantile) {
      double rank = quantile * count();
      if (rank == 0) {
        return 0;
      }
      long lowerNanos = 0;
      for (int i = 0; i < BOUNDS_NANOS.length; i++) {
        if (rank <= counts[i]) {
          return (lowerNanos + (BOUNDS_NANOS[i] - lowerNanos) * rank / counts[i]) / NANOS_PER_MS;
        }
        rank -= (double) counts[i];
        lowerNanos = BOUNDS_NANOS[i];
      }
      return lowerNanos / NANOS_PER_MS;
    }
  }
}
