// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.text.Units;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that put a load into transactions. Filled in by picocli. */
final class LoadTransactionOptions {
  @Option(
      names = "--transaction-records",
      paramLabel = "N",
      description =
          "Use transactions, and commit after N records (rounded up to whole batches without"
              + " --single)")
  private @Nullable Long records;

  @Option(
      names = "--transaction-interval",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Use transactions, and commit at this interval")
  private @Nullable Duration interval;

  boolean isOn() {
    return records != null || interval != null;
  }

  /** Whether a transaction of this size and age must commit. */
  boolean isDue(long recordCount, long ageNanos) {
    return (records != null && recordCount >= records)
        || (interval != null && ageNanos >= interval.toNanos());
  }

  void check() {
    if ((records != null && records < 1) || (interval != null && interval.isZero())) {
      throw CliException.usage("--transaction-records and --transaction-interval must be above 0");
    }
  }
}
