// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;
import java.util.function.LongPredicate;

/** Iterates over the usable rounds in a journal file, including those after damage. */
final class RoundCursor {
  /** How a round was found. */
  enum Condition {
    INTACT,
    /** It is right in memory. The file has a flipped bit. */
    CORRECTED,
    /** Some of its payloads are damaged, and nothing else is. */
    LACKS_PAYLOADS
  }

  private final LongPredicate mayLackPayloads;
  private final ByteBuffer content;
  private final long incarnation;
  private int start;
  private int end;
  private Condition condition = Condition.INTACT;

  /**
   * Starts before the first round.
   *
   * @param mayLackPayloads by round; true only if it was synced, because a torn one looks the same
   */
  RoundCursor(ByteBuffer content, long incarnation, LongPredicate mayLackPayloads) {
    this.mayLackPayloads = mayLackPayloads;
    this.content = content;
    this.incarnation = incarnation;
  }

  /** Advances to the next round, if any, skipping bytes that are not a round. */
  boolean next() {
    for (int at = end; at < content.limit(); at += RoundRecord.ALIGNMENT) {
      if (DamagedRounds.beginsAt(content, at, incarnation) && maybeTake(at)) {
        return true;
      }
    }
    return false;
  }

  private boolean maybeTake(int at) {
    ByteBuffer round = content.slice(at, content.limit() - at);
    if (RoundRecord.bytesAt(round, 0, incarnation) > 0) {
      condition = Condition.INTACT;
    } else if (!round.isReadOnly() && DamagedRounds.maybeCorrect(round, incarnation)) {
      condition = Condition.CORRECTED;
    } else if (mayLackPayloads.test(DamagedRounds.numberOf(round))
        && DamagedRounds.lacksOnlyPayloads(round, incarnation)) {
      condition = Condition.LACKS_PAYLOADS;
    } else {
      return false;
    }
    start = at;
    end = at + DamagedRounds.bytesOf(round);
    return true;
  }

  Condition condition() {
    return condition;
  }

  /** Where the round begins in the content. */
  int start() {
    return start;
  }

  /** Where it ends; 0 before the first one. */
  int end() {
    return end;
  }

  RoundStamp stamp() {
    return RoundStamp.decode(content.duplicate().limit(start + RoundStamp.BYTES).position(start));
  }

  /** The round's record; valid until the content changes. */
  ByteBuffer record() {
    return content.duplicate().limit(end).position(start);
  }
}
