// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.internal.v1.Segment;
import java.nio.ByteBuffer;

/** A cursor over the key index of one segment, in the order of the digests. One thread. */
public final class KeyRows {
  /** Pages that are read at once. */
  private static final int PAGES = 8;

  /** Reads the key index; see {@link SegmentReader#pages}. */
  public interface Pages {
    ByteBuffer read(int first, int count);
  }

  final long endOffset;
  private final Pages pages;
  private ByteBuffer rows = ByteBuffer.allocate(0);
  private int nextPage;

  // The current row.
  int number = -1;
  long high;
  long low;
  long place;

  /** The cursor stands before the first row. */
  public KeyRows(Segment segment, Pages pages) {
    this.endOffset = segment.getEndOffset();
    this.pages = pages;
  }

  /** Moves to the next row; false after the last one. */
  boolean next() {
    do {
      if (!rows.hasRemaining()) {
        rows = pages.read(nextPage, PAGES);
        nextPage += PAGES;
      }
      if (!rows.hasRemaining()) {
        return false;
      }
      number++;
      high = rows.getLong();
      low = rows.getLong();
      place = rows.getLong();
    } while (KeyTable.offsetOf(place) >= endOffset);
    return true;
  }
}
