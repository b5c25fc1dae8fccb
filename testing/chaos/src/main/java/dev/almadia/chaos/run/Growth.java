// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.workload.Meter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Detects resource growth over hours. It compares the medians of the first and last third, so
 * single peaks do not count. It considers only long-lived processes and skips their first minutes,
 * when caches fill.
 */
final class Growth {
  private static final double WARM_SECONDS = 1_200;
  private static final double LIFE_SECONDS_MIN = 3_600;
  private static final double FACTOR_MAX = 1.25;
  private static final double LATENCY_FACTOR_MAX = 2;
  private static final double LATENCY_MILLIS_MIN = 5;
  private static final long MEBIBYTE = 1 << 20;

  /**
   * Something that may grow.
   *
   * @param least growth that counts, whatever the factor
   */
  private record Measure(String name, long least, ToLongFunction<ProcessSample> value) {}

  private static final List<Measure> MEASURES =
      List.of(
          new Measure("bytes of memory", 100 * MEBIBYTE, ProcessSample::memoryBytes),
          new Measure("open files", 50, ProcessSample::files),
          new Measure("threads", 20, ProcessSample::threads),
          new Measure("bytes on disk", 500 * MEBIBYTE, ProcessSample::diskBytes));

  private Growth() {}

  /** Lists the resources that grew, one on each line. */
  static List<String> of(List<ProcessSample> samples, List<ChaosReport.Episode> episodes) {
    List<String> lines = new ArrayList<>();
    Map<Long, List<ProcessSample>> processes = new TreeMap<>();
    for (ProcessSample sample : samples) {
      processes.computeIfAbsent(sample.process(), id -> new ArrayList<>()).add(sample);
    }
    processes.values().forEach(process -> ofProcess(process, lines));
    ofLatency(episodes, lines);
    return lines;
  }

  private static void ofProcess(List<ProcessSample> process, List<String> lines) {
    double begun = process.get(0).at();
    double lived = process.get(process.size() - 1).at() - begun;
    List<ProcessSample> warm =
        process.stream().filter(sample -> sample.at() >= begun + WARM_SECONDS).toList();
    if (lived < LIFE_SECONDS_MIN || warm.size() < 3) {
      return;
    }
    for (Measure measure : MEASURES) {
      long[] values = warm.stream().mapToLong(measure.value()).toArray();
      long before = median(Arrays.copyOfRange(values, 0, values.length / 3));
      long after = median(Arrays.copyOfRange(values, values.length * 2 / 3, values.length));
      if (after > before * FACTOR_MAX && after - before >= measure.least()) {
        lines.add(
            String.format(
                Locale.ROOT,
                "broker %d, process %d: from %,d to %,d %s in %.0f minutes",
                process.get(0).broker(),
                process.get(0).process(),
                before,
                after,
                measure.name(),
                lived / 60));
      }
    }
  }

  private static long median(long[] values) {
    Arrays.sort(values);
    return values.length == 0 ? 0 : values[values.length / 2];
  }

  /** Only of calm episodes: faults differ. */
  private static void ofLatency(List<ChaosReport.Episode> episodes, List<String> lines) {
    double[] medians =
        episodes.stream()
            .filter(episode -> episode.cases().isEmpty())
            .mapToDouble(Growth::medianMillis)
            .toArray();
    if (medians.length < 9) {
      return;
    }
    double before = middle(Arrays.copyOfRange(medians, 0, medians.length / 3));
    double after = middle(Arrays.copyOfRange(medians, medians.length * 2 / 3, medians.length));
    if (after > before * LATENCY_FACTOR_MAX && after - before >= LATENCY_MILLIS_MIN) {
      lines.add(
          String.format(
              Locale.ROOT, "median latency without faults: from %.1f to %.1f ms", before, after));
    }
  }

  private static double medianMillis(ChaosReport.Episode episode) {
    return middle(episode.load().stream().mapToDouble(Meter.Second::medianMillis).toArray());
  }

  private static double middle(double[] values) {
    Arrays.sort(values);
    return values.length == 0 ? 0 : values[values.length / 2];
  }
}
