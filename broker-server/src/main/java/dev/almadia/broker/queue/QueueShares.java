// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.cluster.LaneLimit;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.QueueErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Keeps one principal's queue groups from using up a limit that others share. The metadata leader
 * asks it before it proposes. Any thread.
 */
final class QueueShares {
  /** What the groups use of a limit, and what a change adds for its owner. */
  private record Count(long used, long held, long more) {
    /** A first request may take the rest, but only if it is small. */
    boolean fits(long limit) {
      return FairShares.admits(limit, used, more > limit / 8 ? Math.max(1, held) : held, more);
    }
  }

  private final BrokerContext broker;
  private final QueueRights rights;

  /** The groups that are proposed and may not be in the metadata yet, by call. */
  private final Map<Object, StoredQueueGroup> proposed = new LinkedHashMap<>();

  QueueShares(BrokerContext broker) {
    this.broker = broker;
    this.rights = new QueueRights(broker);
    broker
        .memory()
        .watch(
            "queue groups",
            "delete unused ones with 'almadia queues delete'",
            () -> usage(QueueImage.GROUPS_MAX, group -> 1));
    broker
        .memory()
        .watch(
            LaneLimit.RESOURCE,
            LaneLimit.REMEDY,
            () ->
                usage(
                    LaneLimit.of(broker.memory(), broker.image()),
                    group -> LaneLimit.lanesOf(broker.image(), group)));
  }

  private FairShares.Usage usage(long limit, ToLongFunction<StoredQueueGroup> size) {
    FairShares shares = new FairShares(limit);
    broker
        .image()
        .queueGroups()
        .values()
        .forEach(group -> shares.add(group.getOwner(), size.applyAsLong(group)));
    return shares.usage();
  }

  /**
   * Throws if the group grows beyond its owner's share. Otherwise it counts until {@link #release}.
   */
  synchronized void reserve(Object call, StoredQueueGroup next, Caller caller) {
    proposed.remove(call);
    MetadataImage image = broker.image();
    Count lanes = count(image, next, group -> LaneLimit.lanesOf(image, group));
    check(next, lanes, LaneLimit.of(broker.memory(), image), LaneLimit.RESOURCE, LaneLimit.REMEDY);
    Caller client = rights.clientOf(caller);
    if (client.kind() != Caller.Kind.ANONYMOUS) {
      check(
          next,
          count(image, next, group -> 1),
          QueueImage.GROUPS_MAX,
          "queue groups",
          "delete unused ones");
      next.getQueuesList().stream()
          .map(StoredQueue::getTopic)
          .filter(topic -> !rights.manages(client, topic))
          .forEach(topic -> checkTopic(image, next, topic, client));
    }
    proposed.put(call, next);
  }

  synchronized void release(Object call) {
    proposed.remove(call);
  }

  private void checkTopic(MetadataImage image, StoredQueueGroup next, String topic, Caller client) {
    Predicate<StoredQueueGroup> reads = group -> QueueImage.queueOf(group, topic) != null;
    String where =
        " on topic '"
            + (broker.access().visibleTo(client).seesTopic(topic) ? topic : TopicNames.HIDDEN)
            + "'";
    check(
        next,
        count(image, next, group -> reads.test(group) ? 1 : 0),
        QueueImage.TOPIC_QUEUES_MAX,
        "queues" + where,
        "delete unused ones");
    check(
        next,
        count(
            image,
            next,
            group ->
                reads.test(group) ? QueueImage.withDefaults(group.getConfig()).getMaxOpen() : 0),
        QueueImage.OPEN_MAX,
        "open records" + where,
        "lower max_open of this or another queue group");
  }

  private Count count(
      MetadataImage image, StoredQueueGroup next, ToLongFunction<StoredQueueGroup> size) {
    StoredQueueGroup old = image.queueGroups().get(next.getGroup());
    long more = size.applyAsLong(next) - (old == null ? 0 : size.applyAsLong(old));
    if (more <= 0) {
      return new Count(0, 0, more);
    }
    Map<String, StoredQueueGroup> all = new HashMap<>(image.queueGroups());
    for (StoredQueueGroup group : proposed.values()) {
      // Only one of the proposals for a group wins.
      if (!group.getGroup().equals(next.getGroup())) {
        all.merge(group.getGroup(), group, BinaryOperator.maxBy(Comparator.comparingLong(size)));
      }
    }
    return new Count(
        all.values().stream().mapToLong(size).sum(),
        all.values().stream()
            .filter(group -> group.getOwner().equals(next.getOwner()))
            .mapToLong(size)
            .sum(),
        more);
  }

  private static void check(
      StoredQueueGroup next, Count count, long limit, String resource, String remedy) {
    if (!count.fits(limit)) {
      throw new BrokerException(
          QueueErrors.beyondShare(next.getGroup(), resource, count.held, limit, remedy));
    }
  }
}
