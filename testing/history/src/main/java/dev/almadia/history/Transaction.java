// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

import java.util.List;

/**
 * One call about a transaction. All commits of a transaction must name the same content.
 *
 * @param call client and times
 * @param kind what the call does
 * @param identity the transaction and its owner
 * @param content records and positions; their meaning depends on the kind
 * @param answer how the call ended
 */
public record Transaction(Call call, Kind kind, Identity identity, Content content, Answer answer)
    implements Operation {
  /** The source of a named producer, whose position is kept in its note. */
  public static final PartitionId OUTSIDE = new PartitionId("(outside)", 0, 0);

  /** Kinds of call. */
  public enum Kind {
    /** Stages the parts, any number of times. */
    STAGE,
    /** Commits the parts and the steps. */
    COMMIT,
    /** Aborts the transaction, or asks for its state. */
    SETTLE,
    /**
     * Reads the owner's positions, as steps of length 0. With an epoch it takes a producer over.
     */
    RESUME,
    /** Deletes the owner's positions. */
    FORGET
  }

  /** A verdict covers the whole transaction, including its other calls. */
  public enum Verdict {
    COMMITTED,
    /** The transaction is not committed and never will be. */
    ABORTED,
    /** The answer leaves the outcome open. */
    UNKNOWN
  }

  /**
   * Names a transaction.
   *
   * @param transactionId unique in the history; empty for RESUME and FORGET
   * @param decider the log that decides it; 0 if unknown
   * @param owner its consumer group or producer; empty if it has none
   * @param epoch the epoch of its producer; else 0
   */
  public record Identity(String transactionId, long decider, String owner, long epoch) {
    /** An owner without a transaction. */
    public static Identity ofOwner(String owner, long epoch) {
      return new Identity("", 0, owner, epoch);
    }
  }

  /** The values for one partition, in order; at least one. */
  public record Part(PartitionId partition, List<Value> values) {
    public Part {
      values = List.copyOf(values);
      if (values.isEmpty()) {
        throw new IllegalArgumentException("A part needs a value.");
      }
    }
  }

  /** The range of a source that a transaction processed; {@code toOffset} is exclusive. */
  public record Step(PartitionId source, long fromOffset, long toOffset) {}

  /**
   * Records and positions that count together. A partition has at most one part.
   *
   * @param after the id of a transaction that must be committed first; else empty
   */
  public record Content(List<Part> parts, List<Step> steps, String after) {
    /** No records and no positions. */
    public static final Content NONE = new Content(List.of(), List.of());

    /** The content of a transaction that follows no other. */
    public Content(List<Part> parts, List<Step> steps) {
      this(parts, steps, "");
    }

    public Content {
      parts = List.copyOf(parts);
      steps = List.copyOf(steps);
    }
  }

  /** A partition whose records an answer calls readable; the offset is -1 if it was not told. */
  public record Released(PartitionId partition, long firstOffset) {}

  /** The verdict of a call, and the partitions that are not pending. */
  public record Answer(Verdict verdict, List<Released> released) {
    public Answer {
      released = List.copyOf(released);
    }

    /** An answer that names no partition. */
    public static Answer of(Verdict verdict) {
      return new Answer(verdict, List.of());
    }
  }

  public static Transaction begun(Call call, Kind kind, Identity identity, Content content) {
    return new Transaction(call, kind, identity, content, Answer.of(Verdict.UNKNOWN));
  }

  public Transaction answered(Answer how) {
    return new Transaction(call, kind, identity, content, how);
  }

  /** A RESUME call with the epoch and the positions that it returned. */
  public Transaction resumed(long epoch, List<Step> positions) {
    return begun(
        call, kind, Identity.ofOwner(identity.owner(), epoch), new Content(List.of(), positions));
  }

  @Override
  public boolean succeeded() {
    return call.completed() && kind == Kind.COMMIT && answer.verdict() == Verdict.COMMITTED;
  }

  @Override
  public Transaction with(Call other) {
    return new Transaction(other, kind, identity, content, answer);
  }
}
