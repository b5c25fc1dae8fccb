// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicStats;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** Prints topics with their sums. */
final class TopicStatsView {
  enum Column {
    partitions,
    records,
    size,
    in,
    out
  }

  private TopicStatsView() {}

  /** Without a column, the topics stay in the order of their names. */
  static ListTopicsResponse sorted(ListTopicsResponse listed, @Nullable Column column) {
    if (column == null) {
      return listed;
    }
    Comparator<Topic> order = Comparator.comparingDouble(topic -> value(listed, topic, column));
    return listed.toBuilder()
        .clearTopics()
        .addAllTopics(listed.getTopicsList().stream().sorted(order.reversed()).toList())
        .build();
  }

  private static double value(ListTopicsResponse listed, Topic topic, Column column) {
    TopicStats stats = listed.getStatsOrDefault(topic.getTopic(), TopicStats.getDefaultInstance());
    return switch (column) {
      case partitions -> topic.getPartitions();
      case records -> (double) stats.getRecords();
      case size -> (double) stats.getBytes();
      case in -> stats.getTraffic().getRecordsInPerSecond();
      case out -> stats.getTraffic().getRecordsOutPerSecond();
    };
  }

  private static void addTotals(Table table, ListTopicsResponse listed) {
    ToDoubleFunction<Column> sum =
        column ->
            listed.getTopicsList().stream()
                .mapToDouble(topic -> value(listed, topic, column))
                .sum();
    table.row(
        "(" + Units.count(listed.getTopicsCount(), "topic") + ")",
        (long) sum.applyAsDouble(Column.partitions),
        Units.count((long) sum.applyAsDouble(Column.records)),
        Units.bytes((long) sum.applyAsDouble(Column.size)),
        Units.rounded(sum.applyAsDouble(Column.in)),
        Units.rounded(sum.applyAsDouble(Column.out)),
        "-");
  }

  /** Each JSON line is a topic, as in the plain list, with the member {@code stats} if reported. */
  static void print(ListTopicsResponse listed, Output output) {
    Table table =
        new Table(
            "TOPIC",
            "PARTITIONS",
            OffsetCounts.heading("RECORDS"),
            "SIZE",
            "IN/S",
            "OUT/S",
            "PROBLEM");
    List<JsonElement> lines = new ArrayList<>();
    for (Topic topic : listed.getTopicsList()) {
      JsonObject line = Json.of(topic).getAsJsonObject();
      TopicStats stats = listed.getStatsMap().get(topic.getTopic());
      if (stats == null) {
        table.row(topic.getTopic(), topic.getPartitions(), "-", "-", "-", "-", "not reported");
      } else {
        line.add("stats", Json.of(stats));
        table.row(
            topic.getTopic(),
            topic.getPartitions(),
            Units.count(stats.getRecords()),
            Units.bytes(stats.getBytes()),
            Units.rounded(stats.getTraffic().getRecordsInPerSecond()),
            Units.rounded(stats.getTraffic().getRecordsOutPerSecond()),
            problem(stats));
      }
      lines.add(line);
    }
    if (listed.getStatsCount() > 1) {
      addTotals(table, listed);
    }
    output.list(listed, lines.stream(), table);
  }

  private static String problem(TopicStats stats) {
    if (stats.getPartitionsWithoutLeader() > 0) {
      return stats.getPartitionsWithoutLeader() + " without a leader";
    }
    return stats.getPartitionsUnderReplicated() > 0
        ? stats.getPartitionsUnderReplicated() + " under-replicated"
        : "-";
  }
}
