// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Capacity.Resource;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.partition.core.transaction.DecisionParts;
import dev.almadia.internal.v1.DecisionPart;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The decisions of one coordinator that participants have not confirmed. One thread at a time. */
public final class UndeliveredDecisions {
  private static final int MARKERS_AT_ONCE = 1_000;

  /** By participant, in the order of the decisions; no queue is empty. */
  private final Map<Long, Deque<DecisionPart>> queues = new TreeMap<>();

  /** The participants of each transaction that have not confirmed; no set is empty. */
  private final Map<String, Set<Long>> pending = new HashMap<>();

  /** The Kafka transactions among them that were aborted. */
  private final Set<String> aborted = new HashSet<>();

  private int ranges;
  private int markers;

  /** The principals of the transactions. A checkpoint does not name them. */
  private final Map<String, String> owners = new HashMap<>();

  private final Capacity capacity;

  public UndeliveredDecisions() {
    this(Capacity.UNLIMITED);
  }

  UndeliveredDecisions(Capacity capacity) {
    this.capacity = capacity;
  }

  /** Adds the parts of one decision. */
  void addAll(List<DecisionPart> parts, String owner) {
    for (DecisionPart part : parts) {
      if (!pending.containsKey(part.getId())) {
        owners.put(part.getId(), owner);
      }
      add(part);
    }
  }

  private void count(DecisionPart part, int sign) {
    int addedRanges = sign * DecisionParts.size(part);
    int addedMarkers = part.hasMarker() ? sign : 0;
    ranges += addedRanges;
    markers += addedMarkers;
    String owner = owners.getOrDefault(part.getId(), Caller.NOBODY);
    capacity.add(Resource.RANGES, owner, addedRanges);
    capacity.add(Resource.MARKERS, owner, addedMarkers);
  }

  /** Adds a part after all earlier decisions. */
  public void add(DecisionPart part) {
    queues.computeIfAbsent(part.getParticipant(), _ -> new ArrayDeque<>()).addLast(part);
    pending.computeIfAbsent(part.getId(), _ -> new TreeSet<>()).add(part.getParticipant());
    count(part, 1);
    if (part.hasMarker() && !part.getMarker().getCommit()) {
      aborted.add(part.getId());
    }
  }

  /** Removes the participant's parts up to and including this one. */
  public void confirm(DecisionPart upTo) {
    long participant = upTo.getParticipant();
    Deque<DecisionPart> queue = queues.getOrDefault(participant, new ArrayDeque<>());
    List<String> delivered = new ArrayList<>();
    while (!queue.isEmpty() && DecisionParts.ORDER.compare(queue.getFirst(), upTo) <= 0) {
      DecisionPart part = queue.removeFirst();
      count(part, -1);
      pending.computeIfPresent(
          part.getId(), (id, left) -> left.remove(participant) && left.isEmpty() ? null : left);
      if (!pending.containsKey(part.getId())) {
        aborted.remove(part.getId());
        delivered.add(part.getId());
      }
    }
    delivered.forEach(owners::remove);
    if (queue.isEmpty()) {
      queues.remove(participant);
    }
  }

  /** The participant's oldest parts, as many as fit into one entry. */
  public List<DecisionPart> next(long participant) {
    List<DecisionPart> next = new ArrayList<>();
    int nextRanges = 0;
    long nextRecords = 0;
    for (DecisionPart part : queues.getOrDefault(participant, new ArrayDeque<>())) {
      nextRanges += DecisionParts.size(part);
      nextRecords += DecisionParts.recordCount(part);
      // One entry may decide many Kafka transactions, and is confirmed as a whole.
      boolean hasEnough =
          next.size() >= MARKERS_AT_ONCE
              && DecisionParts.ORDER.compare(part, next.get(next.size() - 1)) > 0;
      if (!next.isEmpty()
          && ((part.hasMarker() && hasEnough)
              || nextRanges > DecisionParts.RECEIPTS_MAX
              || nextRecords > DecisionParts.RECORDS_MAX
              || part.hasMarker() != next.get(0).hasMarker())) {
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

  boolean isAborted(String id) {
    return aborted.contains(id);
  }

  int markers() {
    return markers;
  }

  int ranges() {
    return ranges;
  }

  List<DecisionPart> all() {
    return queues.values().stream().flatMap(Deque::stream).toList();
  }
}
