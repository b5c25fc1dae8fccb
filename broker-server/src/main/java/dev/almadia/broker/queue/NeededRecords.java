// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.queue.QueueState;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.retention.QueueHolds;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.QueueStart;
import dev.almadia.internal.v1.StoredQueueGroup;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Finds the records of led partitions that queues still need: unfinished jobs and pending dead
 * letters. Any thread; nothing blocks.
 */
public final class NeededRecords implements QueueHolds {
  /** A search for a group's first letter ends after so many reads, and goes on after the trim. */
  private static final int READS_MAX = 16;

  /** The queues by the id of their topic, at one revision of the metadata. */
  private record Index(long revision, Map<Long, List<QueueImage>> queues) {}

  private final BrokerContext broker;
  private final LocalPartitions partitions;
  private final LetterStore letters;

  // Replaced by any thread that sees other metadata.
  private volatile Index index = new Index(-1, Map.of());

  NeededRecords(BrokerContext broker, LocalPartitions partitions, LetterStore letters) {
    this.broker = broker;
    this.partitions = partitions;
    this.letters = letters;
  }

  /** A restore creates the topics before their queues, so it needs all records until then. */
  @Override
  public long firstUnfinished(PartitionOfTopic placed, String retentionGroup) {
    long first = placed.topic().awaitsOffsets() ? 0 : NOTHING;
    for (QueueImage queue : queuesOn(placed.topic())) {
      if (!queue.name().equals(retentionGroup)) {
        first = Math.min(first, firstUnfinished(queue, placed.partition()));
      }
    }
    return first;
  }

  /** The oldest unfinished offset of one queue group; empty if it has no queue there. */
  public OptionalLong firstUnfinishedOf(String group, PartitionOfTopic placed) {
    QueueImage queue = QueueImage.find(broker.image(), group, placed.partition().raftGroupId());
    return queue == null
        ? OptionalLong.empty()
        : OptionalLong.of(firstUnfinished(queue, placed.partition()));
  }

  /** A queue without a state in this partition has finished nothing since its start. */
  private long firstUnfinished(QueueImage queue, PartitionImage partition) {
    QueueStart start = queue.start(partition.partition());
    QueueState applied =
        partitions.get(partition.raftGroupId()).queues().applied().get(start.getId());
    return applied == null ? start.getOffset() : applied.oldestOffset();
  }

  private List<QueueImage> queuesOn(TopicImage topic) {
    MetadataImage image = broker.image();
    Index known = index;
    if (known.revision != image.revision()) {
      known =
          new Index(
              image.revision(),
              image.queueGroups().values().stream()
                  .flatMap(group -> QueueImage.of(image, group).stream())
                  .collect(Collectors.groupingBy(queue -> queue.topic().topicId())));
      index = known;
    }
    return known.queues.getOrDefault(topic.topicId(), List.of());
  }

  @Override
  public CompletableFuture<Long> confirmFirstPending(PartitionOfTopic placed) {
    return broker
        .metadataBarrier(null)
        .thenComposeAsync(passed -> openLogs(placed), Async.timer(broker))
        .thenCompose(logs ->
            Async.all(
                logs.stream()
                    .map(log -> firstPending(log, placed.partition().partition()))
                    .toList()))
        .thenApply(offsets -> offsets.stream().reduce(NOTHING, Math::min));
  }

  /** The list of dead letters goes by the topic's name, so the same letters count here. */
  private static boolean sendsLettersTo(StoredQueueGroup group, TopicImage topic) {
    return group.getConfig().getDeadLetterTopic().equals(topic.name());
  }

  private CompletableFuture<List<LetterStore.Log>> openLogs(PartitionOfTopic placed) {
    List<String> groups =
        broker.image().queueGroups().values().stream()
            .filter(group -> sendsLettersTo(group, placed.topic()))
            .map(StoredQueueGroup::getGroup)
            .toList();
    return groups.isEmpty()
        ? CompletableFuture.completedFuture(List.of())
        : letters.openPartition(groups, placed);
  }

  private CompletableFuture<Long> firstPending(LetterStore.Log log, int partition) {
    return letters
        .cursors(log)
        .thenCompose(cursors -> search(log, partition, cursors.get(partition), 0, READS_MAX));
  }

  /** Other records share the topic, so an offset without a mark need not be a letter. */
  private CompletableFuture<Long> search(
      LetterStore.Log log, int partition, RedriveCursor cursor, long from, int readsLeft) {
    long offset = cursor.nextOpen(from);
    if (offset >= log.end(partition) || readsLeft == 0) {
      return CompletableFuture.completedFuture(offset);
    }
    long to = Math.min(cursor.nextDone(offset), log.end(partition));
    return letters
        .read(log, partition, offset, to, 1)
        .thenCompose(stretch ->
            stretch.letters().isEmpty()
                ? search(log, partition, cursor, stretch.to(), readsLeft - 1)
                : CompletableFuture.completedFuture(
                    stretch.letters().getFirst().getId().getOffset()));
  }
}
