// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.QueueErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.transport.grpc.CallContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Finds queue groups and queues by the names that a client gave. Any thread; nothing blocks. */
final class QueueLookup {
  private final BrokerContext broker;
  private final TopicLookup topics;

  QueueLookup(BrokerContext broker) {
    this.broker = broker;
    this.topics = new TopicLookup(broker);
  }

  Decision<Ok> check(String group) {
    return GroupNames.check("group", group);
  }

  /** Returns an image that has the group. */
  CompletableFuture<MetadataImage> find(String group, CallContext call) {
    Predicate<MetadataImage> hasGroup = image -> image.queueGroups().containsKey(group);
    return Async.ifAccepted(check(group), ok -> broker.imageWith(hasGroup, call.deadline()))
        .thenCompose(image ->
            hasGroup.test(image)
                ? CompletableFuture.completedFuture(image)
                : Async.refused(QueueErrors.notFound(group)));
  }

  /** Finds a queue whose topic has these partitions. */
  CompletableFuture<QueueImage> find(
      String group, String topic, List<Integer> partitions, CallContext call) {
    return Async.ifAccepted(check(group), ok -> topics.find(topic, partitions, call))
        .thenCompose(known -> queue(group, topic, call))
        .thenApply(queue -> {
          int count = queue.topic().partitions().size();
          for (int partition : partitions) {
            if (partition < 0 || partition >= count) {
              throw new BrokerException(Errors.partitionNotFound(topic, partition, count));
            }
          }
          return queue;
        });
  }

  BrokerError notFound(String group, String topic) {
    return broker.image().queueGroups().containsKey(group)
        ? QueueErrors.notFound(group, topic)
        : QueueErrors.notFound(group);
  }

  private CompletableFuture<QueueImage> queue(String group, String topic, CallContext call) {
    QueueImage known = QueueImage.find(broker.image(), group, topic);
    if (known != null) {
      return CompletableFuture.completedFuture(known);
    }
    return broker
        .imageWith(image -> QueueImage.find(image, group, topic) != null, call.deadline())
        .thenCompose(image -> {
          QueueImage queue = QueueImage.find(image, group, topic);
          return queue == null
              ? Async.refused(notFound(group, topic))
              : CompletableFuture.completedFuture(queue);
        });
  }
}
