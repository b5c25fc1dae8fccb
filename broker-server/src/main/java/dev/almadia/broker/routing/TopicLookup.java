// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.raft.shard.GroupView;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Finds topics by name. A topic that was just created may not have reached this broker yet. So a
 * broker that does not lead the metadata waits briefly before it reports an unknown topic.
 */
public final class TopicLookup {
  /** Longest wait; a follower of the metadata hears of a commit within a heartbeat. */
  private static final long WAIT_MS = 300;

  private final BrokerContext broker;

  public TopicLookup(BrokerContext broker) {
    this.broker = broker;
  }

  /** Gives the topic, at once if it is known here. */
  public CompletableFuture<TopicImage> find(String name, CallContext call) {
    if (TopicNames.isInternal(name)) {
      return Async.refused(
          Errors.invalid("topic", name, "is an internal topic; clients cannot use it"));
    }
    TopicImage topic = broker.image().topic(name);
    if (topic != null && call.topicId() != 0 && topic.topicId() != call.topicId()) {
      // One of the two brokers does not know yet that the topic was recreated.
      return Async.refused(TopicNames.notFound(broker.image(), name));
    }
    if (topic != null) {
      return CompletableFuture.completedFuture(topic);
    }
    Decision<Ok> nameCheck = TopicNames.check("topic", name);
    if (nameCheck.isRefused()) {
      return Async.refused(nameCheck.error());
    }
    if (call.hop() == Hop.FORWARDED || leadsMetadata()) {
      return Async.refused(TopicNames.notFound(broker.image(), name));
    }
    CompletableFuture<TopicImage> found = new CompletableFuture<>();
    findLater(name, RetryBudget.of(broker, call.deadline(), WAIT_MS), found);
    return found;
  }

  /**
   * Finds a topic, and also waits briefly for a partition that may just have been added. The result
   * may still lack the partition.
   */
  public CompletableFuture<TopicImage> find(String name, int partition, CallContext call) {
    return find(name, call).thenCompose(topic -> withPartition(topic, partition, call));
  }

  /** Finds a topic, and waits briefly for the highest of these partitions. */
  public CompletableFuture<TopicImage> find(
      String name, List<Integer> partitions, CallContext call) {
    return find(name, partitions.isEmpty() ? 0 : Collections.max(partitions), call);
  }

  /** The topic after a brief wait for the partition, if it lacks it. */
  public CompletableFuture<TopicImage> withPartition(
      TopicImage topic, int partition, CallContext call) {
    return partition < topic.partitions().size() || call.hop() == Hop.FORWARDED || leadsMetadata()
        ? CompletableFuture.completedFuture(topic)
        : awaitPartition(topic, partition, RetryBudget.of(broker, call.deadline(), WAIT_MS));
  }

  private CompletableFuture<TopicImage> awaitPartition(
      TopicImage topic, int partition, RetryBudget budget) {
    TopicImage now = broker.image().newest(topic);
    if (partition < now.partitions().size()) {
      return CompletableFuture.completedFuture(now);
    }
    long pauseMs = budget.nextPauseMs();
    if (pauseMs >= 0) {
      return Async.pause(broker, pauseMs)
          .thenCompose(unused -> awaitPartition(now, partition, budget));
    }
    return broker.isCutOff()
        ? Async.refused(Errors.noLeader(Router.METADATA, 0))
        : CompletableFuture.completedFuture(now);
  }

  private void findLater(String name, RetryBudget budget, CompletableFuture<TopicImage> found) {
    long pauseMs = budget.nextPauseMs();
    if (pauseMs < 0) {
      // A broker that is cut off cannot know what was created since.
      found.completeExceptionally(
          new BrokerException(
              broker.isCutOff()
                  ? Errors.noLeader(Router.METADATA, 0)
                  : TopicNames.notFound(broker.image(), name)));
      return;
    }
    Async.schedule(
        broker,
        () -> {
          TopicImage topic = broker.image().topic(name);
          if (topic != null) {
            found.complete(topic);
          } else {
            findLater(name, budget, found);
          }
        },
        pauseMs);
  }

  private boolean leadsMetadata() {
    GroupView view = broker.raft().view(MetadataImage.METADATA_GROUP);
    return view != null && view.leads();
  }
}
