// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.text.Units;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for a load's duration, warm-up and reporting interval. Filled in by picocli. */
final class LoadTimeOptions {
  private static final Duration USUAL = Duration.ofSeconds(10);

  /** For loads that end by themselves. */
  private static final Duration LONGEST = Duration.ofHours(24);

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Length of the run (default 10s)")
  @Nullable Duration duration;

  @Option(
      names = "--warmup",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Warm-up before the measurement (default 0s)")
  Duration warmup = Duration.ZERO;

  @Option(
      names = "--interval",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Also report statistics at this interval")
  @Nullable Duration interval;

  /**
   * When the load is to end.
   *
   * @param startNanos when it began
   * @param endsItself without a duration it goes on until its work is done
   */
  long endNanos(long startNanos, boolean endsItself) {
    Duration usual = endsItself ? LONGEST : USUAL;
    return startNanos + warmup.plus(duration == null ? usual : duration).toNanos();
  }

  void check() {
    if (interval != null && interval.isZero()) {
      throw CliException.usage("--interval must be above 0");
    }
  }
}
