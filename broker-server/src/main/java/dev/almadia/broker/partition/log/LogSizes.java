// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReadPool;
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
  public CompletableFuture<Map<Long, Long>> of(Collection<Long> raftGroups) {
    return afterMeasuring(missing(raftGroups), raftGroups);
  }

  /** Measures every log now. A partition needs a read only after a trim. */
  public CompletableFuture<Map<Long, Long>> current(List<Long> raftGroups) {
    return afterMeasuring(raftGroups, raftGroups);
  }

  private CompletableFuture<Map<Long, Long>> afterMeasuring(
      List<Long> missing, Collection<Long> raftGroups) {
    if (missing.isEmpty()) {
      return CompletableFuture.completedFuture(known(raftGroups));
    }
    // If the pool is full, readers come first, and the sizes stay as they are.
    return Async.watched(
            context.readPool().supply(() -> measure(missing)).thenCompose(this::refine))
        .handle((ok, full) -> known(raftGroups));
  }

  private List<Long> missing(Collection<Long> raftGroups) {
    long now = context.nanoTime();
    List<Long> missing = new ArrayList<>();
    synchronized (sizes) {
      for (long raftGroup : raftGroups) {
        Size size = sizes.get(raftGroup);
        if (missing.size() < MEASURED_MAX
            && (size == null || now - size.atNanos() >= FRESH_NANOS)) {
          missing.add(raftGroup);
        }
      }
    }
    return missing;
  }

  private Map<Long, Size> measure(List<Long> raftGroups) {
    Map<Long, Size> measured = new TreeMap<>();
    for (long raftGroup : raftGroups) {
      try {
        measured.put(raftGroup, new Size(measure(raftGroup), context.nanoTime()));
      } catch (StoreException | BrokerException | IllegalStateException e) {
        // The log was just trimmed, a segment is missing, or the store is closing. The previous
        // size stays.
        LOG.debug("cannot measure the log of Raft group {}", raftGroup, e);
      }
    }
    synchronized (sizes) {
      if (sizes.size() > KEPT_MAX) {
        sizes.clear();
      }
      sizes.putAll(measured);
    }
    return measured;
  }

  /** Corrects the sizes that need the object store. */
  private CompletableFuture<Void> refine(Map<Long, Size> measured) {
    ReadPool lane = context.readPool().newLane();
    return CompletableFuture.allOf(
        measured.entrySet().stream()
            .map(one -> refine(lane, one.getKey(), one.getValue().bytes()))
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<?> refine(ReadPool lane, long raftGroup, long estimate) {
    GroupView view = context.raft().view(raftGroup);
    if (view == null
        || raftGroup < MetadataImage.FIRST_PARTITION_RAFT_GROUP
        || !partitions.get(raftGroup).head().startsInObject(view)) {
      return CompletableFuture.completedFuture(estimate);
    }
    Partition partition = partitions.get(raftGroup);
    return partition
        .refine(lane, estimate, () -> partition.head().exactKeptBytes(view))
        .thenAccept(bytes -> {
          synchronized (sizes) {
            sizes.put(raftGroup, new Size(bytes, context.nanoTime()));
          }
        });
  }

  /** The size is exact for partitions, and the store's estimate for other Raft groups. */
  private long measure(long raftGroup) {
    GroupView view = context.raft().view(raftGroup);
    return view == null || raftGroup < MetadataImage.FIRST_PARTITION_RAFT_GROUP
        ? partitions.parts.store().logBytes(raftGroup)
        : partitions.get(raftGroup).sizeBytes(view);
  }

  private Map<Long, Long> known(Collection<Long> raftGroups) {
    Map<Long, Long> found = new TreeMap<>();
    synchronized (sizes) {
      for (long raftGroup : raftGroups) {
        Size size = sizes.get(raftGroup);
        if (size != null) {
          found.put(raftGroup, size.bytes());
        }
      }
    }
    return found;
  }
}
