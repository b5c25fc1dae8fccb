// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.operations;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.text.Units;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options of commands that begin an operation. Filled in by picocli. */
public final class WaitOptions {
  private static final Duration FOR_EVER = Duration.ofDays(365);

  @Option(
      names = "--wait",
      description =
          "Wait for the end and show progress (default on a terminal); Ctrl-C leaves the operation"
              + " running")
  boolean wait;

  @Option(names = "--no-wait", description = "Start the operation and return")
  boolean noWait;

  @Option(
      names = "--wait-at-most",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Wait at most this long; exit code 7 if the operation is still running")
  @Nullable Duration waitAtMost;

  @Option(
      names = "--throttle",
      paramLabel = "SIZE",
      converter = Units.SizeConverter.class,
      description = "Bytes per second that each broker may copy for this operation, such as 20MiB")
  public long throttleBytesPerSecond;

  public boolean isWanted(Console console) {
    boolean isAsked = wait || waitAtMost != null;
    if (isAsked && noWait) {
      throw CliException.usage("--no-wait excludes --wait and --wait-at-most");
    }
    return isAsked || (!noWait && console.errIsTerminal());
  }

  public Duration atMost() {
    return waitAtMost == null ? FOR_EVER : waitAtMost;
  }
}
