// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "describe",
    description = {
      "Show the state and the lag of a mirror's topics.",
      "BEHIND is the lag in offsets, and BY the lag in time."
    },
    footer = {
      "  almadia mirrors describe old",
      "  almadia mirrors describe old orders --until-caught-up --wait-at-most 1h",
      ""
    })
final class DescribeCommand extends MirrorCommand {
  private static final long POLL_MS = 300;

  @Parameters(index = "1..*", paramLabel = "TOPIC", description = "Names of topics (default: all)")
  private List<String> topics = new ArrayList<>();

  @Option(names = "--partitions", description = "Show the offsets of each partition")
  private boolean partitions;

  @Option(
      names = "--until-caught-up",
      description = "First wait until the topics have all that the source has now")
  private boolean waits;

  @Option(
      names = "--wait-at-most",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "End that wait with exit code 6 (default: only if a topic stops or is skipped)")
  private @Nullable Duration limit;

  @Override
  public Integer call() throws InterruptedException {
    if (limit != null && !waits) {
      throw CliException.usage("--wait-at-most needs --until-caught-up");
    }
    long startNanos = System.nanoTime();
    try (AlmadiaClient client = connect()) {
      while (true) {
        Duration waited = Duration.ofNanos(System.nanoTime() - startNanos);
        DescribeMirrorResponse described = describe(client, topics, partitions);
        List<MirrorTopic> behind =
            described.getTopicsList().stream()
                .filter(topic -> waits && !isCaughtUp(topic, waited))
                .toList();
        Optional<MirrorTopic> stuck =
            behind.stream()
                .filter(
                    topic ->
                        MirrorView.isSkipped(topic)
                            || topic.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_STOPPED)
                .findFirst();
        if (behind.isEmpty()
            || (limit == null ? stuck.isPresent() : waited.compareTo(limit) >= 0)) {
          output().tree(Json.of(described), () -> MirrorView.status(described));
          if (behind.isEmpty()) {
            return ExitCode.OK;
          }
          MirrorTopic first = stuck.orElse(behind.get(0));
          throw new CliException(
              ExitCode.UNAVAILABLE,
              "topic '"
                  + first.getTopic()
                  + "' has not caught up; it is "
                  + MirrorView.state(first));
        }
        Thread.sleep(POLL_MS);
      }
    }
  }

  private static boolean isCaughtUp(MirrorTopic topic, Duration waited) {
    return MirrorView.isPromoted(topic)
        || (topic.hasLagMs() && topic.getLagMs() < waited.toMillis());
  }
}
