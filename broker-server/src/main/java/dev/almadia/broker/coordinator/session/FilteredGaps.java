// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * What a filter left out behind the pieces that a member got. Who has processed the last record of
 * a piece has processed all up to the next one, but a client may know no more than its records:
 * what it commits is one more than the last of them, for ever below the end of the piece. One
 * thread at a time.
 *
 * <pre>
 *   piece: records 4 and 6, next 10     commit 5 stays 5, 7 becomes 10, 10 stays 10
 * </pre>
 */
final class FilteredGaps {
  /** Pieces without a commit that are kept; a commit of an older one stays as it is. */
  private static final int GAPS_MAX = 10_000;

  private record Gap(long recordsEnd, long nextOffset) {}

  private final Deque<Gap> gaps = new ArrayDeque<>();

  /** A piece was sent, behind all that were sent before. */
  void add(HeldBatches.Piece piece) {
    if (piece.recordsEnd() < piece.nextOffset()) {
      if (gaps.size() == GAPS_MAX) {
        gaps.remove();
      }
      gaps.add(new Gap(piece.recordsEnd(), piece.nextOffset()));
    }
  }

  /** What comes next may lie before what was sent. */
  void forget() {
    gaps.clear();
  }

  /** The offset that a commit stands for. Commits never go back. */
  long committed(long offset) {
    while (!gaps.isEmpty() && gaps.element().nextOffset() <= offset) {
      gaps.remove();
    }
    Gap next = gaps.peek();
    return next != null && next.recordsEnd() <= offset ? next.nextOffset() : offset;
  }
}
