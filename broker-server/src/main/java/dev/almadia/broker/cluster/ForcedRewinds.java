// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.RaftGroupRecovery;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.routing.Async;
import io.grpc.Deadline;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Sets consumer groups back to the ends of forced partitions. New records get the lost offsets, and
 * a group that had read further would pass over them. Any thread; nothing blocks.
 */
final class ForcedRewinds {
  /** Coordinators may be forced or start empty in the same recovery. */
  private static final long RETRY_MS = 30_000;

  private static final long PAUSE_MS = 250;

  private final ControlContext context;
  private final GroupRewinder groups;
  private final RecoveryRecords records;

  ForcedRewinds(ControlContext context, GroupRewinder groups, RecoveryRecords records) {
    this.context = context;
    this.groups = groups;
    this.records = records;
  }

  /** Never fails: the cluster's notes name a failure. */
  CompletableFuture<Ok> run(List<RaftGroupRecovery> partitions) {
    Map<Long, Long> ends = new TreeMap<>();
    for (RaftGroupRecovery one : partitions) {
      ends.put(one.raftGroupId(), Objects.requireNonNull(one.survivor()).endOffset());
    }
    return attempt(ends, context.deadlineAfter(RETRY_MS));
  }

  private CompletableFuture<Ok> attempt(Map<Long, Long> ends, Deadline retries) {
    return groups
        .rewind(ends, false)
        .thenApply(rewound -> Ok.OK)
        .exceptionallyCompose(thrown -> {
          BrokerError error = Async.errorOf(thrown);
          if (!retries.isExpired()) {
            return Async.pause(context, PAUSE_MS).thenCompose(paused -> attempt(ends, retries));
          }
          records.note(
              ("consumer groups were not set back to the kept offsets (" + error.message())
                  + "); move those that had read further with 'almadia groups seek'");
          return CompletableFuture.completedFuture(Ok.OK);
        });
  }
}
