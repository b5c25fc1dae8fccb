// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.core.repair.CopyChoice;
import dev.almadia.broker.partition.core.repair.DamageTexts;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.DigestReplicaRequest;
import dev.almadia.internal.v1.DigestReplicaResponse;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.LogExtent;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.Probe;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.ErrorReason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Examines the damaged entries of local replicas, and tells their offsets. Read pool only, unless a
 * method says otherwise.
 */
public final class DamagedLogs {
  private static final long PROBE_BYTES = 2 << 20;
  private static final long SURVEYED_RANGES_MAX = 1000;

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
    return damage.isEmpty()
        ? List.of()
        : damage.stream()
            .map(one -> rangeOf(one, nextOffsets.getOrDefault(raftGroupId, Map.of())))
            .toList();
  }

  private DamagedRange rangeOf(Damage damage, Map<Long, Long> known) {
    GroupView view = broker.raft().view(damage.groupId());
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

  /** Gathers what identifies unreadable entries. */
  public CopyChoice newChoice(Damage found) {
    long raftGroupId = found.groupId();
    // The known range may go on behind the probe, and the headers in it may be unreadable.
    Damage whole =
        broker.raft().damage(raftGroupId).stream()
            .filter(one -> one.fromIndex() <= found.fromIndex() && found.toIndex() <= one.toIndex())
            .findFirst()
            .orElse(found);
    GroupView view = broker.raft().view(raftGroupId);
    EntryId witness = new EntryId(termAt(raftGroupId, whole.toIndex() + 1), whole.toIndex() + 1);
    if (witness.term() == 0
        && view != null
        && view.durableIndex() == view.lastIndex()
        && view.lastIndex() >= found.toIndex()) {
      witness = new EntryId(view.lastTerm(), view.lastIndex());
    }
    return new CopyChoice(
        found,
        new CopyChoice.Own(
            termAt(raftGroupId, whole.fromIndex() - 1),
            witness.term() > 0 ? witness.term() : store.term(raftGroupId),
            witness,
            termOf(raftGroupId, view),
            commitIndexOf(raftGroupId, view)));
  }

  long termOf(long raftGroupId, @Nullable GroupView view) {
    return view == null ? store.term(raftGroupId) : view.term();
  }

  /** Beyond the durable index, the store may still hold entries that were replaced. */
  long commitIndexOf(long raftGroupId, @Nullable GroupView view) {
    return view == null
        ? store.extent(raftGroupId).map(LogExtent::commitIndex).orElse(0L)
        : Math.min(view.commitIndex(), view.durableIndex());
  }

  /**
   * Adds all damage of a replica to the outcome of its digest, which ends at the first. Any thread.
   */
  public CompletableFuture<DigestReplicaResponse> withAllDamage(
      DigestReplicaRequest request, CompletableFuture<DigestReplicaResponse> digest) {
    return !request.getAllDamage()
        ? digest
        : Async.decided(digest)
            .thenCompose(outcome -> {
              boolean isCorrupt =
                  outcome.isRefused()
                      && outcome.error().reason() == ErrorReason.ERROR_REASON_DATA_CORRUPTION;
              if (!isCorrupt && broker.raft().damage(request.getGroupId()).isEmpty()) {
                return digest;
              }
              return broker
                  .readPool()
                  .supply(() -> survey(request))
                  .thenCompose(found ->
                      found.isEmpty()
                          ? digest
                          : Async.refused(
                              BrokerError.of(
                                  ErrorReason.ERROR_REASON_DATA_CORRUPTION,
                                  "The replica on broker "
                                      + broker.brokerId()
                                      + " is damaged: it cannot read "
                                      + DamageTexts.of(found),
                                  "broker_id",
                                  broker.brokerId(),
                                  "group_id",
                                  request.getGroupId())));
            });
  }

  /** Keeps its own list, because repairs end the known ranges while it reads. */
  private List<DamagedRange> survey(DigestReplicaRequest request) {
    List<DamagedRange> found = new ArrayList<>();
    for (long index = request.getFromIndex();
        index <= request.getToIndex() && !broker.isStopping(); ) {
      Probe probe = probe(request.getGroupId(), index, request.getToIndex());
      probe.damage().stream()
          .limit(SURVEYED_RANGES_MAX - found.size())
          .map(one -> rangeOf(one, edgesOf(one, Map.of())))
          .forEach(found::add);
      index = probe.nextIndex();
    }
    return found;
  }

  private void locate(long raftGroupId) {
    Map<Long, Long> before = nextOffsets.getOrDefault(raftGroupId, Map.of());
    Map<Long, Long> found = new HashMap<>();
    for (Damage damage : broker.raft().damage(raftGroupId)) {
      found.putAll(edgesOf(damage, before));
    }
    nextOffsets.compute(raftGroupId, (id, old) -> found.isEmpty() ? null : found);
  }

  private Map<Long, Long> edgesOf(Damage damage, Map<Long, Long> before) {
    long raftGroupId = damage.groupId();
    Map<Long, Long> found = new HashMap<>();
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
    return found;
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
