// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

/**
 * A commit, reset or query of a group's offset in one partition. All are linearizable.
 *
 * @param call client and times
 * @param partition the partition
 * @param tenure the assignment at the time of the request; no owner for a query or reset
 * @param kind what was asked
 * @param offset the offset to commit; {@link #NONE} for a query, or if only the broker knows it
 * @param outcome the result; an answered query counts as applied
 * @param committedOffset the committed offset in the response; {@link #NONE} if there is none
 */
public record Commit(
    Call call,
    PartitionId partition,
    AssignmentId tenure,
    Kind kind,
    long offset,
    Outcome outcome,
    long committedOffset)
    implements Operation {

  public enum Kind {
    /** Everything before the offset is done. Never sets it back. */
    COMMIT,
    /** Sets the offset, back or forth. */
    RESET,
    /** The call reads the committed offset. */
    READ
  }

  public static final long NONE = -1;

  public static Commit begun(
      Call call, PartitionId partition, AssignmentId tenure, Kind kind, long offset) {
    return new Commit(call, partition, tenure, kind, offset, Outcome.UNKNOWN, NONE);
  }

  /** Done; the answer tells what is committed now. */
  public Commit applied(long committed) {
    return new Commit(call, partition, tenure, kind, offset, Outcome.APPLIED, committed);
  }

  /** Not done, or not known to be. */
  public Commit failed(Outcome how) {
    return new Commit(call, partition, tenure, kind, offset, how, NONE);
  }

  /** Whether it certainly had no effect. */
  public boolean refused() {
    return call.completed() && outcome == Outcome.NOT_APPLIED;
  }

  @Override
  public boolean succeeded() {
    return call.completed() && outcome == Outcome.APPLIED;
  }

  @Override
  public Commit with(Call other) {
    return new Commit(other, partition, tenure, kind, offset, outcome, committedOffset);
  }
}
