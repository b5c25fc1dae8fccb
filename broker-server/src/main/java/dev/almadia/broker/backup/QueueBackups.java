// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import com.google.common.collect.Lists;
import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicQueries;
import dev.almadia.broker.queue.QueueServices;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Puts queue groups into catalogs, and restores them. Of a queue's progress it keeps only the
 * oldest unfinished offset of each partition. Any thread; nothing blocks.
 */
final class QueueBackups {
  /** One request asks this many lanes. */
  private static final int LANES_AT_ONCE = 2_000;

  private QueueBackups() {}

  /** The queue groups of a catalog, with the offsets of the catalog before it. */
  static List<StoredQueueGroup> of(MetadataImage image, Catalog before) {
    return of(image, before, Map.of());
  }

  /**
   * The queue groups with their present offsets. A partition without a leader keeps its last one.
   */
  static CompletableFuture<List<StoredQueueGroup>> read(
      BrokerContext broker, QueueServices queues, Catalog before) {
    MetadataImage image = broker.image();
    List<LaneName> lanes =
        image.queueGroups().values().stream()
            .flatMap(group -> QueueImage.of(image, group).stream())
            .flatMap(queue ->
                IntStream.range(0, queue.topic().partitions().size()).mapToObj(queue::lane))
            .toList();
    Map<LaneName, Long> read = new HashMap<>();
    return Async.inTurn(
            broker,
            Lists.partition(lanes, LANES_AT_ONCE),
            some -> queues.oldestOffsets(some).thenAccept(read::putAll))
        .thenApply(ok -> of(image, before, read));
  }

  static List<StoredQueueGroup> of(MetadataImage image, Catalog before, Map<LaneName, Long> read) {
    Map<String, StoredQueueGroup> known =
        before.getQueueGroupsList().stream()
            .collect(Collectors.toMap(StoredQueueGroup::getGroup, Function.identity()));
    List<StoredQueueGroup> all = new ArrayList<>();
    for (StoredQueueGroup group : image.queueGroups().values()) {
      StoredQueueGroup.Builder saved = group.toBuilder().clearRevision().clearQueues();
      for (QueueImage queue : QueueImage.of(image, group)) {
        StoredQueue.Builder one = queue.queue().toBuilder().clearStarts();
        for (int partition = 0; partition < queue.topic().partitions().size(); partition++) {
          long last = queue.savedOffset(known.get(queue.name()), partition);
          one.addStarts(
              queue.start(partition).toBuilder()
                  .setOffset(read.getOrDefault(queue.lane(partition), last)));
        }
        saved.addQueues(one);
      }
      all.add(saved.build());
    }
    return all;
  }

  /**
   * Creates a catalog's queue groups, after its topics. A group that exists keeps what it has.
   *
   * @param ends of the restored partitions, by Raft group
   */
  static CompletableFuture<Ok> restore(
      ControlContext context, Catalog catalog, Map<Long, Long> ends) {
    return Async.inTurn(
        context,
        catalog.getQueueGroupsList(),
        saved -> {
          MetadataImage image = context.image();
          StoredQueueGroup present = image.queueGroups().get(saved.getGroup());
          StoredQueueGroup restored = restored(image, catalog, saved, ends);
          StoredQueueGroup next = present == null ? restored : completed(image, present, restored);
          return next.equals(present)
              ? CompletableFuture.completedFuture(Ok.OK)
              : context
                  .proposeMetadata(
                      MetadataCommand.newBuilder()
                          .setTimeMs(context.wallMillis())
                          .setPutQueueGroup(next)
                          .build())
                  .thenApply(result -> result.outcome().value());
        });
  }

  /**
   * Adds what a group lacks of the topics that await their offsets. What it lacks of other topics
   * may have been removed on purpose.
   */
  private static StoredQueueGroup completed(
      MetadataImage image, StoredQueueGroup present, StoredQueueGroup restored) {
    Predicate<String> awaitsOffsets =
        name -> TopicQueries.topic(image, name).value().awaitsOffsets();
    StoredQueueGroup.Builder group = present.toBuilder();
    for (StoredQueue queue : restored.getQueuesList()) {
      String topic = queue.getTopic();
      if (awaitsOffsets.test(topic) && QueueImage.queueOf(present, topic) == null) {
        long place =
            group.getQueuesList().stream()
                .filter(one -> one.getTopic().compareTo(topic) < 0)
                .count();
        group.addQueues((int) place, queue);
      }
    }
    String target = restored.getConfig().getDeadLetterTopic();
    if (restored.getDeadLetterTopicId() != 0
        && awaitsOffsets.test(target)
        && target.equals(present.getConfig().getDeadLetterTopic())) {
      group.setDeadLetterTopicId(restored.getDeadLetterTopicId());
    }
    return group.build();
  }

  /** The group with this cluster's topics, as a command creates it. */
  static StoredQueueGroup restored(
      MetadataImage image, Catalog catalog, StoredQueueGroup saved, Map<Long, Long> ends) {
    // A dead-letter topic that was deleted stays unset: a later one of its name may have other
    // readers.
    TopicImage target = image.topic(saved.getConfig().getDeadLetterTopic());
    boolean hasTarget =
        catalog.getTopicsList().stream()
            .anyMatch(one ->
                one.getDeletedMs() == 0
                    && one.getTopic().getTopicId() == saved.getDeadLetterTopicId());
    StoredQueueGroup.Builder group =
        saved.toBuilder()
            .clearQueues()
            .setDeadLetterTopicId(hasTarget && target != null ? target.topicId() : 0);
    if (saved.getDeadLetterWriter().getListedAdmin()) {
      // The writer is cleared: as a listed admin it had no rules, and this cluster's admins setting
      // may not name it.
      group.clearDeadLetterWriter();
    }
    for (StoredQueue queue : saved.getQueuesList()) {
      TopicImage topic = image.topic(queue.getTopic());
      if (topic == null || !ends.containsKey(topic.partitions().get(0).raftGroupId())) {
        // The restore has left the topic out, and says so.
        continue;
      }
      StoredQueue.Builder here =
          group.addQueuesBuilder().setTopic(topic.name()).setTopicId(topic.topicId());
      for (int number = 0;
          number < Math.min(queue.getStartsCount(), topic.partitions().size());
          number++) {
        long end = ends.getOrDefault(topic.partitions().get(number).raftGroupId(), 0L);
        here.addStartsBuilder().setOffset(Math.min(end, queue.getStarts(number).getOffset()));
      }
    }
    return group.build();
  }
}
