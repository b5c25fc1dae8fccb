// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds topics by name. Any thread; nothing blocks.
 *
 * <p>A topic or partition that was just created may not have reached this broker yet. So a miss
 * counts only after a {@link MetadataBarrier}, and without one the error is retryable.
 */
public final class TopicLookup {
  private final BrokerContext broker;

  public TopicLookup(BrokerContext broker) {
    this.broker = broker;
  }

  /** Gives the topic, at once if it is known here. */
  public CompletableFuture<TopicImage> find(String name, CallContext call) {
    return find(name, 0, call);
  }

  /** Finds a topic. If the result lacks the partition, the partition does not exist. */
  public CompletableFuture<TopicImage> find(String name, int partition, CallContext call) {
    if (TopicNames.isInternal(name)) {
      return Async.refused(
          Errors.invalid("topic", name, "is an internal topic; clients cannot use it"));
    }
    TopicImage known = topicIn(broker.image(), name, call);
    if (known != null && partition < known.partitions().size()) {
      return CompletableFuture.completedFuture(known);
    }
    Decision<Ok> nameCheck = TopicNames.check("topic", name);
    if (nameCheck.isRefused()) {
      return Async.refused(nameCheck.error());
    }
    return imageWith(name, partition, call)
        .thenCompose(image -> {
          TopicImage topic = topicIn(image, name, call);
          return topic == null
              ? Async.refused(TopicNames.notFound(image, name))
              : CompletableFuture.completedFuture(topic);
        });
  }

  /** Finds a topic. Those of these partitions that the result lacks do not exist. */
  public CompletableFuture<TopicImage> find(
      String name, List<Integer> partitions, CallContext call) {
    return find(name, partitions.isEmpty() ? 0 : Collections.max(partitions), call);
  }

  /** The newest state of a topic. If it lacks the partition, the partition does not exist. */
  public CompletableFuture<TopicImage> withPartition(
      TopicImage topic, int partition, CallContext call) {
    return imageWith(topic.name(), partition, call.about(topic.topicId()))
        .thenApply(image -> image.newest(topic));
  }

  /** An image that has the partition, or proves that it does not exist. Internal topics count. */
  public CompletableFuture<MetadataImage> imageWith(String name, int partition, CallContext call) {
    Predicate<MetadataImage> knows = image -> knows(image, name, partition, call);
    if (call.hop() == Hop.FORWARDED && call.topicId() != 0) {
      // The sender has seen the partition, and retries. A wait here could reorder its writes.
      MetadataImage image = broker.image();
      return knows.test(image)
          ? CompletableFuture.completedFuture(image)
          : Async.refused(Retryable.metadataBehind());
    }
    return broker.imageWith(knows, call.deadline());
  }

  private static boolean knows(MetadataImage image, String name, int partition, CallContext call) {
    TopicImage topic = topicIn(image, name, call);
    if (topic != null) {
      return partition < topic.partitions().size();
    }
    // A topic's id is the revision of its creation, so a later image without it has deleted it.
    return call.topicId() == 0 ? !TopicNames.isValid(name) : image.revision() >= call.topicId();
  }

  /** A call that is bound to a topic id does not mean another topic of that name. */
  private static @Nullable TopicImage topicIn(MetadataImage image, String name, CallContext call) {
    TopicImage topic = image.topic(name);
    return topic != null && call.topicId() != 0 && topic.topicId() != call.topicId() ? null : topic;
  }
}
