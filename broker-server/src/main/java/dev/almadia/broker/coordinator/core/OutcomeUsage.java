// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Capacity.Resource;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.transaction.Outcomes;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.GroupCommand;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Counts each outcome for its principal until its deadline, and then for nobody. Checkpoints do not
 * name these principals. Shard thread only.
 */
final class OutcomeUsage {
  /** The numbers of outcomes by the second of their deadlines, and by principal. */
  private final NavigableMap<Long, Map<String, Long>> bySecond = new TreeMap<>();

  private final Outcomes outcomes;
  private final Capacity capacity;
  private long owned;
  private long unowned;

  OutcomeUsage(Outcomes outcomes, Capacity capacity) {
    this.outcomes = outcomes;
    this.capacity = capacity;
    update(Caller.NOBODY, List.of());
  }

  /** The transactions that a command may end. */
  List<TransactionId> openIn(GroupCommand command) {
    List<String> ids =
        command.hasCommitTransaction()
            ? List.of(command.getCommitTransaction().getHandle().getId())
            : command.getClose().getAbortIdsList();
    return command.getOwner().isEmpty()
        ? List.of()
        : ids.stream().distinct().map(TransactionId::of).filter(outcomes::isOpen).toList();
  }

  /** Follows a command, before which these transactions were open. */
  void update(String owner, List<TransactionId> wereOpen) {
    for (TransactionId id : wereOpen) {
      if (!outcomes.isOpen(id)) {
        bySecond
            .computeIfAbsent(id.deadlineMs() / 1_000, second -> new TreeMap<>())
            .merge(owner, 1L, Long::sum);
        count(owner, 1);
      }
    }
    while (!bySecond.isEmpty() && bySecond.firstKey() <= outcomes.closedUntilMs() / 1_000) {
      bySecond
          .pollFirstEntry()
          .getValue()
          .forEach((principal, number) -> count(principal, -number));
    }
    capacity.add(Resource.OUTCOMES, Caller.NOBODY, size() - owned - unowned);
    unowned = size() - owned;
  }

  /**
   * Whether many outcomes take a share or the log's room, although some deadlines are before this
   * time.
   */
  boolean isOverdue(long timeMs) {
    return (owned >= Capacity.ORDINARY_COUNT && bySecond.firstKey() < timeMs / 1_000)
        || (size() > FrozenLimits.OUTCOMES_KEPT && outcomes.hasDeadlineUpTo(timeMs));
  }

  private long size() {
    return outcomes.heapBytes() / Outcomes.OUTCOME_BYTES;
  }

  private void count(String owner, long number) {
    owned += number;
    capacity.add(Resource.OUTCOMES, owner, number);
  }
}
