// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import com.google.common.collect.Lists;
import dev.almadia.broker.coordinator.core.GroupErrors;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.CopyOffsets;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.ResetGroupOffsets;
import dev.almadia.v1.ErrorReason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Sets a group's offsets for a restore or a recovery, whatever members the group has. Any thread;
 * nothing blocks.
 */
public final class ForcedOffsets {
  /** A command has at most this many offsets, so that it stays small. */
  private static final int BATCH = 500;

  /** The tries outlast the default session of a Kafka member that is away. */
  private static final int TRIES_MAX = 120;

  private static final long PAUSE_MS = 500;

  /** A command is refused for these reasons if the members have changed since the read. */
  private static final Set<ErrorReason> OTHER_MEMBERS =
      Set.of(ErrorReason.ERROR_REASON_GROUP_KIND, ErrorReason.ERROR_REASON_GROUP_NOT_EMPTY);

  private final BrokerContext broker;
  private final GroupCalls groups;

  public ForcedOffsets(BrokerContext broker, GroupCalls groups) {
    this.broker = broker;
    this.groups = groups;
  }

  /**
   * Sets the offsets, or fails.
   *
   * @param choose gives the offsets for the group as it is, and is asked again for each try
   */
  public CompletableFuture<Ok> set(
      String group, Function<GroupRecord, List<OffsetToCommit>> choose) {
    return set(group, choose, TRIES_MAX);
  }

  private CompletableFuture<Ok> set(
      String name, Function<GroupRecord, List<OffsetToCommit>> choose, int tries) {
    return groups
        .read(name, null)
        .thenCompose(read -> {
          GroupRecord group =
              read.getGroupsCount() > 0 ? read.getGroups(0) : GroupRecord.getDefaultInstance();
          return Async.inTurn(
              broker,
              Lists.partition(choose.apply(group), BATCH),
              batch ->
                  groups
                      .change(commandOf(group, batch, broker.image()).setGroup(name).build(), null)
                      .thenAccept(result -> check(name, result)));
        })
        .exceptionallyCompose(thrown ->
            tries > 1
                    && Statuses.unwrap(thrown) instanceof BrokerException e
                    && OTHER_MEMBERS.contains(e.error().reason())
                ? Async.pause(broker, PAUSE_MS).thenCompose(over -> set(name, choose, tries - 1))
                : CompletableFuture.failedFuture(thrown));
  }

  /**
   * Kafka's clients commit longer metadata (notes) than a reset takes, so a copy is used then. With
   * members, such notes are left out.
   */
  private static GroupCommand.Builder commandOf(
      GroupRecord group, List<OffsetToCommit> offsets, MetadataImage image) {
    if (group.getHeldCount() > 0
        || group.getKafka().getMembersCount() > 0
        || group.getMembersList().stream().anyMatch(member -> member.getJoin().hasKafka())) {
      return GroupCommand.newBuilder()
          .setKafka(commitOf(group, offsets).setMetadataRevision(image.revision()));
    }
    ResetGroupOffsets.Builder reset =
        ResetGroupOffsets.newBuilder().setMetadataRevision(image.revision()).addAllOffsets(offsets);
    List<OffsetToCommit.Builder> tooLong =
        reset.getOffsetsBuilderList().stream()
            .filter(offset -> offset.getNote().length() > FrozenLimits.NOTE_CHARS_MAX)
            .toList();
    if (!tooLong.isEmpty() && group.getMembersCount() == 0) {
      return GroupCommand.newBuilder()
          .setCopy(
              CopyOffsets.newBuilder()
                  .addAllOffsets(offsets)
                  .setMetadataRevision(image.revision()));
    }
    tooLong.forEach(OffsetToCommit.Builder::clearNote);
    return GroupCommand.newBuilder().setReset(reset);
  }

  /**
   * A group that Kafka's clients use refuses a reset. So the offsets are committed in the name of a
   * member, which may commit any partition.
   */
  private static KafkaGroupChange.Builder commitOf(
      GroupRecord group, List<OffsetToCommit> offsets) {
    KafkaGroupChange.Builder change = KafkaGroupChange.newBuilder().setGeneration(-1);
    if (group.getKafka().getMembersCount() > 0) {
      change
          .setMemberId(group.getKafka().getMembers(0).getIdentity().getMemberId())
          .setGeneration(group.getKafka().getGeneration());
    }
    for (MemberRecord member : group.getMembersList()) {
      if (member.getJoin().hasKafka() && !member.getAway()) {
        change
            .setMemberId(member.getJoin().getKafka().getIdentity().getMemberId())
            .setGeneration(member.getKafkaEpoch());
      }
    }
    Map<GroupSource, String> notes = new HashMap<>();
    group.getPartitionsList().forEach(one -> notes.put(one.getSource(), one.getNote()));
    for (OffsetToCommit offset : offsets) {
      GroupSource source = offset.getSource();
      change
          .getCommitBuilder()
          .addOffsetsBuilder()
          .setTopicId(source.getTopicId())
          .setTopic(source.getTopic())
          .setPartition(source.getPartition())
          .setOffset(offset.getOffset())
          .setNote(offset.getKeepsNote() ? notes.getOrDefault(source, "") : offset.getNote());
    }
    return change;
  }

  private static void check(String group, GroupResult result) {
    if (result.hasFailure()) {
      throw new BrokerException(Statuses.errorOf(result.getFailure()));
    }
    for (OffsetResult one : result.getOffsetsList()) {
      if (one.hasFailure()) {
        throw new BrokerException(Statuses.errorOf(one.getFailure()));
      }
    }
    GroupCode code = GroupCode.of(result.getKafka().getError());
    if (code == GroupCode.INVALID_COMMIT_OFFSET_SIZE) {
      throw new BrokerException(
          GroupErrors.limit(group, "partitions", FrozenLimits.PARTITIONS_OF_GROUP_MAX));
    }
    if (code != GroupCode.NONE) {
      throw new BrokerException(GroupErrors.groupKind(group));
    }
  }
}
