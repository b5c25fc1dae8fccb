// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicStats;
import java.util.ArrayList;
import java.util.List;

/** Prints topics with their sums. */
final class TopicStatsView {
  private TopicStatsView() {}

  /** Each JSON line has the form of the whole list, with one topic. */
  static void print(ListTopicsResponse listed, Output output) {
    Table table = new Table("TOPIC", "PARTITIONS", "RECORDS", "SIZE", "IN/S", "OUT/S", "PROBLEM");
    List<ListTopicsResponse> lines = new ArrayList<>();
    for (Topic topic : listed.getTopicsList()) {
      ListTopicsResponse.Builder line = ListTopicsResponse.newBuilder().addTopics(topic);
      TopicStats stats = listed.getStatsMap().get(topic.getTopic());
      if (stats == null) {
        table.row(
            topic.getTopic(),
            topic.getPartitions(),
            "-",
            "-",
            "-",
            "-",
            "the broker is too old to report");
      } else {
        line.putStats(topic.getTopic(), stats);
        table.row(
            topic.getTopic(),
            topic.getPartitions(),
            Units.count(stats.getRecords()),
            Units.bytes(stats.getBytes()),
            Units.rounded(stats.getTraffic().getRecordsInPerSecond()),
            Units.rounded(stats.getTraffic().getRecordsOutPerSecond()),
            problem(stats));
      }
      lines.add(line.build());
    }
    output.list(listed, lines, table);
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
