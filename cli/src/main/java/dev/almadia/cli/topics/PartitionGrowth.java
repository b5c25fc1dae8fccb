// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import com.google.protobuf.FieldMask;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Pacer;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.codec.text.TopicWarnings;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.Topic;
import dev.almadia.v1.UpdateTopicRequest;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * {@code topics alter --partitions}: shows what a growth does to keys and groups, and carries it
 * out.
 */
final class PartitionGrowth {
  private static final int POLLS_PER_SECOND = 4;

  private final Console console;
  private final Admin admin;
  private final Topic before;
  private final UpdateTopicRequest request;

  PartitionGrowth(Console console, Admin admin, String topic, int partitions) {
    this.console = console;
    this.admin = admin;
    this.before = admin.getTopic(topic);
    this.request =
        UpdateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(topic).setPartitions(partitions))
            .setUpdateMask(FieldMask.newBuilder().addPaths("partitions"))
            .build();
  }

  /**
   * Returns the topic as it is afterwards, or would be.
   *
   * @param groupWait how long to wait for the groups first; null for not at all
   */
  Topic run(boolean isDryRun, boolean isConfirmed, @Nullable Duration groupWait) {
    String name = before.getTopic();
    Topic planned = admin.planTopicUpdate(request).getTopic();
    int from = before.getPartitions();
    int to = planned.getPartitions();
    if (from == to) {
      console.say("topic '" + name + "' has " + Units.count(to, "partition") + " already");
      return planned;
    }
    console.say(
        "topic '"
            + name
            + "' grows from "
            + from
            + " to "
            + to
            + " partitions; this cannot be undone");
    console.say(
        "about "
            + movedPercent(from, to)
            + "% of the keys move to another partition, and their stored records stay; readers may get a key's newer records first");
    for (String warning : new TopicWarnings(before, List.of("partitions")).all()) {
      console.say("warning: " + warning);
    }
    showGroups(to - from, groupWait != null);
    if (isDryRun) {
      console.say("valid; nothing was changed");
      return planned;
    }
    if (!isConfirmed) {
      Confirmation.ask(
          console,
          "Keys will move.",
          name,
          "adding partitions to '" + name + "' moves keys, and needs --yes");
    }
    if (groupWait != null) {
      awaitGroups(groupWait);
    }
    Topic grown = admin.updateTopic(request);
    console.say("added " + Units.count(to - from, "partition"));
    return grown;
  }

  /** A hash keeps its remainder in gcd(from, to) of {@code to} cases. */
  private static long movedPercent(int from, int to) {
    return Math.round(
        100 - 100.0 * BigInteger.valueOf(from).gcd(BigInteger.valueOf(to)).intValue() / to);
  }

  /** The growth needs neither the partitions' leaders nor rights on groups, so this may fail. */
  private void showGroups(int added, boolean waits) {
    try {
      List<GroupSummary> reading = admin.groups().reading(before.getTopic());
      limitWarnings(reading, added).forEach(console::say);
      List<ResolvedOffset> ends = ends();
      Map<String, Long> unread =
          unread(reading.stream().map(GroupSummary::getGroup).toList(), ends);
      unread.forEach((group, records) ->
          console.say("group '" + group + "' has not read " + OffsetCounts.records(records)));
      unfinished(queues(), ends)
          .forEach(group -> console.say("queue group '" + group + "' has unfinished records"));
    } catch (AlmadiaException e) {
      console.say("what groups have not read is unknown: " + e.getMessage());
    }
    if (!waits) {
      console.say("to keep each key's order, pause the producers and add --wait-for-groups");
    }
  }

  static List<String> limitWarnings(List<GroupSummary> groups, int added) {
    return groups.stream()
        .filter(group -> group.getPartitions() + added > FrozenLimits.PARTITIONS_OF_GROUP_MAX)
        .map(group ->
            "warning: group '%s' cannot consume the new partitions; it has %s, and its limit is %s"
                .formatted(
                    group.getGroup(), group.getPartitions(), FrozenLimits.PARTITIONS_OF_GROUP_MAX))
        .toList();
  }

  private void awaitGroups(Duration atMost) {
    long startNanos = System.nanoTime();
    List<ResolvedOffset> ends = ends();
    if (ends.stream().anyMatch(ResolvedOffset::hasFailure)) {
      throw new CliException(
          ExitCode.UNAVAILABLE,
          "a partition has no leader, so its end is unknown; nothing was changed");
    }
    console.say("waiting until the groups have committed the present records");
    Pacer pace = new Pacer(POLLS_PER_SECOND);
    Set<String> readers = unread(groups(), ends).keySet();
    List<String> queues = unfinished(queues(), ends);
    while (!readers.isEmpty() || !queues.isEmpty()) {
      if (Duration.ofNanos(System.nanoTime() - startNanos).compareTo(atMost) >= 0) {
        List<String> behind = new ArrayList<>(readers);
        queues.forEach(group -> behind.add(group + " (queue group)"));
        throw new CliException(
            ExitCode.UNAVAILABLE,
            "groups are still behind: " + String.join(", ", behind) + "; nothing was changed");
      }
      pace.await();
      readers = unread(readers, ends).keySet();
      queues = queues.isEmpty() ? queues : unfinished(queues(), ends);
    }
    List<ResolvedOffset> later = ends();
    if (!unread(groups(), later).isEmpty() || !unfinished(queues(), later).isEmpty()) {
      console.say("producers are still writing; the order of their newest records may not be kept");
    }
  }

  private List<String> groups() {
    return admin.groups().reading(before.getTopic()).stream().map(GroupSummary::getGroup).toList();
  }

  private List<String> queues() {
    return admin.queues().list(before.getTopic(), false).stream()
        .map(QueueGroup::getGroup)
        .toList();
  }

  /** The queue groups that have unfinished records below these ends, or may have. */
  private List<String> unfinished(List<String> groups, List<ResolvedOffset> ends) {
    Map<Integer, Long> endOffsets = new HashMap<>();
    ends.forEach(end -> endOffsets.put(end.getPartition(), end.getLogEndOffset()));
    Predicate<QueuePartition> isBehind =
        one -> isBehind(one, endOffsets.getOrDefault(one.getPartition(), 0L));
    return groups.stream()
        .filter(group ->
            admin.queues().get(group).getQueuesList().stream()
                .filter(queue -> queue.getTopic().equals(before.getTopic()))
                .flatMap(queue -> queue.getPartitionsList().stream())
                .anyMatch(isBehind))
        .toList();
  }

  /** The backlog leaves out the records behind an open Kafka transaction. */
  static boolean isBehind(QueuePartition queue, long endOffset) {
    return queue.hasFailure()
        || queue.getEndOffset() < endOffset
        || (queue.getStats().getBacklog() > 0 && queue.getOldestOffset() < endOffset);
  }

  /** Callers take the end of the log, because the latest offset stops at an open transaction. */
  private List<ResolvedOffset> ends() {
    return admin.resolveOffsets(
        before.getTopic(),
        List.of(),
        Position.newBuilder().setLatest(Latest.getDefaultInstance()).build());
  }

  /** The groups that have uncommitted records below these ends, with their number. */
  private Map<String, Long> unread(Collection<String> groups, List<ResolvedOffset> ends) {
    Map<String, Long> unread = new TreeMap<>();
    for (String group : groups) {
      Map<Integer, Long> committed = new HashMap<>();
      admin.groups().committed(group, List.of()).stream()
          .filter(one -> one.getSource().getTopic().equals(before.getTopic()))
          .forEach(one -> committed.put(one.getSource().getPartition(), one.getOffset()));
      for (ResolvedOffset end : ends) {
        long next =
            Math.max(end.getLogStartOffset(), committed.getOrDefault(end.getPartition(), 0L));
        if (next < end.getLogEndOffset()) {
          unread.merge(group, end.getLogEndOffset() - next, Long::sum);
        }
      }
    }
    return unread;
  }
}
