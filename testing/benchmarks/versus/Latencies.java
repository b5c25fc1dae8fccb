// SPDX-License-Identifier: Apache-2.0
import java.util.Locale;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** The latencies of one run. Any thread. */
final class Latencies {
  private static final long MICROS_MAX = 600_000_000;

  private final Histogram micros = new ConcurrentHistogram(MICROS_MAX, 3);

  /** On Linux, all processes have the same {@link System#nanoTime}. */
  void recordSince(long nanos) {
    micros.recordValue(Math.min(MICROS_MAX, (System.nanoTime() - nanos) / 1000));
  }

  /** Prints microseconds: p50, p99, p99.9, max. */
  void print() {
    System.out.printf(
        Locale.ROOT,
        "%d %d %d %d%n",
        micros.getValueAtPercentile(50),
        micros.getValueAtPercentile(99),
        micros.getValueAtPercentile(99.9),
        micros.getMaxValue());
  }
}
