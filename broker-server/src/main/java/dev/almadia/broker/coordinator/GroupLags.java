// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.Latest;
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

  private static final Position END =
      Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();

  private final PositionLookup offsetLookup;

  /**
   * A partition that a group reads.
   *
   * @param isPositionUnknown a Kafka consumer without a commit starts where its auto.offset.reset
   *     says, by default at the end, and does not tell the broker
   */
  record Read(PartitionRecord partition, boolean isPositionUnknown) {}

  /** Pairs the partitions of a group with what is known of the group's position in them. */
  static List<Read> readsOf(GroupRecord group, List<PartitionRecord> partitions) {
    boolean isKafka = !KafkaDescriptions.protocolTypeOf(group).isEmpty();
    return partitions.stream()
        .map(one -> new Read(one, isKafka && !one.hasCommittedOffset()))
        .toList();
  }

  GroupLags(PositionLookup offsetLookup) {
    this.offsetLookup = offsetLookup;
  }

  /** Returns one lag per partition, in order. Single look-ups may fail; the future never does. */
  CompletableFuture<List<GroupLag>> of(List<Read> reads, MetadataImage image, Context call) {
    List<PositionLookup.Query> wanted = new ArrayList<>();
    for (Read read : reads) {
      PartitionOfTopic partition = GroupDescriptions.partitionOf(read.partition.getSource(), image);
      if (partition != null) {
        wanted.add(new PositionLookup.Query(partition, positionOf(read), !read.isPositionUnknown));
      }
    }
    return offsetLookup
        .find(wanted, call, BUDGET_MS)
        .thenApply(found -> {
          List<GroupLag> lags = new ArrayList<>();
          int next = 0;
          for (Read read : reads) {
            PartitionRecord one = read.partition;
            boolean isKnown = GroupDescriptions.partitionOf(one.getSource(), image) != null;
            lags.add(isKnown ? lag(read, found.get(next++)) : unknown(one, image));
          }
          return lags;
        });
  }

  private static Position positionOf(Read read) {
    if (read.partition.hasCommittedOffset()) {
      return Position.newBuilder().setOffset(read.partition.getCommittedOffset()).build();
    }
    return read.isPositionUnknown ? END : START;
  }

  /** The lag of a partition, as its leader tells it. */
  static GroupLag lag(Read read, FoundPlace resolved) {
    if (resolved.hasFailure()) {
      return GroupLag.newBuilder().setFailure(resolved.getFailure()).build();
    }
    long start = resolved.getLogStartOffset();
    long end = resolved.getHighWatermark();
    GroupLag.Builder lag = GroupLag.newBuilder().setLogStartOffset(start).setHighWatermark(end);
    if (read.isPositionUnknown) {
      return lag.setPositionUnknown(true).build();
    }
    long from = Math.max(start, resolved.getOffset());
    return lag.setRecords(Math.max(0, end - from - resolved.getHiddenOffsets()))
        .setBytes(resolved.getBytes())
        .setTimeMs(resolved.getAgeMs())
        .setLostRecords(read.partition.hasCommittedOffset() ? from - resolved.getOffset() : 0)
        .build();
  }

  private static GroupLag unknown(PartitionRecord partition, MetadataImage image) {
    return GroupLag.newBuilder()
        .setFailure(
            Statuses.toFailure(TopicNames.notFound(image, partition.getSource().getTopic())))
        .build();
  }
}
