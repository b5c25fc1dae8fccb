// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.v1.PartitionImpact;
import dev.almadia.v1.RetentionImpact;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.UpdateTopicResponse;
import java.util.Set;

/** Previews the records that new retention limits would remove. */
public final class RetentionChange {
  private final Console console;
  private final GlobalOptions global;

  public RetentionChange(Console console, GlobalOptions global) {
    this.console = console;
    this.global = global;
  }

  /** Prints what would go, and changes nothing. */
  void preview(Admin admin, UpdateTopicRequest request) {
    UpdateTopicResponse planned = admin.planTopicUpdate(request);
    new Output(console, global).one(planned, table(planned.getRetentionImpact()));
    console.say(describe(planned.getRetentionImpact()) + "; nothing was changed");
  }

  /** Asks if something would go, and asks again if more would go by the time of the answer. */
  void confirm(Admin admin, UpdateTopicRequest request) {
    confirm(admin, request, RetentionImpact.getDefaultInstance());
  }

  /** Asks if more would go than the user has agreed to. */
  public void confirm(Admin admin, UpdateTopicRequest request, RetentionImpact agreed) {
    RetentionImpact confirmed = agreed;
    RetentionImpact impact = admin.planTopicUpdate(request).getRetentionImpact();
    while (exceeds(impact, confirmed)) {
      ask(request.getTopic().getTopic(), impact);
      confirmed = impact;
      impact = admin.planTopicUpdate(request).getRetentionImpact();
    }
  }

  /** A busy topic's plan grows all the time, so without a margin no answer would be the last. */
  private static boolean exceeds(RetentionImpact impact, RetentionImpact confirmed) {
    return impact.getRecords() > confirmed.getRecords() + confirmed.getRecords() / 10
        || !Set.copyOf(confirmed.getUnknownPartitionsList())
            .containsAll(impact.getUnknownPartitionsList());
  }

  private void ask(String topic, RetentionImpact impact) {
    if (console.inIsTerminal()) {
      console.err().print(table(impact).render());
    }
    Confirmation.ask(
        console,
        "On topic '" + topic + "' this " + describe(impact) + ".",
        topic,
        "on topic '" + topic + "' this " + describe(impact) + ", and needs --yes");
  }

  private static String describe(RetentionImpact impact) {
    String removed =
        impact.getRecords() == 0
            ? "removes nothing"
            : "removes "
                + OffsetCounts.records(impact.getRecords())
                + " ("
                + Units.bytes(impact.getBytes())
                + ") of "
                + impact.getPartitionsCount()
                + (impact.getPartitionsCount() == 1 ? " partition" : " partitions")
                + (impact.hasFreedBytes()
                    ? "; that frees " + FreedSpace.text(impact.getFreedBytes())
                    : "");
    return impact.getUnknownPartitionsCount() == 0
        ? removed
        : removed
            + " and an unknown amount from partitions without a leader: "
            + String.join(
                ", ", impact.getUnknownPartitionsList().stream().map(String::valueOf).toList());
  }

  private static Table table(RetentionImpact impact) {
    Table table =
        new Table("PARTITION", "NEW LOG START", OffsetCounts.heading("RECORDS TO GO"), "SIZE");
    for (PartitionImpact partition : impact.getPartitionsList()) {
      table.row(
          partition.getPartition(),
          partition.getLogStartOffset(),
          partition.getRecords(),
          Units.bytes(partition.getBytes()));
    }
    return table;
  }
}
