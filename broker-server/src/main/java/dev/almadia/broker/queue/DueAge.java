// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.queue.JobListing;
import dev.almadia.broker.partition.core.queue.Leasing;
import dev.almadia.broker.partition.core.queue.QueueFacts;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.LeasedRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Finds how long the oldest record of a lane has been due. Rows have no such time, so it reads the
 * records. Any thread of the read pool.
 */
final class DueAge {
  /** With schedules, the lowest offset need not be the first that was due. So many are compared. */
  private static final int SCHEDULED_MAX = 32;

  /** A record without a schedule is due from its append. */
  private record Times(long appendMs, long dueMs) {}

  // The last call's results, because a queue that stands still is asked for the same offsets again.
  private volatile Map<Long, Times> known = Map.of();

  /** Blocks, so it runs in {@link Partition#read}. */
  long ageMs(QueueLane lane, GroupView view) {
    QueueFacts facts = lane.facts(view);
    if (facts == null || facts.queue().isStandby()) {
      return 0; // A standby's jobs are due on its source.
    }
    boolean isScheduled = facts.config().getScheduled();
    List<Long> offsets =
        lane.peek((queue, now) ->
                new JobListing(queue, now).firstDue(isScheduled ? SCHEDULED_MAX : 1))
            .orElse(List.of());
    if (offsets.isEmpty() || offsets.get(0) < view.logStartOffset()) {
      return 0;
    }
    long sinceMs = facts.wallMs();
    if (isScheduled) {
      sinceMs = Math.min(sinceMs, firstDueMs(offsets, lane.reader.finder(view)));
    } else if (offsets.get(0) < facts.endOffset()) {
      long visible = lane.partition.firstVisible(view, offsets.get(0));
      sinceMs = visible < facts.endOffset() ? lane.reader.appendTimeMs(view, visible) : sinceMs;
    }
    return Math.max(0, facts.wallMs() - sinceMs);
  }

  private long firstDueMs(List<Long> offsets, LongFunction<Optional<LeasedRecord>> finder) {
    Map<Long, Times> found = new HashMap<>();
    long firstMs = Long.MAX_VALUE;
    for (long offset : offsets) {
      Times times =
          Optional.ofNullable(known.get(offset)).or(() -> read(offset, finder)).orElse(null);
      if (times != null) {
        found.put(offset, times);
        firstMs = Math.min(firstMs, times.dueMs);
        if (times.appendMs >= firstMs) {
          break; // Later records were appended later still.
        }
      }
    }
    known = found;
    return firstMs;
  }

  private static Optional<Times> read(long offset, LongFunction<Optional<LeasedRecord>> finder) {
    try {
      return finder
          .apply(offset)
          .map(one ->
              new Times(
                  one.getAppendTimeMs(), Math.max(one.getAppendTimeMs(), Leasing.dueMsOf(one))));
    } catch (BrokerException e) {
      // The figures of a queue do not wait for the object store. The next call finds it loaded.
      return Optional.empty();
    }
  }
}
