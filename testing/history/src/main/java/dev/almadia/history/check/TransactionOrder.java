// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.PartitionId;
import dev.almadia.history.Transaction;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Checks that the transactions of one deciding log have one order, which agrees with real time. */
final class TransactionOrder implements Checker {
  private record Lane(long decider, PartitionId partition) {}

  @Override
  public void check(Evidence evidence, Findings findings) {
    Map<Lane, SortedMap<Long, TransactionEvidence>> lanes = new LinkedHashMap<>();
    for (TransactionEvidence transaction : evidence.transactions().all()) {
      long decider = transaction.identity.decider();
      for (Transaction.Part part : transaction.content().parts()) {
        long offset = evidence.transactions().offsetOf(part.values().get(0));
        if (offset >= 0 && decider != 0) {
          lanes
              .computeIfAbsent(new Lane(decider, part.partition()), lane -> new TreeMap<>())
              .put(offset, transaction);
        }
      }
    }
    lanes.forEach((lane, order) -> checkRealTime(lane, order.values(), findings));
    List<List<TransactionEvidence>> orders = checkChains(evidence.transactions(), findings);
    lanes.values().forEach(order -> orders.add(List.copyOf(order.values())));
    checkAcyclic(orders, findings);
  }

  /** Returns the pairs whose order a committed transaction has asked for. */
  private static List<List<TransactionEvidence>> checkChains(
      TransactionIndex index, Findings findings) {
    List<List<TransactionEvidence>> pairs = new ArrayList<>();
    for (TransactionEvidence next : index.all()) {
      TransactionEvidence first = index.predecessorOf(next);
      if (first == null || next.committed == null) {
        continue;
      }
      if (first.aborted != null || first.requestedNanos() > next.committedNanos()) {
        findings.add(Rule.BROKEN_CHAIN, next + " was committed without " + first, next.commitId());
      } else {
        pairs.add(List.of(first, next));
      }
    }
    return pairs;
  }

  private static void checkRealTime(
      Lane lane, Collection<TransactionEvidence> order, Findings findings) {
    TransactionEvidence newest = null;
    for (TransactionEvidence next : order) {
      if (newest == null || next.requestedNanos() > newest.requestedNanos()) {
        newest = next;
      } else if (next.committedNanos() < newest.requestedNanos()) {
        findings.add(
            Rule.WRONG_ORDER,
            next + " was committed before " + newest + ", but follows it in " + lane.partition(),
            next.commitId(),
            newest.commitId());
      }
    }
  }

  /** Sorts topologically. A transaction that remains is in a cycle or behind one. */
  private static void checkAcyclic(List<List<TransactionEvidence>> orders, Findings findings) {
    Map<TransactionEvidence, List<TransactionEvidence>> successors = new LinkedHashMap<>();
    Map<TransactionEvidence, Integer> waiting = new LinkedHashMap<>();
    for (List<TransactionEvidence> all : orders) {
      for (int i = 1; i < all.size(); i++) {
        successors.computeIfAbsent(all.get(i - 1), first -> new ArrayList<>()).add(all.get(i));
        waiting.merge(all.get(i), 1, Integer::sum);
      }
    }
    Deque<TransactionEvidence> free = new ArrayDeque<>(successors.keySet());
    free.removeIf(waiting::containsKey);
    while (!free.isEmpty()) {
      for (TransactionEvidence next : successors.getOrDefault(free.remove(), List.of())) {
        if (waiting.merge(next, -1, Integer::sum) == 0) {
          waiting.remove(next);
          free.add(next);
        }
      }
    }
    if (!waiting.isEmpty()) {
      TransactionEvidence first = waiting.keySet().iterator().next();
      findings.add(
          Rule.WRONG_ORDER,
          "partitions disagree about the order at or before " + first,
          first.commitId());
    }
  }
}
