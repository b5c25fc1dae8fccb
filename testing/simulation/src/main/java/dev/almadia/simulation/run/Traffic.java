// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.run;

import dev.almadia.simulation.workload.OperationCounts;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Counts operations by outcome. */
final class Traffic {
  /** The probe after healing commits one by itself. */
  static final int TRANSACTIONS_MIN = 5;

  /** For runs that revoke rights. */
  private static final long REVOCATIONS_MIN = 3;

  /** For runs with queues. The accepts of the drain do not count. */
  static final long ACCEPTS_MIN = 10;

  private Traffic() {}

  static long all(SortedMap<String, Long> operations) {
    return operations.entrySet().stream()
        .filter(one -> !one.getKey().startsWith(OperationCounts.PAIR + " "))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  /** Counts the operations that were applied, ok or duplicates. */
  static long succeeded(SortedMap<String, Long> operations) {
    long sum = 0;
    for (Map.Entry<String, Long> one : operations.entrySet()) {
      String key = one.getKey();
      if (key.endsWith(" applied") || key.endsWith(" ok") || key.endsWith(" duplicate")) {
        sum += one.getValue();
      }
    }
    return sum;
  }

  /** Whether a run without violation had too little traffic to mean anything. */
  static boolean isVacuous(RunResult result, long operationsMin) {
    return result.violation() == null && isTooLittle(result.operations(), operationsMin);
  }

  static boolean isTooLittle(SortedMap<String, Long> operations, long operationsMin) {
    long all = all(operations);
    return all < operationsMin
        || 2 * succeeded(operations) < all
        || lacksTransactions(operations)
        || operations.getOrDefault("queue accept applied", ACCEPTS_MIN) < ACCEPTS_MIN
        || operations.getOrDefault("revocation ok", REVOCATIONS_MIN) < REVOCATIONS_MIN;
  }

  /** Whether a run had transactional clients, and they committed too little. */
  private static boolean lacksTransactions(SortedMap<String, Long> operations) {
    SortedMap<String, Long> transactions = new TreeMap<>(operations);
    transactions.keySet().removeIf(kind -> !kind.startsWith("transaction "));
    return !transactions.isEmpty() && succeeded(transactions) < TRANSACTIONS_MIN;
  }
}
