// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicDedup;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.recordid.DedupSetting;
import dev.almadia.broker.partition.core.recordid.PartitionRecordIds;
import dev.almadia.broker.routing.BrokerContext;
import io.micrometer.core.instrument.Counter;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives each partition of a broker its window and its room for record ids. Any thread.
 *
 * <p>Nobody has planned memory for the default window, so it must neither refuse a write nor take
 * the room of other state. The replicas that currently get ids therefore share a fixed part of the
 * pool equally, and one that has used its share forgets its oldest ids.
 */
final class IdWindows {
  private static final Logger LOG = LoggerFactory.getLogger(IdWindows.class);

  /** Default windows share one part in so many of the memory for stored state. */
  private static final int POOL_PARTS = 8;

  /** Every write asks for its share, so the replicas are counted only so often. */
  private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Further topics get no warning until the broker restarts. */
  private static final int WARNED_TOPICS_MAX = 100;

  private final LocalPartitions shared;
  private final BrokerContext broker;
  private final Collection<Partition> replicas;
  private final Counter dropped;
  private final Set<Long> warned = ConcurrentHashMap.newKeySet();

  // Any shard's thread samples them; two at once only repeat the work.
  private volatile int shareIds;
  private volatile long sampledNanos;

  /** The window of one topic, and the room of each of its partitions. */
  record Window(DedupSetting setting, long agingMs, int idsMax, boolean isElastic) {
    PartitionRecordIds.Limits at(long nowMs) {
      return new PartitionRecordIds.Limits(setting, nowMs, agingMs, idsMax, isElastic);
    }
  }

  IdWindows(LocalPartitions shared, Collection<Partition> replicas) {
    this.shared = shared;
    this.broker = shared.broker;
    this.replicas = replicas;
    this.dropped = Metric.RECORD_IDS_DROPPED.counter(broker.meters());
  }

  Window of(TopicImage topic) {
    MetadataImage image = broker.image();
    long windowMs = TopicDedup.windowMs(topic, image);
    boolean isDefault = TopicDedup.hasDefault(topic, image);
    return new Window(
        new DedupSetting(topic.revision(), windowMs),
        broker.agingMillis(windowMs),
        isDefault ? share() : shared.limits.recordIdsMax(),
        isDefault);
  }

  private int share() {
    long nowNanos = broker.nanoTime();
    if (shareIds == 0 || nowNanos - sampledNanos > SAMPLE_NANOS) {
      sampledNanos = nowNanos;
      long sinceMs = broker.wallMillis() - TopicDedup.DEFAULT_WINDOW_MS;
      long users = replicas.stream().filter(one -> one.memory().hasIdsSince(sinceMs)).count();
      long bytes = broker.memory().of(Bound.STATE).limit() / POOL_PARTS / Math.max(1, users);
      shareIds = Math.min(shared.limits.recordIdsMax(), PartitionRecordIds.idsWithin(bytes));
    }
    return shareIds;
  }

  /** Counts ids that a default window forgets before their time, and warns once per topic. */
  void noteDropped(TopicImage topic, int ids) {
    if (ids == 0) {
      return;
    }
    dropped.increment(ids);
    if (warned.size() < WARNED_TOPICS_MAX && warned.add(topic.topicId())) {
      LOG.warn(
          "topic {} gets more record ids than its default window holds, so each partition remembers"
              + " only the newest {}; to have a guaranteed time, set its dedup.window",
          topic.name(),
          shareIds);
    }
  }
}
