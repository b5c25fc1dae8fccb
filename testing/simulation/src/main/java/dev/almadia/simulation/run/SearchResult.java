// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.run;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The result of a search. Immutable.
 *
 * @param spec what was asked for
 * @param totals of all runs
 * @param failures ascending by seed; the lowest failing seeds regardless of threads, unless time
 *     ran out
 * @param isTimeUp whether seeds are left because of the time box
 */
public record SearchResult(
    SearchSpec spec, Totals totals, List<Failure> failures, boolean isTimeUp) {
  public SearchResult {
    failures = Collections.unmodifiableList(new ArrayList<>(failures));
  }

  /** Whether a promise of the product was seen broken. */
  public boolean hasViolation() {
    return failures.stream().anyMatch(failure -> failure.kind() == Failure.Kind.VIOLATION);
  }
}
