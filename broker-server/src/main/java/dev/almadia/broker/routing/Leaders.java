// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Forwarder;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import org.jspecify.annotations.Nullable;

/**
 * The services needed to reach partition leaders.
 *
 * @param retryMs longest time for which a call is retried
 */
public record Leaders(BrokerContext broker, Router router, Forwarder forwarder, long retryMs) {
  /** A budget for a call with this deadline. */
  public RetryBudget budget(@Nullable Deadline deadline) {
    return RetryBudget.of(broker, deadline, retryMs);
  }

  /**
   * Where a call about a partition is done. Refused if the topic was deleted, and created again by
   * the same name: that is another topic than the caller meant.
   */
  public Route route(TopicImage topic, int partition, Hop hop) {
    if (partition >= topic.partitions().size()) {
      // The topic may have grown since, but the caller's image lacks the partition.
      return new Route.Refused(
          Errors.partitionNotFound(topic.name(), partition, topic.partitions().size()));
    }

    TopicImage now = broker.image().topic(topic.name());
    return now != null && now.topicId() != topic.topicId()
        ? new Route.Refused(TopicNames.notFound(broker.image(), topic.name()))
        : router.route(topic.name(), partition, hop);
  }

  /** Where a call about the partition with this Raft group is done. */
  public Route route(long raftGroupId, Hop hop) {
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(raftGroupId);
    return known == null
        ? new Route.Refused(LeaderReads.noLeader(broker, raftGroupId))
        : route(known.topic(), known.partition().partition(), hop);
  }

  /** Prepares a call that forwards this request. */
  public <Q, R> UnaryLeaderCall<Q, R> unary(
      MethodDescriptor<Q, R> method, Q request, Forwarder.Effect effect) {
    return new UnaryLeaderCall<>(broker, forwarder, method, request, effect);
  }

  /** The destination for a call about this topic id, not about a later topic of the same name. */
  public static Forwarder.Destination at(int brokerId, TopicImage topic) {
    return new Forwarder.Destination(brokerId, topic.topicId(), null);
  }
}
