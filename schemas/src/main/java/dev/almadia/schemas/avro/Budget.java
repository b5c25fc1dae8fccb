// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

/** The steps that one call may still take. A step is about the work for one small value. */
final class Budget {
  /** A failed attempt throws, which costs as much as many values. */
  static final int STEPS_PER_FAILURE = 64;

  private final String problem;
  private long steps;

  Budget(long steps, String problem) {
    this.steps = steps;
    this.problem = problem;
  }

  /** Small inputs get many steps for each byte. Large ones get few, to end within a second. */
  static long stepsFor(int inputBytes) {
    return Math.min(32L * inputBytes, 4_000_000) + 2L * inputBytes;
  }

  void spend(long count) throws Misfit {
    if (count > steps) {
      throw Misfit.bound(problem);
    }
    steps -= count;
  }

  /** Pays for a failed attempt, unless that ends the call. */
  void forgive(Misfit failure) throws Misfit {
    if (failure.isBound()) {
      throw failure;
    }
    spend((long) STEPS_PER_FAILURE * (1 + failure.levels()));
  }
}
