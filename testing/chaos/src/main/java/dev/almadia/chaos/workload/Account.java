// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.history.History;
import dev.almadia.history.check.Anomaly;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of a workload.
 *
 * @param history all operations, to be checked
 * @param broken violations that clients detected immediately
 * @param operations how many there were, by kind and outcome, such as {@code produce applied}
 */
public record Account(History history, List<Anomaly> broken, SortedMap<String, Long> operations) {
  public Account {
    broken = List.copyOf(broken);
    operations = Collections.unmodifiableSortedMap(new TreeMap<>(operations));
  }
}
