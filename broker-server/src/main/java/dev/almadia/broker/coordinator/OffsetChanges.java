// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.v1.OffsetChange;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Computes the target offsets of a reset. Stateless. */
final class OffsetChanges {
  private OffsetChanges() {}

  /**
   * The position for the partition's leader to resolve.
   *
   * @param committed this group's commit; null if it has none
   * @param other the commit of the group to follow; null if it has none, or no group is followed
   * @return null if the partition has no target and stays unchanged
   */
  static @Nullable Position target(
      ResetOffsetsRequest request, @Nullable Long committed, @Nullable Long other) {
    return switch (request.getToCase()) {
      case POSITION -> request.getPosition();
      case FROM_GROUP -> other == null ? null : offset(other);
      case SHIFT -> committed == null ? null : offset(shifted(committed, request.getShift()));
      case TO_NOT_SET -> null;
    };
  }

  private static Position offset(long offset) {
    return Position.newBuilder().setOffset(offset).build();
  }

  /** Shifts an offset. The result is never negative, even if the sum overflows. */
  private static long shifted(long offset, long shift) {
    return shift > Long.MAX_VALUE - offset ? Long.MAX_VALUE : Math.max(0, offset + shift);
  }

  /**
   * Computes the change. A shift is clamped to the log's start and end. An offset copied from
   * another group is kept even if its records were trimmed, so that consumers learn of the loss.
   *
   * @param resolved the target as the leader resolved it
   */
  static Decision<OffsetChange> of(
      ResetOffsetsRequest request,
      PartitionOfTopic partition,
      @Nullable Long committed,
      FoundPlace resolved) {
    long start = resolved.getLogStartOffset();
    long end = PositionLookup.logEndOf(resolved);
    long to = resolved.getOffset();
    if (request.hasShift()) {
      to = Math.max(start, Math.min(end, to));
    }
    if (to > end || (to < start && !request.hasFromGroup())) {
      return Decision.refuse(
          Errors.offsetOutOfRange(
              partition.topic().name(), partition.partition().partition(), to, start, end));
    }
    long from = committed == null ? start : Math.max(start, Math.min(end, committed));
    long kept = Math.max(start, to);
    OffsetChange.Builder change =
        OffsetChange.newBuilder()
            .setSource(
                TopicPartition.newBuilder()
                    .setTopic(partition.topic().name())
                    .setPartition(partition.partition().partition()))
            .setToOffset(to)
            .setSkippedRecords(Math.max(0, kept - from))
            .setReplayedRecords(committed == null ? 0 : Math.max(0, from - kept));
    if (committed != null) {
      change.setFromOffset(committed);
    }
    return Decision.accept(change.build());
  }
}
