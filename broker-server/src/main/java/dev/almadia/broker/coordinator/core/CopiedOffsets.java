// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.CopyOffsets;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;

/**
 * Applies offsets that were committed in another cluster. They never replace this cluster's own.
 */
public final class CopiedOffsets {
  private CopiedOffsets() {}

  /**
   * Whether an offset was committed here.
   *
   * @param adoptedMs commits before this time do not count
   */
  public static boolean isLocal(PartitionRecord known, long adoptedMs) {
    return GroupOffsets.isStored(known)
        && known.getCopiedRound() == 0
        && known.getCommitTimeMs() >= adoptedMs;
  }

  static GroupResult apply(ConsumerGroupTable table, long index, GroupCommand command) {
    CopyOffsets copy = command.getCopy();
    ConsumerGroup group = table.findOrCreate(index, command, copy.getMetadataRevision());
    if (group == null) {
      return ConsumerGroupTable.refused(
          GroupErrors.limit(
              command.getGroup(),
              "groups of a coordinator",
              FrozenLimits.GROUPS_OF_COORDINATOR_MAX));
    }
    if (group.memberCount() > 0 || !group.held().isEmpty()) {
      return ConsumerGroupTable.refused(
          GroupErrors.groupNotEmpty(group.name(), group.memberCount()));
    }
    GroupOffsets offsets = group.offsets();
    long added =
        copy.getOffsetsList().stream()
            .filter(offset -> offsets.get(PartitionKey.of(offset.getSource())) == null)
            .count();
    if (offsets.size() + added > FrozenLimits.PARTITIONS_OF_GROUP_MAX) {
      return ConsumerGroupTable.refused(
          GroupErrors.limit(group.name(), "partitions", FrozenLimits.PARTITIONS_OF_GROUP_MAX));
    }
    for (OffsetToCommit offset : copy.getOffsetsList()) {
      PartitionRecord known = offsets.recordOf(offset.getSource());
      long adoptedMs = copy.getAdoptedMsOrDefault(offset.getSource().getTopicId(), 0);
      if (!isLocal(known, adoptedMs) && known.getCopiedRound() <= copy.getRound()) {
        // It gets no leader epoch: a consumer that saw the source's would ignore our leaders.
        offsets.put(
            PartitionRecord.newBuilder()
                .setSource(offset.getSource())
                .setCommittedOffset(offset.getOffset())
                .setNote(offset.getNote())
                .setCommitTimeMs(command.getTimeMs())
                .setCopiedRound(copy.getRound())
                .build());
      }
    }
    for (GroupSource source : copy.getRemovedList()) {
      long round = offsets.recordOf(source).getCopiedRound();
      if (round != 0 && round <= copy.getRound()) {
        group.replaceOffset(PartitionRecord.newBuilder().setSource(source).build(), index);
      }
    }
    if (copy.hasSettings()) {
      group.pause(copy.getSettings().getPausedUntilMs(), index);
      group.configure(copy.getSettings().getConfig(), index);
    }
    if (copy.getRemovedCount() > 0 && group.isEmpty()) {
      table.delete(group);
    }
    table.keepUnlessEmpty(group);
    return GroupResult.getDefaultInstance();
  }
}
