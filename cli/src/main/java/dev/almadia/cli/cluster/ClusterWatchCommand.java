// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.cluster;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ExitHook;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.text.Yaml;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClusterWatch;
import dev.almadia.v1.ClusterEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints cluster events as they happen. */
@Command(
    name = "watch",
    description = {
      "Print cluster events, one per line, until Ctrl-C: elections, brokers joining"
          + " and leaving, moves, drains.",
      "Events come in the order in which one broker sees them. If that broker fails,"
          + " the command switches to the next and reports a gap."
    },
    footer = {
      "  almadia cluster watch --present",
      "  almadia cluster watch --recent 50",
      "  almadia cluster watch --type LEADER_CHANGED,OPERATION_ENDED -o jsonl",
      ""
    })
final class ClusterWatchCommand extends ClientCommand {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final int RECENT_MAX = 1_000;

  @Option(
      names = "--present",
      description = "Begin with a line for each broker and running operation")
  private boolean present;

  @Option(
      names = "--recent",
      paramLabel = "N",
      description = "Begin with the last N events that the broker remembers, at most 1000")
  private int recent;

  @Option(
      names = "--type",
      split = ",",
      paramLabel = "TYPE",
      description = "Only these event types, such as LEADER_CHANGED")
  private List<String> types = new ArrayList<>();

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "Stop after this many lines")
  private long count = Long.MAX_VALUE;

  @Override
  public Integer call() {
    if (count < 1) {
      throw CliException.usage("-n must be at least 1");
    }
    if (recent < 0 || recent > RECENT_MAX) {
      throw CliException.usage("--recent must be from 0 to " + RECENT_MAX);
    }
    List<String> wanted = types.stream().map(type -> type.toUpperCase(Locale.ROOT)).toList();
    long written = 0;
    ExitHook lineEnd = console.endsByInterrupt();
    try (lineEnd;
        AlmadiaClient client = global.connect();
        ClusterWatch watch = client.admin().watchCluster(present, recent)) {
      while (written < count && !Thread.currentThread().isInterrupted()) {
        ClusterEvent event = watch.poll(POLL);
        if (event == null) {
          if (!console.hasReader()) {
            return ExitCode.OK;
          }
          continue;
        }
        if (event.getSkipped() > 0) {
          console.say(
              Units.count(event.getSkipped(), "event")
                  + (event.getSkipped() == 1 ? " was" : " were")
                  + " left out here: the reader was too slow");
        }
        boolean isGap = event.getType().equals(ClusterWatch.RESUMED);
        if (wanted.isEmpty() || isGap || wanted.contains(event.getType())) {
          written++;
          console.out().print(console.escaped(text(event)));
          if (!console.flush()) {
            return ExitCode.OK;
          }
        }
      }
    }
    return ExitCode.OK;
  }

  private String text(ClusterEvent event) {
    return switch (global.format()) {
      case csv -> throw new IllegalStateException("the parser refuses -o csv");
      case table -> line(event);
      case json -> Json.pretty(Json.of(event)) + "\n";
      case jsonl -> Json.compact(Json.of(event)) + "\n";
      case yaml -> "---\n" + Yaml.of(Json.of(event));
    };
  }

  /** At a terminal without what the text says again, so that it fits. */
  private String line(ClusterEvent event) {
    String time = Units.instant(event.getTimeMs());
    String text = Errors.oneLine(event.getText());
    return console.outIsTerminal()
        ? String.format(
            Locale.ROOT,
            "%s  %-18s  %s%n",
            time.replaceFirst("^[0-9-]+T([0-9:]+)[.0-9]*", "$1"),
            event.getType(),
            text.isEmpty() ? event.getResource() : text)
        : String.format(
            Locale.ROOT, "%s  %-18s  %s  %s%n", time, event.getType(), event.getResource(), text);
  }
}
