// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.consume.RangeResolver;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.v1.Position;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.ResetQueueRequest;
import dev.almadia.v1.ResetQueueResponse;
import dev.almadia.v1.ResolvedOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code queues seek}. */
@Command(
    name = "seek",
    description = {
      "Reset a queue to a position, even while it runs.",
      "Earlier records are skipped. All later ones are delivered, including accepted ones. Leases, delivery counts and totals are forgotten."
    },
    footer = {
      "  almadia queues seek mail jobs --to @-1h --dry-run  # preview",
      "  almadia queues seek mail jobs --to end --yes       # drop the backlog",
      "  almadia queues seek mail jobs --to 1042 -p 3",
      ""
    })
final class SeekCommand extends AdminCommand {
  @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the queue group")
  private String group;

  @Parameters(index = "1", paramLabel = "TOPIC", description = "One of the queue group's topics")
  private String topic;

  @Option(
      names = "--to",
      required = true,
      paramLabel = "POSITION",
      description = "start, end, 47, -100 (offsets before the end), @-1h, @2026-09-01")
  private String to;

  @Option(
      names = {"-p", "--partition"},
      split = ",",
      paramLabel = "N",
      description = "Only these partitions")
  private List<Integer> partitions = new ArrayList<>();

  @Mixin private DryRunOption planned;

  @Option(names = "--yes", description = "Do not ask for confirmation")
  private boolean yes;

  @Override
  protected int run(Admin admin) {
    Position position = QueueSettings.position("--to", to);
    ResetQueueRequest.Builder request =
        ResetQueueRequest.newBuilder().setGroup(group).setTopic(topic).setValidateOnly(true);
    if (partitions.isEmpty()) {
      request.setPosition(position);
    } else {
      for (ResolvedOffset one : admin.resolveOffsets(topic, partitions, position)) {
        RangeResolver.check(one);
        request.putOffsets(one.getPartition(), one.getOffset());
      }
    }
    ResetQueueResponse plan = admin.queues().reset(request.build());
    Table table = table(admin.queues().get(group), plan);
    if (planned.dryRun) {
      output().one(plan, table);
      console.say("dry run: nothing was changed");
      return ExitCode.OK;
    }
    if (!yes) {
      Confirmation.ask(
          console,
          table.render() + "The queue forgets which records it has finished.",
          group,
          "a seek skips or repeats records, and needs --yes; see --dry-run");
    }
    // The end may have moved since the plan was shown.
    request.clearValidateOnly().clearPosition().putAllOffsets(plan.getOffsetsMap());
    output().one(admin.queues().reset(request.build()), table);
    return ExitCode.OK;
  }

  private Table table(QueueGroup found, ResetQueueResponse plan) {
    Map<Integer, QueuePartition> known = new HashMap<>();
    found.getQueuesList().stream()
        .filter(queue -> queue.getTopic().equals(topic))
        .flatMap(queue -> queue.getPartitionsList().stream())
        .filter(one -> !one.hasFailure())
        .forEach(one -> known.put(one.getPartition(), one));
    Table table =
        new Table(
            "PARTITION",
            "FROM",
            "TO",
            OffsetCounts.heading("OLD-BACKLOG"),
            OffsetCounts.heading("NEW-BACKLOG"));
    for (int partition : new TreeSet<>(plan.getOffsetsMap().keySet())) {
      long offset = plan.getOffsetsOrThrow(partition);
      QueuePartition one = known.get(partition);
      if (one == null) {
        table.row(partition, "-", offset, "-", "-");
      } else {
        table.row(
            partition,
            one.getOldestOffset(),
            offset,
            Units.count(one.getStats().getBacklog()),
            Units.count(Math.max(0, one.getEndOffset() - offset)));
      }
    }
    return table;
  }
}
