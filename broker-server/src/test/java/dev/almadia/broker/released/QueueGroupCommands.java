// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.QueueOrigin;
import dev.almadia.internal.v1.StoredCaller;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;

/**
 * Metadata commands about queue groups: stale ones, and ones beyond a topic's limits among them.
 */
final class QueueGroupCommands {
  private QueueGroupCommands() {}

  static MetadataCommand.Builder any(CommandLog log, MetadataImage image, String topic) {
    String name = "q" + log.random.nextInt(12);
    if (log.random.nextInt(6) == 0) {
      return MetadataCommand.newBuilder().setDeleteQueueGroup(name);
    }
    StoredQueueGroup.Builder group =
        image.queueGroups().getOrDefault(name, StoredQueueGroup.getDefaultInstance()).toBuilder();
    if (log.random.nextInt(9) == 0) {
      group.setRevision(log.random.nextInt(2));
    }
    group
        .getConfigBuilder()
        .setLeaseMs(log.oneOf(1_000, 30_000))
        .setPaused(log.random.nextBoolean());
    if (log.random.nextBoolean()) {
      group.getConfigBuilder().setMaxOpen(log.oneOf(1, 90_001, 100_000, 100_001));
    }
    group.setOwner(log.oneOf("", "key:billing")).setDeleted(log.random.nextInt(12) == 0);
    if (log.random.nextInt(3) == 0) {
      group.setDeadLetterWriter(writer(log));
    }
    if (group.getQueuesCount() > 0 && log.random.nextInt(3) == 0) {
      // A reset gives the partition's queue a new id.
      group.getQueuesBuilder(0).getStartsBuilder(0).setId(0).setOffset(log.lastIndex());
    } else if (group.getQueuesCount() == 0 || group.getQueues(0).getTopic().compareTo(topic) > 0) {
      TopicImage known = image.topic(topic);
      StoredQueue.Builder queue = group.addQueuesBuilder(0).setTopic(topic);
      queue.setTopicId(known == null || log.random.nextInt(9) == 0 ? 1 : known.topicId());
      queue.addStartsBuilder().setOffset(log.random.nextInt(9));
      if (known != null && log.random.nextBoolean()) {
        queue.setOrigin(origin(log, known));
      }
    }
    return MetadataCommand.newBuilder().setPutQueueGroup(group.setGroup(name));
  }

  private static StoredCaller.Builder writer(CommandLog log) {
    return StoredCaller.newBuilder()
        .setPrincipal("cn:ann")
        .setListedAdmin(log.random.nextBoolean())
        .addGroupPrincipals("group:mail")
        .setSubject("CN=ann,O=Example")
        .setHost("192.0.2.7");
  }

  /** Some name another mirror than the topic's, as after an adoption. */
  private static QueueOrigin.Builder origin(CommandLog log, TopicImage topic) {
    return QueueOrigin.newBuilder()
        .setMirrorId(log.oneOf(topic.origin().getMirrorId(), 1L))
        .setCopied(log.random.nextBoolean())
        .setSourceRevision(log.random.nextInt(9))
        .setUsed(log.random.nextBoolean())
        .setConfigured(log.random.nextBoolean());
  }
}
