// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.codec.text.ShellWords;
import picocli.CommandLine.Option;

/** The options of a list that can be long. Filled in by picocli. */
final class Paging {
  private static final int PAGE_MAX = 1_000;

  @Option(names = "--limit", paramLabel = "N", description = "Show at most N (default 100)")
  private int limit = 100;

  @Option(
      names = "--page-token",
      paramLabel = "TOKEN",
      description = "Continue the list of an earlier run")
  String token = "";

  /** The size of the next page, after so many rows; 0 if they are enough. */
  int nextSize(int rows) {
    if (limit < 1) {
      throw CliException.usage("--limit must be at least 1");
    }
    return Math.max(0, Math.min(PAGE_MAX, limit - rows));
  }

  static void sayIfMore(Console console, String nextToken) {
    if (!nextToken.isEmpty()) {
      console.say(
          "more may follow; raise --limit, or add --page-token " + ShellWords.quote(nextToken));
    }
  }
}
