// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

import java.util.List;

/**
 * A call about a queue, or a fact that the test has found out about one. Immutable.
 *
 * @param queue the queue group; a reset begins a new queue, which needs a new name
 * @param partition of the queue's topic; its number is unknown in a receive without records
 */
public record QueueCall(Call call, String queue, PartitionId partition, Content content)
    implements Operation {
  public sealed interface Content {}

  /**
   * What the queue promises in one partition. It can be recorded at any time.
   *
   * @param leaseMillis the least length of a lease, by the history's clock
   * @param deliveriesMax 0 for no limit
   * @param clockErrorMillis how far any two wall clocks can differ
   */
  public record Settings(
      long startOffset, long leaseMillis, int deliveriesMax, long clockErrorMillis)
      implements Content {}

  /** A receive, which begins without deliveries. */
  public record Receive(List<Delivery> deliveries) implements Content {
    public static final Receive NOTHING = new Receive(List.of());

    public Receive {
      deliveries = List.copyOf(deliveries);
    }
  }

  /**
   * A leased record.
   *
   * @param key empty if the record is free of key order
   * @param dueNanos its scheduled time, by the history's clock; {@link #AT_ONCE} for none
   */
  public record Delivery(Seen record, String lease, int count, String key, long dueNanos) {
    public static final long AT_ONCE = Long.MIN_VALUE;
  }

  public enum Action {
    ACCEPT,
    RELEASE,
    REJECT,
    RENEW,
    RETURN,
    POSTPONE,
    /** An accept with a transaction's handle. */
    HOLD,
    /** A commit that names the receipt of a hold, and writes one {@link Output} for it. */
    COMMIT
  }

  public enum Result {
    /** Also staged, committed or reopened. */
    APPLIED,
    DUPLICATE,
    NOT_APPLIED,
    UNKNOWN
  }

  /**
   * One attempt to settle one lease.
   *
   * @param delayMillis for a release or a postponement: the least time that the record must wait
   */
  public record Settle(long offset, String lease, Action action, long delayMillis, Result result)
      implements Content {
    public Settle answered(Result answer) {
      return new Settle(offset, lease, action, delayMillis, answer);
    }
  }

  /** One attempt of an operator to release or reject a record. */
  public record Change(long offset, boolean rejects, Result result) implements Content {}

  /** One attempt to reopen a record. */
  public record Redrive(long offset, Result result) implements Content {}

  /**
   * The figures of a partition.
   *
   * @param isLast the workers had the time to finish all records, and the history has all outputs
   *     and dead letters
   */
  public record Figures(long endOffset, long backlog, Totals totals, boolean isLast)
      implements Content {
    /** How the call begins, and how it stays without an answer. */
    public static final Figures NONE = new Figures(-1, 0, new Totals(0, 0, 0, 0), false);
  }

  /** The numbers of finished records. */
  public record Totals(long accepted, long deadLettered, long discarded, long lost) {}

  /** A copy that the dead-letter topic has at the end, with the original's offset. */
  public record DeadLetter(long offset, int deliveries) implements Content {}

  /** A record that is readable at the end, and was written with the accept of this lease. */
  public record Output(long offset, String lease) implements Content {}

  public QueueCall answered(Content answer) {
    return new QueueCall(call, queue, partition, answer);
  }

  @Override
  public boolean succeeded() {
    if (content instanceof Settle settle) {
      return settle.result() == Result.APPLIED;
    }
    if (content instanceof Change change) {
      return change.result() == Result.APPLIED;
    }
    if (content instanceof Redrive redrive) {
      return redrive.result() == Result.APPLIED;
    }
    return !content.equals(Receive.NOTHING) && !content.equals(Figures.NONE);
  }

  @Override
  public QueueCall with(Call other) {
    return new QueueCall(other, queue, partition, content);
  }
}
