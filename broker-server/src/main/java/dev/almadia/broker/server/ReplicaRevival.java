// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.core.health.RepairHints;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.partition.core.producer.RemadeState;
import dev.almadia.broker.partition.core.segment.SegmentSummary;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.DataDirectory;
import dev.almadia.storage.SalvagedLog;
import dev.almadia.storage.SegmentDirectory;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.storage.StoreRepair;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The step of a repair for the replicas that would still not start, or never apply their logs. One
 * thread.
 */
final class ReplicaRevival {
  private final StoreRepair store;
  private final MetadataImage image;
  private final SegmentFiles segments;

  /** Other steps may keep more of a log, so a repair of anything else leaves its entries alone. */
  private final boolean isLastResort;

  private final Map<Long, String> causes = new TreeMap<>();
  private final Map<Long, String> losses = new TreeMap<>();

  ReplicaRevival(DataDirectory directory, StoreRepair store, MetadataImage image) {
    this.store = store;
    this.image = image;
    this.segments = SegmentDirectory.open(directory);
    this.isLastResort = store.journalDamage() == null && store.stateDamage() == null;
  }

  void run() {
    store
        .groups()
        .forEach((raftGroupId, group) -> {
          if (group.damage() != null && image.partitionOf(raftGroupId) != null) {
            causes.put(raftGroupId, group.damage());
          }
        });
    store.remakeStates(
        causes.keySet(), (id, log) -> log.lacksCheckpoint() ? remake(id, log) : null);
    if (isLastResort && store.revived().isEmpty()) {
      store.cutLogs(causes.keySet());
      store.remakeStates(
          segments.restore().keySet(),
          (id, log) -> !log.lacksCheckpoint() && log.lacksControl() ? remake(id, log) : null);
    }
  }

  /** What was wrong with the first replica that this step has changed; empty if there is none. */
  String damage() {
    return store.revived().stream()
        .findFirst()
        .map(id ->
            "the replica of "
                + Objects.requireNonNull(image.partitionOf(id)).resource()
                + " is damaged: "
                + causes.getOrDefault(id, "it cannot read an entry that may list segments"))
        .orElse("");
  }

  /** What a replica's new state may lack; empty if it keeps its state. */
  String lossOf(long raftGroupId) {
    return losses.getOrDefault(raftGroupId, "");
  }

  private byte @Nullable [] remake(long raftGroupId, SalvagedLog log) {
    PartitionOfTopic placed = image.partitionOf(raftGroupId);
    if (placed == null || !RepairHints.canRemakeState(placed)) {
      return null;
    }
    RemadeState state = new RemadeState(log.start(), log.checkpoint(), log::forEach);
    Map<String, Long> sizes = segments.restore().getOrDefault(raftGroupId, Map.of());
    List<String> unreadable =
        state.addSegments(
            sizes.keySet(), name -> summaryOf(raftGroupId, name, sizes.getOrDefault(name, 0L)));
    losses.put(
        raftGroupId,
        "it may forget producers' sequences, record ids, the outcomes of transactions and the progress of queues, and trimmed or aborted records may return"
            + (unreadable.isEmpty()
                ? ""
                : "; it loses the records of the unreadable segments " + unreadable));
    return state.checkpoint();
  }

  private @Nullable SegmentSummary summaryOf(long raftGroupId, String name, long bytes) {
    try {
      return SegmentSummary.read(
          name,
          bytes,
          (position, length) -> segments.read(raftGroupId, name, position, length),
          () -> true);
    } catch (StoreException e) {
      if (e.reason() != StoreException.Reason.CORRUPT && e.reason() != StoreException.Reason.IO) {
        throw e;
      }
      return null;
    }
  }
}
