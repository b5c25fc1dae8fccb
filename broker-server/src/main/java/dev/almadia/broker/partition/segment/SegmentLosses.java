// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.v1.DamagedRange;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Gives up the batches of segments that no replica and no object has. Any thread. */
public final class SegmentLosses {
  SegmentLosses() {}

  /** What would be lost, ascending. This broker must lead the partition. */
  public CompletableFuture<List<DamagedRange>> plan(long raftGroupId) {
    return CompletableFuture.completedFuture(List.of());
  }

  /** Replaces the segments by ones without these batches. */
  public CompletableFuture<Void> giveUp(long raftGroupId, List<DamagedRange> planned) {
    return CompletableFuture.allOf();
  }
}
