// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.history.Outcome;
import java.util.SortedMap;
import java.util.TreeMap;

/** Counts operations by kind and outcome, such as {@code produce applied}. */
public final class OperationCounts {
  /** The kind that counts topics with two features. These are no operations. */
  public static final String PAIR = "pair";

  private final SortedMap<String, Long> counts = new TreeMap<>();

  public void add(String kind, String outcome) {
    counts.merge(kind + " " + outcome, 1L, Long::sum);
  }

  public void add(String kind, Outcome outcome) {
    add(
        kind,
        switch (outcome) {
          case APPLIED -> "applied";
          case NOT_APPLIED -> "refused";
          case UNKNOWN -> "unknown";
        });
  }

  public void addRead(String kind, boolean succeeded) {
    add(kind, succeeded ? "ok" : "failed");
  }

  public SortedMap<String, Long> asMap() {
    return new TreeMap<>(counts);
  }

  /** Shows a count even if it stays 0. */
  public void expect(String kind, String outcome) {
    counts.putIfAbsent(kind + " " + outcome, 0L);
  }
}
