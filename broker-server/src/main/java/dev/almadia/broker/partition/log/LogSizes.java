// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the size of local logs, and caches each size for ten seconds. Any thread; measuring runs
 * on the read pool.
 */
public final class LogSizes {
  private static final Logger LOG = LoggerFactory.getLogger(LogSizes.class);

  private static final long FRESH_NANOS = 10_000_000_000L;

  /** Logs measured per request; the next request measures the rest. */
  private static final int MEASURED_MAX = 500;

  /** Far more than one broker leads; beyond it the cache is cleared. */
  private static final int KEPT_MAX = 100_000;

  private final BrokerContext context;
  private final LocalPartitions partitions;

  /** Guarded by itself. */
  private final Map<Long, Size> sizes = new TreeMap<>();

  private record Size(long bytes, long atNanos) {}

  public LogSizes(LocalPartitions partitions) {
    this.context = partitions.broker;
    this.partitions = partitions;
  }

  /** Log sizes in bytes by Raft group, without those of unknown size. Never fails. */
  public CompletableFuture<Map<Long, Long>> of(Collection<Long> groups) {
    return afterMeasuring(missing(groups), groups);
  }

  /** Like {@link #of}, but measures every log. A partition needs a read only after a trim. */
  public CompletableFuture<Map<Long, Long>> current(List<Long> groups) {
    return afterMeasuring(groups, groups);
  }

  private CompletableFuture<Map<Long, Long>> afterMeasuring(
      List<Long> missing, Collection<Long> groups) {
    if (missing.isEmpty()) {
      return CompletableFuture.completedFuture(known(groups));
    }
    // If the pool is full, readers come first, and the sizes stay as they are.
    return context
        .readPool()
        .supply(
            () -> {
              measure(missing);
              return known(groups);
            })
        .exceptionally(full -> known(groups));
  }

  private List<Long> missing(Collection<Long> groups) {
    long now = context.nanoTime();
    List<Long> missing = new ArrayList<>();
    synchronized (sizes) {
      for (long group : groups) {
        Size size = sizes.get(group);
        if (missing.size() < MEASURED_MAX
            && (size == null || now - size.atNanos() >= FRESH_NANOS)) {
          missing.add(group);
        }
      }
    }
    return missing;
  }

  private void measure(List<Long> groups) {
    Map<Long, Size> measured = new TreeMap<>();
    for (long group : groups) {
      try {
        measured.put(group, new Size(measure(group), context.nanoTime()));
      } catch (StoreException | IllegalStateException e) {
        // The log was just trimmed, or the store is closing. The previous size stays.
        LOG.debug("cannot measure the log of Raft group {}", group, e);
      }
    }
    synchronized (sizes) {
      if (sizes.size() > KEPT_MAX) {
        sizes.clear();
      }
      sizes.putAll(measured);
    }
  }

  /** The size is exact for partitions, and the store's estimate for other Raft groups. */
  private long measure(long group) {
    GroupView view = context.groups().view(group);
    return view == null || group < MetadataImage.FIRST_PARTITION_GROUP
        ? partitions.parts.store().logBytes(group)
        : partitions.get(group).sizeBytes(view);
  }

  private Map<Long, Long> known(Collection<Long> groups) {
    Map<Long, Long> found = new TreeMap<>();
    synchronized (sizes) {
      for (long group : groups) {
        Size size = sizes.get(group);
        if (size != null) {
          found.put(group, size.bytes());
        }
      }
    }
    return found;
  }
}
