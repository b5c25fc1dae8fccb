// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.partitions;

import com.google.gson.JsonArray;
import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.v1.CompactPartitionResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Compacts partitions without waiting until that is due. */
@Command(
    name = "compact",
    description = {
      "Compact the partitions of a topic now, and wait for the end.",
      "Records that are younger than compaction.min.age stay."
    },
    footer = {
      "  almadia partitions compact prices",
      "  almadia partitions compact prices -p 0,3",
      ""
    })
final class CompactCommand extends AdminCommand {
  private static final Duration TIMEOUT_DEFAULT = Duration.ofHours(1);

  @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
  private String topic;

  @Option(
      names = {"-p", "--partition"},
      split = ",",
      paramLabel = "N",
      description = "Only these partitions (default: all)")
  private List<Integer> partitions = new ArrayList<>();

  @Override
  protected int run(Admin admin) {
    Table table =
        new Table(
            "PARTITION", "COMPACTED BEFORE", "HIGH WATERMARK", "RECORDS REMOVED", "SIZE REMOVED");
    JsonArray tree = new JsonArray();
    boolean isShort = false;
    for (int partition : PartitionsCommand.chosen(admin, topic, partitions)) {
      CompactPartitionResponse done =
          admin.compactPartition(topic, partition, global.timeoutOr(TIMEOUT_DEFAULT));
      table.row(
          partition,
          done.getCompactedBefore(),
          done.getHighWatermark(),
          done.getRemovedRecords(),
          Units.bytes(done.getRemovedBytes()));
      tree.add(PartitionsCommand.item(topic, partition, done));
      isShort |= done.getCompactedBefore() < done.getHighWatermark();
    }
    PartitionsCommand.print(console, global, tree, table);
    if (isShort) {
      console.say(
          "the newest records stay, because of compaction.min.age or retention.group; see 'almadia topics describe "
              + topic
              + "'");
    }
    return ExitCode.OK;
  }
}
