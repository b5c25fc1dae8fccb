// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.groups;

import com.google.protobuf.util.Timestamps;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.GroupMember;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.GroupState;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.LagSummary;
import dev.almadia.v1.MemberState;
import dev.almadia.v1.OffsetChange;
import dev.almadia.v1.WaitReason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Formats consumer groups as tables. It summarizes, because a group may have hundreds of
 * partitions.
 */
final class GroupTables {
  private static final String LAG = OffsetCounts.heading("LAG");
  private static final String LOST = OffsetCounts.heading("LOST");
  private static final String SKIPPED = OffsetCounts.heading("SKIPPED");
  private static final String REPLAYED = OffsetCounts.heading("REPLAYED");

  private GroupTables() {}

  static String state(GroupState state) {
    return word(state.name(), "GROUP_STATE_");
  }

  private static String state(GroupSummary group) {
    return group.getIsOfQueue()
        ? "owned by a queue"
        : state(group.getState()) + (group.getKafkaProtocolType().isEmpty() ? "" : " (Kafka)");
  }

  private static String word(String name, String prefix) {
    return name.substring(prefix.length()).toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  private static String orDash(String text) {
    return text.isEmpty() ? "-" : text;
  }

  /** Says how many members commit in transactions; empty if none does. */
  static Optional<String> delivery(Group group) {
    long members =
        group.getMembersList().stream()
            .filter(member -> member.getDelivery() == DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE)
            .count();
    return members == 0
        ? Optional.empty()
        : Optional.of(
            "exactly once ("
                + members
                + " of "
                + Units.count(group.getMembersCount(), "member")
                + ")");
  }

  static Table members(Group group) {
    Table table =
        new Table("MEMBER", "NAME", "STATE", "BROKER", "ZONE", "PARTITIONS", "READS", "SINCE");
    for (GroupMember member : group.getMembersList()) {
      table.row(
          member.getMemberId(),
          orDash(member.getMemberName()),
          word(member.getState().name(), "MEMBER_STATE_"),
          member.getBrokerId() == 0 ? "-" : member.getBrokerId(),
          orDash(member.getZone()),
          member.getPartitions(),
          member.getTopicGlob().isEmpty()
              ? String.join(",", member.getTopicsList())
              : member.getTopicGlob(),
          Timestamps.toString(member.getJoinTime()));
    }
    return table.withOptional("SINCE", "BROKER", "NAME");
  }

  /** Sums the lag of one topic, or of all. */
  static final class Sum {
    long partitions;
    long unowned;
    long records;
    long bytes;
    long oldestMs;
    long lostRecords;
    long failed;

    private void add(GroupPartition partition) {
      GroupLag lag = partition.getLag();
      partitions++;
      unowned += partition.getMemberId().isEmpty() ? 1 : 0;
      if (lag.hasFailure()) {
        failed++;
        return;
      }
      records += lag.getRecords();
      bytes += lag.getBytes();
      oldestMs = Math.max(oldestMs, lag.getTimeMs());
      lostRecords += lag.getLostRecords();
    }
  }

  static Sum sum(Group group) {
    Sum sum = new Sum();
    group.getPartitionsList().forEach(sum::add);
    return sum;
  }

  static Table lagByTopic(Group group) {
    Map<String, Sum> topics = new TreeMap<>();
    for (GroupPartition partition : group.getPartitionsList()) {
      topics.computeIfAbsent(partition.getSource().getTopic(), name -> new Sum()).add(partition);
    }
    Table table =
        new Table("TOPIC", "PARTITIONS", "UNOWNED", LAG, "SIZE", "OLDEST", LOST, "NOT REACHED");
    topics.forEach((topic, sum) ->
        table.row(
            topic,
            sum.partitions,
            sum.unowned,
            Units.count(sum.records),
            Units.bytes(sum.bytes),
            age(sum.records, sum.oldestMs),
            Units.count(sum.lostRecords),
            sum.failed));
    return table;
  }

  private static String age(long records, long ageMs) {
    return records == 0 ? "-" : Units.seconds(ageMs / 1_000);
  }

  /**
   * Returns the partitions that need attention: first those that are unreachable or lost records,
   * then by lag.
   */
  static List<GroupPartition> worst(Group group, int most) {
    Comparator<GroupPartition> order =
        Comparator.comparing((GroupPartition one) -> !one.getLag().hasFailure())
            .thenComparingLong(one -> -one.getLag().getLostRecords())
            .thenComparingLong(one -> -one.getLag().getRecords());
    return group.getPartitionsList().stream()
        .filter(one ->
            one.getLag().hasFailure()
                || one.getLag().getLostRecords() > 0
                || one.getLag().getRecords() > 0)
        .sorted(order)
        .limit(most)
        .toList();
  }

  static Table lagByPartition(List<GroupPartition> partitions) {
    Table table =
        new Table("PARTITION", "COMMITTED", "END", LAG, "SIZE", "OLDEST", LOST, "MEMBER", "WAITS");
    for (GroupPartition one : partitions) {
      GroupLag lag = one.getLag();
      boolean isKnown = !lag.hasFailure();
      boolean hasLag = isKnown && !lag.getPositionUnknown();
      table.row(
          one.getSource().getTopic() + "/" + one.getSource().getPartition(),
          one.hasCommittedOffset() ? one.getCommittedOffset() : "no commit",
          isKnown ? lag.getHighWatermark() : "-",
          hasLag ? Units.count(lag.getRecords()) : "-",
          hasLag ? Units.bytes(lag.getBytes()) : "-",
          isKnown ? age(lag.getRecords(), lag.getTimeMs()) : "-",
          hasLag ? Units.count(lag.getLostRecords()) : "-",
          orDash(one.getMemberId()),
          isKnown ? waits(one) : lag.getFailure().getReason());
    }
    return table.withOptional("SIZE", LOST, "OLDEST", "COMMITTED", "END");
  }

  private static String waits(GroupPartition partition) {
    if (partition.getMemberId().isEmpty()) {
      return "no member";
    }
    return partition.getReason() == WaitReason.WAIT_REASON_UNSPECIFIED
        ? "-"
        : word(partition.getReason().name(), "WAIT_REASON_");
  }

  /** Members that are not at work, in one sentence each. */
  static List<String> remarks(Group group) {
    List<String> remarks =
        group.getMembersList().stream()
            .filter(member -> member.getState() != MemberState.MEMBER_STATE_CONNECTED)
            .map(member ->
                member.getState() == MemberState.MEMBER_STATE_STALLED
                    ? "member "
                        + member.getMemberId()
                        + " holds records and has not committed for a minute or more"
                    : "member "
                        + member.getMemberId()
                        + " is disconnected; it keeps its partitions until its resume window ends")
            .collect(Collectors.toCollection(ArrayList::new));
    long uncommitted =
        group.getPartitionsList().stream()
            .filter(one -> !one.hasCommittedOffset() && one.getLag().getRecords() > 0)
            .count();
    if (uncommitted > 0) {
      remarks.add(
          "no commit in "
              + Units.count(uncommitted, "partition")
              + "; there the lag counts from the log start");
    }
    long unknown =
        group.getPartitionsList().stream().filter(one -> one.getLag().getPositionUnknown()).count();
    if (unknown > 0) {
      remarks.add(
          "no commit in "
              + Units.count(unknown, "partition")
              + "; a Kafka consumer's lag is unknown there, and is not counted");
    }
    return remarks;
  }

  /** Shows a reset with a line for each partition, or for each topic if there are many. */
  static Table changes(List<OffsetChange> changes, boolean each) {
    return each ? changesByPartition(changes) : changesByTopic(changes);
  }

  private static Table changesByPartition(List<OffsetChange> changes) {
    Table table = new Table("PARTITION", "FROM", "TO", SKIPPED, REPLAYED);
    for (OffsetChange one : changes) {
      table.row(
          one.getSource().getTopic() + "/" + one.getSource().getPartition(),
          one.hasFromOffset() ? one.getFromOffset() : "-",
          one.getToOffset(),
          Units.count(one.getSkippedRecords()),
          Units.count(one.getReplayedRecords()));
    }
    return table;
  }

  private static Table changesByTopic(List<OffsetChange> changes) {
    Map<String, long[]> topics = new TreeMap<>();
    for (OffsetChange one : changes) {
      long[] sums = topics.computeIfAbsent(one.getSource().getTopic(), name -> new long[3]);
      sums[0]++;
      sums[1] += one.getSkippedRecords();
      sums[2] += one.getReplayedRecords();
    }
    Table table = new Table("TOPIC", "PARTITIONS", SKIPPED, REPLAYED);
    topics.forEach(
        (topic, sums) -> table.row(topic, sums[0], Units.count(sums[1]), Units.count(sums[2])));
    return table;
  }

  static Table summaries(List<GroupSummary> groups) {
    Table table = new Table("GROUP", "STATE", "MEMBERS", "PARTITIONS", "COORDINATOR");
    for (GroupSummary one : groups) {
      table.row(
          one.getGroup(),
          state(one),
          one.getMembers(),
          one.getPartitions(),
          one.getCoordinatorBrokerId() == 0 ? "-" : one.getCoordinatorBrokerId());
    }
    return table;
  }

  /** One row per group, with its last measured lag. */
  static Table lagSummaries(List<GroupSummary> groups) {
    Table table = new Table("GROUP", "STATE", "MEMBERS", LAG, "OLDEST", "NOTE");
    for (GroupSummary one : groups) {
      LagSummary lag = one.getLag();
      boolean isKnown =
          one.hasLag()
              && (lag.getUnknownPartitions() == 0
                  || lag.getUnknownPartitions() < one.getPartitions());
      table.row(
          one.getGroup(),
          state(one),
          one.getMembers(),
          isKnown ? Units.count(lag.getRecords()) : "-",
          lag.getRecords() > 0 ? Units.seconds(lag.getTimeMs() / 1_000) : "-",
          one.hasLag() ? noteOn(lag) : "not measured yet");
    }
    return table;
  }

  private static String noteOn(LagSummary lag) {
    if (lag.getUnknownPartitions() > 0) {
      return Units.count(lag.getUnknownPartitions(), "partition") + " unknown";
    }
    if (lag.getPartitionsWithoutCommit() > 0) {
      return (lag.getRising() ? "not catching up; " : "")
          + "no commit in "
          + Units.count(lag.getPartitionsWithoutCommit(), "partition");
    }
    return lag.getRising() ? "not catching up" : "-";
  }
}
