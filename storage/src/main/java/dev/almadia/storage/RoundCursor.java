// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;

/** Iterates over the intact rounds in a journal file, including those after damage. */
final class RoundCursor {
  private final ByteBuffer content;
  private final long incarnation;
  private int start;
  private int end;

  RoundCursor(ByteBuffer content, long incarnation) {
    this.content = content;
    this.incarnation = incarnation;
  }

  /** Advances to the next round, if any, skipping bytes that are not a round. */
  boolean next() {
    for (int at = end; at < content.limit(); at += RoundRecord.ALIGNMENT) {
      int bytes = RoundRecord.bytesAt(content, at, incarnation);
      if (bytes > 0) {
        start = at;
        end = at + bytes;
        return true;
      }
    }
    return false;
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
