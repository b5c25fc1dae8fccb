// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.text.Units;
import dev.almadia.client.ReadOptions;
import dev.almadia.v1.Filter;
import dev.almadia.v1.OnDataLoss;
import java.time.Duration;
import picocli.CommandLine.Option;

/** Options for reading records: follower reads, and the reaction to data loss. */
final class FetchOptions {
  /** Lower case, because that is what people type. */
  enum LossChoice {
    fail,
    skip
  }

  @Option(
      names = "--on-data-loss",
      paramLabel = "fail|skip",
      description =
          "If records are removed before they are read: fail, or report their number on"
              + " standard error and continue (default fail)")
  private LossChoice onDataLoss = LossChoice.fail;

  @Option(
      names = "--max-staleness",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description =
          "Also read from followers on the connected broker if they are at most this"
              + " stale: 100ms to 1d (default: read from the leaders)")
  private Duration maxStaleness = Duration.ZERO;

  boolean skipsLost() {
    return onDataLoss == LossChoice.skip;
  }

  ReadOptions toOptions(Filter filter) {
    ReadOptions options =
        ReadOptions.defaults()
            .withFilter(filter)
            .withOnDataLoss(
                switch (onDataLoss) {
                  case fail -> OnDataLoss.ON_DATA_LOSS_FAIL;
                  case skip -> OnDataLoss.ON_DATA_LOSS_SKIP;
                });
    try {
      return options.withMaxStaleness(maxStaleness);
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--max-staleness must be from 100ms to 1d");
    }
  }
}
