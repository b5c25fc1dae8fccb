// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonObject;
import dev.almadia.cli.text.Table;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;

/** A latency histogram with percentiles. Any thread. */
final class Latencies {
  private static final long MICROS_MAX = TimeUnit.MINUTES.toMicros(10);
  private static final double[] SHOWN = {50, 90, 99, 99.9, 100};

  private final Histogram micros = new AtomicHistogram(MICROS_MAX, 3);

  /** Takes something that is done now, and since when it was to be done. */
  void addSince(long sinceNanos) {
    add(System.nanoTime() - sinceNanos);
  }

  void add(long nanos) {
    micros.recordValue(Math.max(0, Math.min(MICROS_MAX, TimeUnit.NANOSECONDS.toMicros(nanos))));
  }

  long count() {
    return micros.getTotalCount();
  }

  /** Milliseconds that so many percent kept to; 100 for the longest. */
  double ms(double percent) {
    return micros.getValueAtPercentile(percent) / 1e3;
  }

  /** The usual percentiles in milliseconds. */
  JsonObject json() {
    JsonObject tree = new JsonObject();
    for (double percent : SHOWN) {
      tree.addProperty(name(percent), ms(percent));
    }
    return tree;
  }

  /**
   * The usual percentiles as rows of a name and a value.
   *
   * @param what they are of
   */
  void addTo(Table table, String what) {
    for (double percent : SHOWN) {
      var _ =
          table.row(
              what + " " + name(percent) + " ms", String.format(Locale.ROOT, "%.2f", ms(percent)));
    }
  }

  private static String name(double percent) {
    return percent == 100 ? "max" : "p" + (percent % 1 == 0 ? "" + (int) percent : "" + percent);
  }
}
