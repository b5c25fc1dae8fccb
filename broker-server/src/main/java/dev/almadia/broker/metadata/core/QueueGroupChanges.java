// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.QueueErrors;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.internal.v1.QueueStart;
import dev.almadia.internal.v1.RestorePartition;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import java.util.Collection;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Applies the metadata commands about queue groups. */
final class QueueGroupChanges {

  private QueueGroupChanges() {}

  static Decision<Ok> put(ImageEdit edit, StoredQueueGroup group) {
    String name = group.getGroup();
    StoredQueueGroup old = edit.queueGroups().get(name);
    long revision = old == null ? 0 : old.getRevision();
    if (group.getRevision() != revision) {
      return Decision.refuse(
          group.getRevision() == 0
              ? QueueErrors.exists(name)
              : QueueErrors.changed(name, revision));
    }
    if (group.getDeleted()) {
      return delete(edit, name);
    }
    StoredQueueGroup.Builder next = group.toBuilder().setRevision(edit.index());
    for (StoredQueue.Builder queue : next.getQueuesBuilderList()) {
      TopicImage topic = edit.before().topic(queue.getTopic());
      if (topic == null || topic.topicId() != queue.getTopicId()) {
        return Decision.refuse(TopicErrors.notFound(queue.getTopic()));
      }
      queue.setId(queue.getId() == 0 ? edit.index() : queue.getId());
      for (QueueStart.Builder start : queue.getStartsBuilderList()) {
        start.setId(start.getId() == 0 ? edit.index() : start.getId());
      }
    }
    edit.queueGroups().put(name, next.build());
    return checkLimits(edit.queueGroups().values(), group);
  }

  private static Decision<Ok> checkLimits(
      Collection<StoredQueueGroup> all, StoredQueueGroup group) {
    Map<String, IntSummaryStatistics> open = new TreeMap<>();
    group.getQueuesList().forEach(queue -> open.put(queue.getTopic(), new IntSummaryStatistics()));
    for (StoredQueueGroup other : all) {
      for (StoredQueue queue : other.getQueuesList()) {
        IntSummaryStatistics sum = open.get(queue.getTopic());
        if (sum != null) {
          sum.accept(QueueImage.withDefaults(other.getConfig()).getMaxOpen());
        }
      }
    }
    String name = group.getGroup();
    Decision<Ok> verdict =
        QueueErrors.checkLimit(
            name, "queue groups", all.size(), QueueImage.GROUPS_MAX, "delete unused ones");
    for (Map.Entry<String, IntSummaryStatistics> topic : open.entrySet()) {
      String where = " on topic '" + topic.getKey() + "'";
      verdict =
          verdict
              .then(ok ->
                  QueueErrors.checkLimit(
                      name,
                      "queues" + where,
                      topic.getValue().getCount(),
                      QueueImage.TOPIC_QUEUES_MAX,
                      "delete unused ones"))
              .then(ok ->
                  QueueErrors.checkLimit(
                      name,
                      "open records" + where,
                      topic.getValue().getSum(),
                      QueueImage.OPEN_MAX,
                      "lower max_open of this or another queue group"));
    }
    return verdict;
  }

  static Decision<Ok> delete(ImageEdit edit, String group) {
    return edit.queueGroups().remove(group) == null
        ? Decision.refuse(QueueErrors.notFound(group))
        : Decision.ok();
  }

  /** A restored partition has no state of its queues, so each starts anew there. */
  static void restartQueues(
      ImageEdit edit, TopicImage topic, Map<Integer, RestorePartition> commands) {
    // One command may restart partitions in several topics of a group.
    for (StoredQueueGroup group : List.copyOf(edit.queueGroups().values())) {
      StoredQueue stored = QueueImage.queueOf(group, topic.name());
      if (stored == null) {
        continue;
      }
      QueueImage old = new QueueImage(group, stored, topic);
      StoredQueue.Builder queue = stored.toBuilder().clearStarts().addAllStarts(old.starts());
      commands.forEach((number, command) -> {
        long saved = command.getQueueOffsetsOrDefault(old.name(), old.start(number).getOffset());
        long offset = Math.max(saved, command.getSource().getStartOffset());
        queue.setStarts(
            number,
            QueueStart.newBuilder()
                .setId(edit.index())
                .setOffset(Math.min(offset, command.getEndOffset())));
      });
      edit.queueGroups()
          .put(old.name(), old.groupWith(queue.build()).setRevision(edit.index()).build());
    }
  }

  /** Nothing has noted the use of queues before their mirror became whole, so all count as used. */
  static void claimQueues(ImageEdit edit, long mirrorId) {
    for (StoredQueueGroup group : edit.before().queueGroups().values()) {
      List<StoredQueue> queues =
          QueueImage.of(edit.before(), group).stream()
              .map(one ->
                  one.topic().origin().getMirrorId() == mirrorId ? one.claimed() : one.queue())
              .toList();
      if (!queues.equals(group.getQueuesList())) {
        edit.queueGroups()
            .put(
                group.getGroup(),
                group.toBuilder()
                    .clearQueues()
                    .addAllQueues(queues)
                    .setRevision(edit.index())
                    .build());
      }
    }
  }

  /** A deleted topic takes its queues along. */
  static void removeQueues(ImageEdit edit, String topic) {
    // One command may delete several topics of a group.
    for (StoredQueueGroup group : List.copyOf(edit.queueGroups().values())) {
      StoredQueue queue = QueueImage.queueOf(group, topic);
      if (queue != null) {
        edit.queueGroups()
            .put(
                group.getGroup(),
                group.toBuilder()
                    .removeQueues(group.getQueuesList().indexOf(queue))
                    .setRevision(edit.index())
                    .build());
      }
    }
  }
}
