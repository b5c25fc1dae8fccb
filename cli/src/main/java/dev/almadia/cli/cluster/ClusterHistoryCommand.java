// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.cluster;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.GetHistoryRequest;
import dev.almadia.v1.GetHistoryResponse;
import dev.almadia.v1.HistoryPoint;
import dev.almadia.v1.HistorySeries;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints the brokers' history, one line per minute. */
@Command(
    name = "history",
    description = {
      "Show the last three hours of traffic, write latency, free space or lag, by minute.",
      "Each broker keeps its share in memory, and loses it when it restarts."
    },
    footer = {"  almadia cluster history", "  almadia cluster history --group billing", ""})
final class ClusterHistoryCommand extends ClientCommand {
  @Option(names = "--topic", paramLabel = "TOPIC", description = "A topic's traffic")
  private @Nullable String topic;

  @Option(names = "--group", paramLabel = "GROUP", description = "A consumer group's lag")
  private @Nullable String group;

  @Option(
      names = "--broker",
      paramLabel = "BROKER",
      description = "A broker's traffic, write latency and free space")
  private @Nullable Integer brokerId;

  @Override
  public Integer call() {
    GetHistoryRequest request = request();
    try (AlmadiaClient client = global.connect()) {
      GetHistoryResponse history = client.admin().monitoring().history(request);
      if (history.getSeriesList().stream().allMatch(series -> series.getPointsCount() == 0)) {
        if (group != null) {
          checkExists(client, group);
        }
        console.hint("nothing has been measured yet");
      }
      output().list(history, history.getSeriesList(), table(history));
      for (int missing : history.getMissingBrokerIdsList()) {
        console.say("the share of broker " + missing + " is missing");
      }
      return ExitCode.OK;
    }
  }

  private GetHistoryRequest request() {
    if (Stream.of(topic, group, brokerId).filter(Objects::nonNull).count() > 1) {
      throw CliException.usage("--topic, --group and --broker exclude each other");
    }
    GetHistoryRequest.Builder request = GetHistoryRequest.newBuilder();
    if (topic != null) {
      request.setTopic(topic);
    } else if (group != null) {
      request.setGroup(group);
    } else if (brokerId != null) {
      request.setBrokerId(brokerId);
    }
    return request.build();
  }

  private static Table table(GetHistoryResponse history) {
    String[] headings = new String[history.getSeriesCount() + 1];
    headings[0] = "TIME";
    Map<Long, Object[]> rows = new TreeMap<>();
    for (int column = 1; column < headings.length; column++) {
      HistorySeries series = history.getSeries(column - 1);
      String heading =
          series.getName().replace("_per_second", "/s").replace('_', '-').toUpperCase(Locale.ROOT);
      headings[column] =
          series.getName().equals("lag_records") ? OffsetCounts.heading(heading) : heading;
      for (HistoryPoint point : series.getPointsList()) {
        Object[] row =
            rows.computeIfAbsent(
                point.getTimeMs(), _ -> Collections.nCopies(headings.length, "-").toArray());
        row[0] = Units.instant(point.getTimeMs());
        row[column] =
            series.getName().contains("bytes")
                ? Units.bytes(point.getValue())
                : Units.rounded(point.getValue());
      }
    }
    Table table = new Table(headings);
    rows.values().forEach(table::row);
    return table;
  }

  /** Fails for a mistyped name. Brokers of the previous release are not asked. */
  private static void checkExists(AlmadiaClient client, String group) {
    try {
      var _ = client.admin().groups().get(group, false);
    } catch (AlmadiaException e) {
      if (!Errors.isBrokerTooOld(e)) {
        throw e;
      }
    }
  }
}
