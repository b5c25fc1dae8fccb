// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.partition.core.transaction.DecisionParts;
import dev.almadia.internal.v1.DecisionPart;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The decisions of one coordinator that participants have not confirmed. One thread at a time. */
public final class UndeliveredDecisions {
  /** By participant, in the order of the decisions; no queue is empty. */
  private final Map<Long, Deque<DecisionPart>> queues = new TreeMap<>();

  /** The participants of each transaction that have not confirmed; no set is empty. */
  private final Map<String, Set<Long>> pending = new HashMap<>();

  private int ranges;

  /** Adds a part after all earlier decisions. */
  public void add(DecisionPart part) {
    queues.computeIfAbsent(part.getParticipant(), unused -> new ArrayDeque<>()).addLast(part);
    pending.computeIfAbsent(part.getId(), unused -> new TreeSet<>()).add(part.getParticipant());
    ranges += part.getRangesCount();
  }

  /** Removes the participant's parts up to and including this one. */
  public void confirm(DecisionPart upTo) {
    long participant = upTo.getParticipant();
    Deque<DecisionPart> queue = queues.getOrDefault(participant, new ArrayDeque<>());
    while (!queue.isEmpty() && DecisionParts.ORDER.compare(queue.getFirst(), upTo) <= 0) {
      DecisionPart part = queue.removeFirst();
      ranges -= part.getRangesCount();
      pending.computeIfPresent(
          part.getId(), (id, left) -> left.remove(participant) && left.isEmpty() ? null : left);
    }
    if (queue.isEmpty()) {
      queues.remove(participant);
    }
  }

  /** The participant's oldest parts, as many as fit into one release. */
  public List<DecisionPart> next(long participant) {
    List<DecisionPart> next = new ArrayList<>();
    int nextRanges = 0;
    long nextRecords = 0;
    for (DecisionPart part : queues.getOrDefault(participant, new ArrayDeque<>())) {
      nextRanges += part.getRangesCount();
      nextRecords += DecisionParts.recordCount(part);
      if (!next.isEmpty()
          && (nextRanges > DecisionParts.RECEIPTS_MAX || nextRecords > DecisionParts.RECORDS_MAX)) {
        break;
      }
      next.add(part);
    }
    return next;
  }

  /** The participants that have not confirmed a transaction. */
  public Set<Long> pending(String id) {
    return Collections.unmodifiableSet(pending.getOrDefault(id, Set.of()));
  }

  /** The number of transactions that some participant has not confirmed. */
  public int transactions() {
    return pending.size();
  }

  int ranges() {
    return ranges;
  }

  List<DecisionPart> all() {
    return queues.values().stream().flatMap(Deque::stream).toList();
  }
}
