// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.Position;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Computes a group's lag by asking the partitions' leaders. Linearizable: a lag of 0 covers every
 * write acknowledged before the call. Any thread; nothing blocks.
 */
final class GroupLags {
  /** Shorter than other budgets, because a partial answer is better than a late one. */
  private static final long BUDGET_MS = 1_500;

  private static final Position START =
      Position.newBuilder().setEarliest(Earliest.getDefaultInstance()).build();

  private final PositionLookup offsetLookup;

  GroupLags(PositionLookup offsetLookup) {
    this.offsetLookup = offsetLookup;
  }

  /** Returns one lag per partition, in order. Single look-ups may fail; the future never does. */
  CompletableFuture<List<GroupLag>> of(
      List<PartitionRecord> partitions, MetadataImage image, Context call) {
    List<PositionLookup.Query> wanted = new ArrayList<>();
    for (PartitionRecord one : partitions) {
      PartitionOfTopic partition = GroupDescriptions.partitionOf(one.getSource(), image);
      if (partition != null) {
        wanted.add(new PositionLookup.Query(partition, positionOf(one), true));
      }
    }
    return offsetLookup
        .find(wanted, call, BUDGET_MS)
        .thenApply(
            found -> {
              List<GroupLag> lags = new ArrayList<>();
              int next = 0;
              for (PartitionRecord one : partitions) {
                boolean isKnown = GroupDescriptions.partitionOf(one.getSource(), image) != null;
                lags.add(isKnown ? lag(one, found.get(next++)) : unknown(one, image));
              }
              return lags;
            });
  }

  private static Position positionOf(PartitionRecord partition) {
    return partition.hasCommittedOffset()
        ? Position.newBuilder().setOffset(partition.getCommittedOffset()).build()
        : START;
  }

  /** The lag of a partition, as its leader tells it. */
  static GroupLag lag(PartitionRecord partition, FoundPlace resolved) {
    if (resolved.hasFailure()) {
      return GroupLag.newBuilder().setFailure(resolved.getFailure()).build();
    }
    long start = resolved.getLogStartOffset();
    long end = resolved.getHighWatermark();
    long from = Math.max(start, resolved.getOffset());
    return GroupLag.newBuilder()
        .setLogStartOffset(start)
        .setHighWatermark(end)
        .setRecords(Math.max(0, end - from - resolved.getHiddenOffsets()))
        .setBytes(resolved.getBytes())
        .setTimeMs(resolved.getAgeMs())
        .setLostRecords(partition.hasCommittedOffset() ? from - resolved.getOffset() : 0)
        .build();
  }

  private static GroupLag unknown(PartitionRecord partition, MetadataImage image) {
    return GroupLag.newBuilder()
        .setFailure(
            Statuses.toFailure(TopicNames.notFound(image, partition.getSource().getTopic())))
        .build();
  }
}
