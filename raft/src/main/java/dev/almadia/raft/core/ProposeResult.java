// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

/**
 * Answer to a proposal.
 *
 * @param outcome what became of it
 * @param firstIndex index of the first entry if accepted, else 0
 */
public record ProposeResult(Outcome outcome, long firstIndex) {
  /** The outcome of a proposal. Every value except ACCEPTED means that it is not in the log. */
  public enum Outcome {
    /** Appended in memory; it may or may not be committed later. */
    ACCEPTED,
    /** This replica does not lead, or not in the expected term. */
    NOT_LEADER,
    /** A leadership transfer is in progress. */
    TRANSFERRING,
    /** Too many bytes are uncommitted. */
    OVERLOADED,
    /** The proposal holds records, and too few voters have disk space for them. */
    FULL
  }
}
