// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.DiskNeed;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Async;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the cluster can do without a broker's disk ({@link DiskNeed}). That broker asks
 * again and again, so each call gives the latest result and starts the next check when one is due.
 * Any thread; nothing blocks.
 */
final class DiskRedundancyCheck {
  private static final long PAUSE_MS = 1_000;

  /** A check reads all replicas' reports, so the pause grows with their number. */
  private static final int PARTITIONS_PER_PAUSE = 5_000;

  /** A result counts for this many pauses. */
  private static final int VALID_PAUSES = 4;

  private final ControlContext context;
  private final ReplicaReports reports;
  private final Map<Integer, Result> results = new ConcurrentHashMap<>();
  private final Set<Integer> checking = ConcurrentHashMap.newKeySet();

  private record Result(String asker, DiskNeed need, Deadline due, Deadline valid) {}

  DiskRedundancyCheck(ControlParts parts) {
    this.context = parts.context();
    this.reports = new ReplicaReports(parts);
  }

  /**
   * The latest result; null while there is none. Call it on the metadata leader.
   *
   * @param asker the disk on which the broker asks. A result for another disk is from another time
   */
  @Nullable DiskNeed needOf(int brokerId, String asker) {
    MetadataImage image = context.image();
    if (!image.brokers().containsKey(brokerId)) {
      return new DiskNeed("", List.of(), List.of());
    }
    Result last =
        results.computeIfPresent(
            brokerId, (id, result) -> result.asker().equals(asker) ? result : null);
    if ((last == null || last.due().isExpired()) && checking.add(brokerId)) {
      // The check outlives the call that starts it, and would be cancelled with it.
      Context.ROOT.run(() -> check(image, brokerId, asker));
    }
    return last == null || last.valid().isExpired() ? null : last.need();
  }

  private void check(MetadataImage image, int brokerId, String asker) {
    long pauseMs = PAUSE_MS * (1 + image.partitionsByRaftGroup().size() / PARTITIONS_PER_PAUSE);
    Async.whenDone(
        reports
            .ask(image.brokers().keySet(), List.of())
            .thenAccept(found ->
                results.put(
                    brokerId,
                    new Result(
                        asker,
                        DiskNeed.of(image, brokerId, found.byBroker()),
                        context.deadlineAfter(pauseMs),
                        context.deadlineAfter(VALID_PAUSES * pauseMs)))),
        (done, thrown) -> checking.remove(brokerId));
  }
}
