// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

/** Checks one rule or a few related ones. Stateless, O(n log n) at most. */
interface Checker {
  /** Adds what is wrong. The evidence stays as it is. */
  void check(Evidence evidence, Findings findings);
}
