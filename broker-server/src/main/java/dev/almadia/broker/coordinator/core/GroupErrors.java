// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.SafeText;
import dev.almadia.codec.text.Quantities;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.v1.ErrorReason;

/** Errors of consumer group operations. */
public final class GroupErrors {
  private GroupErrors() {}

  public static BrokerError groupNotFound(String group) {
    String shown = SafeText.of(group);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_GROUP_NOT_FOUND,
        "There is no group '" + shown + "'",
        "group",
        shown);
  }

  /** The group cannot be deleted because it has members. */
  public static BrokerError groupNotEmpty(String group, int members) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_GROUP_NOT_EMPTY,
        "Group '"
            + SafeText.of(group)
            + "' has "
            + Quantities.count(members, "member")
            + "; stop them first, or remove them",
        "group",
        SafeText.of(group),
        "members",
        members);
  }

  /** The request is impossible while Kafka clients are the group's members. */
  public static BrokerError groupKind(String group) {
    String shown = SafeText.of(group);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_GROUP_KIND,
        "The members of group '" + shown + "' are Kafka clients; stop them first",
        "group",
        shown);
  }

  /** Members of the group read a topic whose offsets were to be removed. */
  public static BrokerError topicIsRead(String group, String topic, int members) {
    String shown = SafeText.of(group);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_GROUP_NOT_EMPTY,
        "Members of group '" + shown + "' read topic '" + topic + "'; stop them first",
        "group",
        shown,
        "members",
        members);
  }

  /** The group has no such member. */
  public static BrokerError memberNotFound(String group, String memberId) {
    String shown = SafeText.of(memberId);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_MEMBER_NOT_FOUND,
        "Group '" + SafeText.of(group) + "' has no member '" + shown + "'",
        "group",
        SafeText.of(group),
        "member_id",
        shown);
  }

  /**
   * A membership is over.
   *
   * @param cause replaced, left, removed, stalled or expired
   */
  public static BrokerError memberFenced(String group, String memberId, String cause) {
    String shown = SafeText.of(memberId);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_MEMBER_FENCED,
        "Member '" + shown + "' is no longer in group '" + SafeText.of(group) + "': " + why(cause),
        "group",
        SafeText.of(group),
        "member_id",
        shown,
        "cause",
        cause);
  }

  private static String why(String cause) {
    return switch (cause) {
      case "replaced" -> "another consumer has opened the group with its id";
      case "left" -> "it left";
      case "removed" -> "it was removed";
      case "stalled" -> "it held records for too long without activity";
      default -> "its session timed out; open the group again";
    };
  }

  /**
   * The partition is not the committer's.
   *
   * @param committerId empty if it is no member
   * @param ownerId who has the partition, empty if nobody has
   */
  static BrokerError commitStale(
      String group, GroupSource source, String committerId, String ownerId) {
    String why =
        ownerId.isEmpty()
            ? "has no owner now"
            : ownerId.equals(committerId)
                ? "has since been reassigned to the same member"
                : "belongs to member '" + SafeText.of(ownerId) + "'";
    return BrokerError.of(
        ErrorReason.ERROR_REASON_COMMIT_STALE,
        "Partition "
            + source.getPartition()
            + " of '"
            + SafeText.of(source.getTopic())
            + "' "
            + why
            + "; nothing was committed",
        "group",
        SafeText.of(group),
        "topic",
        SafeText.of(source.getTopic()),
        "partition",
        source.getPartition(),
        "member_id",
        SafeText.of(ownerId));
  }

  /** A limit of consumer groups was reached. */
  public static BrokerError limit(String group, String resource, long limit) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_GROUP_LIMIT,
        "Group '"
            + SafeText.of(group)
            + "' would exceed a limit: at most "
            + limit
            + " "
            + resource,
        "group",
        SafeText.of(group),
        "resource",
        resource,
        "limit",
        limit);
  }

  /** The committed offset is not the one from which a transaction has read; -1 stands for none. */
  static BrokerError offsetMoved(String group, OffsetToCommit offset, long committed) {
    GroupSource source = offset.getSource();
    return BrokerError.of(
        ErrorReason.ERROR_REASON_COMMIT_STALE,
        ("Group '" + SafeText.of(group) + "' has offset " + committed)
            + (" in " + SafeText.of(source.getTopic()) + "/" + source.getPartition())
            + (", not " + offset.getFromOffset())
            + ". The transaction is aborted; read again from the committed offset",
        "group",
        SafeText.of(group),
        "topic",
        SafeText.of(source.getTopic()),
        "partition",
        source.getPartition(),
        "committed_offset",
        committed);
  }

  /** Compaction has removed tombstones that a group at this offset needed. */
  public static BrokerError deletesMissed(
      String group, GroupSource source, long offset, long deletesRemovedBefore) {
    String seek = "'almadia groups seek " + group + " --to ";
    String place = " " + source.getTopic() + " -p " + source.getPartition() + "'";
    return BrokerError.of(
        ErrorReason.ERROR_REASON_DELETES_MISSED,
        "Compaction has removed tombstones that group '"
            + group
            + "' had not read in partition "
            + source.getPartition()
            + " of topic '"
            + source.getTopic()
            + "', so a table built from its records may keep deleted keys. Build it again after "
            + seek
            + "start"
            + place
            + ", or keep it and go on with "
            + seek
            + offset
            + place,
        "group",
        group,
        "topic",
        source.getTopic(),
        "partition",
        source.getPartition(),
        "requested",
        offset,
        "deletes_removed_before",
        deletesRemovedBefore);
  }
}
