// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "describe",
    description = {
      "Show a mirror's topics, which groups can move, and what the copy lacks.",
      "BEHIND is the lag in offsets, and BY the lag in time."
    },
    footer = {
      "  almadia mirrors describe old",
      "  almadia mirrors describe old orders --until-caught-up --wait-at-most 1h",
      ""
    })
final class DescribeCommand extends MirrorCommand {
  @Parameters(index = "1..*", paramLabel = "TOPIC", description = "Names of topics (default: all)")
  private List<String> topics = new ArrayList<>();

  @Option(names = "--partitions", description = "Show the offsets of each partition")
  private boolean partitions;

  @Option(
      names = "--until-caught-up",
      description =
          "First wait until the copy is complete, with all records that the source has now")
  private boolean waits;

  @Option(
      names = "--wait-at-most",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description =
          "With --until-caught-up: give up after this time, with exit code 6 (default: only if waiting cannot help)")
  private @Nullable Duration limit;

  @Override
  public Integer call() throws InterruptedException {
    if (limit != null && !waits) {
      throw CliException.usage("--wait-at-most needs --until-caught-up");
    }
    try (AlmadiaClient client = waits ? connectForSource() : connect()) {
      CopyWait.Result result =
          waits
              ? CopyWait.until(
                  client.mirrors(),
                  requestOf(topics, partitions),
                  (last, waited) -> limit == null ? last.isBlocked() : waited.compareTo(limit) >= 0)
              : new CopyWait.Result(describe(client, topics, partitions), List.of());
      output().tree(Json.of(result.described()), () -> MirrorView.status(result.described()));
      if (!result.gaps().isEmpty()) {
        throw new CliException(ExitCode.UNAVAILABLE, MirrorView.incomplete(result.gaps()));
      }
      return ExitCode.OK;
    }
  }
}
