// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import dev.almadia.broker.config.CacheSize;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.segment.RollRules;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.RangeCache;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.storage.SegmentFiles;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The segment files of this broker, its object store, and the memory for their indexes. Any thread.
 */
public final class LocalSegments {
  private static final int CHUNK_BYTES_MIN = 256;

  /** Something in memory that can be made again. */
  interface Cached {
    int memoryBytes();

    /** It was dropped to make room. */
    default void evicted() {}
  }

  private final SegmentFiles files;
  private final SegmentLimits limits;
  private final Map<Long, SegmentShelf> shelves = new ConcurrentSkipListMap<>();
  final Counter damaged;
  final Counter lostObjects;
  final RangeCache ranges;
  private final Bucket bucket;
  private final AppliedEntries.Budget applied;

  /** Indexes of segments, and the keys of logs. The least recently used is dropped. */
  final Cache<Object, Cached> cache;

  /** Finds the files that are on the disk. */
  public LocalSegments(
      BrokerContext broker, SegmentFiles files, SegmentLimits limits, Bucket bucket) {
    MeterRegistry meters = broker.meters();
    this.cache = newCache(CacheSize.INDEXES_AND_KEYS.bytes(broker.memory()));
    broker
        .memory()
        .countCache(() -> cache.asMap().values().stream().mapToLong(Cached::memoryBytes).sum());
    this.bucket = bucket;
    this.applied =
        new AppliedEntries.Budget(
            Math.min(limits.bytes(), broker.memory().forOpenSegments() / 2),
            RollRules.measuredBytes(limits) / 4 * 5);
    this.ranges = new RangeCache(broker, bucket, Math.max(CHUNK_BYTES_MIN, limits.blockBytes()));
    this.lostObjects = Metric.OBJECTS_LOST.counter(meters);
    this.files = files;
    this.limits = limits;
    this.damaged = Metric.SEGMENTS_DAMAGED.counter(meters);
    files.restore().forEach((raftGroupId, sizes) -> sizes.forEach(shelf(raftGroupId)::add));
    Metric.SEGMENTS.read(
        meters, this, all -> all.shelves.values().stream().mapToInt(SegmentShelf::size).sum());
    Metric.SEGMENT_BYTES.read(meters, this, LocalSegments::bytes);
  }

  /** The newest entry stays even if it exceeds the limit alone. */
  private static Cache<Object, Cached> newCache(long bytesMax) {
    return CacheBuilder.newBuilder()
        .concurrencyLevel(1)
        .maximumWeight(bytesMax)
        .<Object, Cached>weigher((key, value) -> (int) Math.min(bytesMax, value.memoryBytes()))
        .removalListener(removal -> {
          if (removal.wasEvicted() && removal.getValue() != null) {
            removal.getValue().evicted();
          }
        })
        .build();
  }

  public SegmentFiles files() {
    return files;
  }

  public Bucket bucket() {
    return bucket;
  }

  /** The memory for entries on their way to open segments. */
  public AppliedEntries.Budget applied() {
    return applied;
  }

  public SegmentLimits limits() {
    return limits;
  }

  public SegmentShelf shelf(long raftGroupId) {
    return shelves.computeIfAbsent(raftGroupId, _ -> new SegmentShelf());
  }

  /** The Raft groups that have or should have files. Removing one forgets its shelf. */
  public Set<Long> raftGroups() {
    return shelves.keySet();
  }

  /** The size of all files. */
  public long bytes() {
    return shelves.values().stream().mapToLong(SegmentShelf::bytes).sum();
  }
}
