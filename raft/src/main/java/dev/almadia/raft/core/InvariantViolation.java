// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

/**
 * Signals a broken protocol invariant. The process must stop, because continuing could destroy data
 * that other replicas still hold. It is an {@link Error}, so that no exception handler treats it as
 * an expected outcome.
 */
public final class InvariantViolation extends Error {
  private static final long serialVersionUID = 1;

  public InvariantViolation(String message) {
    super(message);
  }

  private InvariantViolation(String message, InvariantViolation cause) {
    super(message, cause);
  }

  /** Returns a copy with the state in which the violation was found. */
  InvariantViolation in(String state) {
    return new InvariantViolation(getMessage() + " in " + state, this);
  }
}
