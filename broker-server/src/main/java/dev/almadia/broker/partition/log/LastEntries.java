// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.internal.v1.GetReplicasResponse;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads the last durable entry of local replicas. Any thread; reads run on the read pool. */
public final class LastEntries {
  /** The problem of a replica that is only slow. All versions report this text. */
  public static final String BEING_WRITTEN = "its log is being written at the moment";

  private final LocalPartitions partitions;

  public LastEntries(LocalPartitions partitions) {
    this.partitions = partitions;
  }

  /** Adds to each report the term of the last durable entry, and the offset after it. */
  public CompletableFuture<GetReplicasResponse> addTo(GetReplicasResponse.Builder answer) {
    return partitions
        .broker
        .readPool()
        .supply(() -> {
          answer.getReplicasBuilderList().forEach(this::look);
          return answer.build();
        });
  }

  /** The offset after the last entry of each held replica, by Raft group. */
  public CompletableFuture<Map<Long, Long>> endsOfHeld(List<GroupView> views) {
    return partitions
        .broker
        .readPool()
        .supply(() -> {
          Map<Long, Long> ends = new TreeMap<>();
          for (GroupView view : views) {
            EntryHeader last = lastReadable(view.groupId(), view.firstIndex(), view.lastIndex());
            ends.put(
                view.groupId(),
                Math.max(
                    view.highWatermark(),
                    last == null ? view.logStartOffset() : last.nextOffset()));
          }
          return ends;
        });
  }

  private void look(ReplicaReport.Builder report) {
    long raftGroupId = report.getGroupId();
    if (report.getConfig().isEmpty()) {
      // It did not start, so only the store knows its log.
      partitions
          .parts
          .store()
          .extent(raftGroupId)
          .ifPresent(log -> report.setFirstIndex(log.firstIndex()).setLastIndex(log.lastIndex()));
    } else if (report.getProblem().isEmpty() && report.getDurableIndex() < report.getLastIndex()) {
      report.setProblem(BEING_WRITTEN);
      return;
    }
    EntryHeader last = lastReadable(raftGroupId, report.getFirstIndex(), report.getLastIndex());
    if (last != null) {
      report.setLastTerm(Math.max(report.getLastTerm(), last.term()));
    }
    report.setEndOffset(
        Math.max(
            report.getHighWatermark(),
            last == null ? report.getLogStartOffset() : last.nextOffset()));
  }

  /**
   * The last header, or one before the damage at the end; null if none is found. An end that is too
   * low only makes consumer groups repeat records.
   */
  private @Nullable EntryHeader lastReadable(long raftGroupId, long firstIndex, long lastIndex) {
    for (long back = 0; lastIndex - back >= Math.max(1, firstIndex); back += 1 + back / 4) {
      try {
        return partitions.parts.store().header(raftGroupId, lastIndex - back);
      } catch (StoreException e) {
        if (e.reason() == StoreException.Reason.INACCESSIBLE) {
          throw StoreFailures.inaccessible(e, partitions.broker.brokerId());
        }
        partitions.broker.raft().report(raftGroupId, e);
      }
    }
    return null;
  }
}
