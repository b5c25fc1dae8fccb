// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

/**
 * An offset lookup.
 *
 * @param call client and times
 * @param partition the partition
 * @param question what was asked
 * @param offset the answer, or {@link #FAILED}
 * @param logStartOffset the log start in the response; 0 if absent
 */
public record Resolve(
    Call call, PartitionId partition, Question question, long offset, long logStartOffset)
    implements Operation {

  public enum Position {
    /** First offset that is kept. */
    EARLIEST,
    /** End of what is readable. */
    LATEST,
    /** First record at or after a time; the end if there is none. */
    TIME
  }

  /**
   * Describes the requested position.
   *
   * @param position which offset
   * @param timestampMillis the time, if position is TIME, else -1
   * @param linearizable whether the answer must cover all that was acknowledged before the call
   */
  public record Question(Position position, long timestampMillis, boolean linearizable) {
    /** The linearizable end. */
    public static final Question LATEST = new Question(Position.LATEST, -1, true);

    /** The linearizable start. */
    public static final Question EARLIEST = new Question(Position.EARLIEST, -1, true);

    /** The linearizable first record at or after a time. */
    public static Question time(long timestampMillis) {
      return new Question(Position.TIME, timestampMillis, true);
    }
  }

  /** Answer of a question that failed. */
  public static final long FAILED = -1;

  public static Resolve begun(Call call, PartitionId partition, Question question) {
    return new Resolve(call, partition, question, FAILED, 0);
  }

  /** Answered, by somebody who did not say where the log began. */
  public Resolve answered(long answer) {
    return answered(answer, 0);
  }

  /** Answered, with where the log began then. */
  public Resolve answered(long answer, long logStart) {
    return new Resolve(call, partition, question, answer, logStart);
  }

  @Override
  public boolean succeeded() {
    return call.completed() && offset >= 0;
  }

  @Override
  public Resolve with(Call other) {
    return new Resolve(other, partition, question, offset, logStartOffset);
  }
}
