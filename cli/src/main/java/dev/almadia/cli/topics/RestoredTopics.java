// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.RestoredTopic;
import java.util.List;

/** Shows what a restore brings back. */
public final class RestoredTopics {
  private RestoredTopics() {}

  public static Table table(List<RestoredTopic> topics) {
    Table table = new Table("TOPIC", "PARTITIONS", "RECORDS", "SIZE", "NEWEST RECORD");
    topics.forEach(
        topic ->
            table.row(
                topic.getTopic(),
                topic.getPartitions(),
                topic.getRecords(),
                Units.bytes(topic.getBytes()),
                topic.getNewestAppendMs() == 0
                    ? "none was uploaded"
                    : Units.instant(topic.getNewestAppendMs())));
    return table;
  }

  /** Names the partitions that may lack keys. With any, the restore is partly done. */
  public static int exitCode(List<RestoredTopic> topics, Console console) {
    List<RestoredTopic> incomplete =
        topics.stream().filter(topic -> topic.getIncompletePartitionsCount() > 0).toList();
    incomplete.forEach(
        topic ->
            console.say(
                "almadia: partitions "
                    + topic.getIncompletePartitionsList()
                    + " of topic '"
                    + topic.getTopic()
                    + "' may lack keys, because compaction had used records that were not uploaded"));
    return incomplete.isEmpty() ? ExitCode.OK : ExitCode.PARTLY_DONE;
  }
}
