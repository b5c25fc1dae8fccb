// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.internal.v1.GetReplicasResponse;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.store.StoreException;
import java.util.concurrent.CompletableFuture;

/** Reads the last durable entry of local replicas. Any thread; reads run on the read pool. */
public final class LastEntries {
  private final LocalPartitions partitions;

  public LastEntries(LocalPartitions partitions) {
    this.partitions = partitions;
  }

  /** Adds to each report the term of the last durable entry, and the offset after it. */
  public CompletableFuture<GetReplicasResponse> addTo(GetReplicasResponse.Builder answer) {
    return partitions
        .broker
        .readPool()
        .supply(
            () -> {
              answer.getReplicasBuilderList().forEach(this::look);
              return answer.build();
            });
  }

  /** Marks a replica whose last entry cannot be read, so that recovery does not choose it. */
  private void look(ReplicaReport.Builder report) {
    long last = report.getDurableIndex();
    if (!report.getProblem().isEmpty()) {
      return;
    }
    if (last < report.getLastIndex()) {
      report.setProblem("its log is being written at the moment");
    } else if (last < Math.max(1, report.getFirstIndex())) {
      report.setEndOffset(report.getLogStartOffset()); // empty, or cut up to its end
    } else {
      try {
        EntryHeader header = partitions.parts.store().header(report.getGroupId(), last);
        report.setLastTerm(header.term()).setEndOffset(header.nextOffset());
      } catch (StoreException e) {
        report.setProblem(String.valueOf(e.getMessage()));
      }
    }
  }
}
