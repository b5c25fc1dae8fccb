// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.routing.BrokerContext;
import io.grpc.Deadline;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tells which local replicas only a whole rebuild can help: those with a problem, and those that
 * stay blocked. Timer thread only.
 */
final class RebuildNeeds {
  /** Damage gets so long to end with a good read. */
  private static final long LASTING_MS = 15_000;

  private final BrokerContext context;
  private final Map<Long, Deadline> lasting = new TreeMap<>();

  RebuildNeeds(BrokerContext context) {
    this.context = context;
  }

  /** Their Raft groups, ascending. Call it at least once in a few seconds. */
  SortedSet<Long> due(List<Long> withProblem) {
    SortedSet<Long> due = new TreeSet<>(withProblem);
    Set<Long> damaged = new TreeSet<>(context.raft().withDamage());
    // The others may have trimmed the entry that blocks a replica, and then no copy comes.
    damaged.removeIf(raftGroupId -> !context.raft().isBlocked(raftGroupId));
    lasting.keySet().retainAll(damaged);
    for (long raftGroupId : damaged) {
      if (lasting
          .computeIfAbsent(raftGroupId, id -> context.deadlineAfter(LASTING_MS))
          .isExpired()) {
        due.add(raftGroupId);
      }
    }
    due.removeIf(context.raft()::isNewer);
    return due;
  }
}
