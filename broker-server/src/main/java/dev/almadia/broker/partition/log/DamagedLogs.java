// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.Probe;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.DamagedRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Examines the damaged entries of local replicas, and tells their offsets. Read pool only, unless a
 * method says otherwise.
 */
public final class DamagedLogs {
  private static final long PROBE_BYTES = 2 << 20;

  private final BrokerContext broker;
  private final LogStore store;

  /**
   * By Raft group and index: the offsets at the edges of the ranges. A report must not wait for a
   * failing disk, so they are looked up with each probe.
   */
  private final Map<Long, Map<Long, Long>> nextOffsets = new ConcurrentHashMap<>();

  DamagedLogs(BrokerContext broker, LogStore store) {
    this.broker = broker;
    this.store = store;
  }

  /** The known damage of a replica. Unknown offsets are those of the whole log. Any thread. */
  public List<DamagedRange> ranges(long raftGroupId) {
    List<Damage> damage = broker.raft().damage(raftGroupId);
    return damage.isEmpty() ? List.of() : damage.stream().map(this::rangeOf).toList();
  }

  /** The range with its offsets, as far as the last probe has found them. Any thread. */
  public DamagedRange rangeOf(Damage damage) {
    GroupView view = broker.raft().view(damage.groupId());
    Map<Long, Long> known = nextOffsets.getOrDefault(damage.groupId(), Map.of());
    long fromOffset =
        known.getOrDefault(damage.fromIndex() - 1, view == null ? 0 : view.logStartOffset());
    long toOffset = known.getOrDefault(damage.toIndex(), view == null ? 0 : view.highWatermark());
    return DamagedRange.newBuilder()
        .setFirstIndex(damage.fromIndex())
        .setLastIndex(damage.toIndex())
        .setFromOffset(fromOffset)
        .setToOffset(Math.max(fromOffset, toOffset))
        .setCause(damage.cause())
        .build();
  }

  /** Drops what was looked up for a replica whose damage has ended. Any thread. */
  public void forget(long raftGroupId) {
    nextOffsets.remove(raftGroupId);
  }

  /** Reads the first of these entries from the device, and corrects the known ranges. */
  public Probe probe(long raftGroupId, long fromIndex, long toIndex) {
    Probe probe;
    try {
      probe = store.probe(raftGroupId, fromIndex, toIndex, PROBE_BYTES);
    } catch (StoreException e) {
      broker.raft().report(raftGroupId, e);
      throw new BrokerException(Errors.throttled("store", 0));
    }
    broker.raft().setDamage(raftGroupId, fromIndex, probe.nextIndex() - 1, probe.damage());
    locate(raftGroupId);
    return probe;
  }

  private void locate(long raftGroupId) {
    Map<Long, Long> before = nextOffsets.getOrDefault(raftGroupId, Map.of());
    Map<Long, Long> found = new HashMap<>();
    for (Damage damage : broker.raft().damage(raftGroupId)) {
      long prevIndex = damage.fromIndex() - 1;
      for (long edge : List.of(prevIndex, damage.toIndex())) {
        Long offset = before.containsKey(edge) ? before.get(edge) : nextOffset(raftGroupId, edge);
        if (offset == null && edge != prevIndex) {
          offset = nextOffset(raftGroupId, edge + 1);
        }
        if (offset != null) {
          found.put(edge, offset);
        }
      }
    }
    nextOffsets.compute(raftGroupId, (id, old) -> found.isEmpty() ? null : found);
  }

  private @Nullable Long nextOffset(long raftGroupId, long index) {
    EntryHeader header = header(raftGroupId, index);
    return header == null ? null : header.nextOffset();
  }

  /** The term of a stored entry; 0 if its header is unreadable or absent. */
  public long termAt(long raftGroupId, long index) {
    EntryHeader header = header(raftGroupId, index);
    return header == null ? 0 : header.term();
  }

  /** The header of a stored entry; null if it is unreadable or absent. */
  public @Nullable EntryHeader header(long raftGroupId, long index) {
    try {
      return index < 1 ? null : store.header(raftGroupId, index);
    } catch (StoreException e) {
      broker.raft().report(raftGroupId, e);
      return null;
    }
  }
}
