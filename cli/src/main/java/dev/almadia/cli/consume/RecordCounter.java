// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Finds the offset that lies a number of records from one end of a partition. Compaction,
 * transactions and mirrors leave offsets without a record, so it has to read. One thread.
 *
 * <p>A log can only be read forward. To count back, it reads ever wider windows before the end. A
 * window that has far too many records is given up and halved, so that a long gap does not cause a
 * read of all that lies before it.
 */
final class RecordCounter {
  /** How many records too many a window may have. Only that many offsets are in memory. */
  private static final int SURPLUS_MAX = 4_096;

  private static final int GROWTH = 8;

  /** The records of one partition. */
  interface Log {
    /** Passes on the offset of each record in a range, in order, until it gets false. */
    void scan(long fromOffset, long toOffset, LongPredicate each);
  }

  private final Log log;
  private final long startOffset;
  private final long endOffset;

  RecordCounter(Log log, long startOffset, long endOffset) {
    this.log = log;
    this.startOffset = startOffset;
    this.endOffset = endOffset;
  }

  /** The offset of a point that {@linkplain OffsetRange.Point#countsRecords counts records}. */
  long offsetOf(OffsetRange.Point point) {
    return point.shift() > 0
        ? afterFirst(point.shift())
        : beforeLast(point.position().getTailRecords());
  }

  /** The offset after the first records; the end if there are fewer. */
  long afterFirst(long records) {
    if (records >= endOffset - startOffset) {
      return endOffset;
    }
    Window window = read(startOffset, endOffset, records);
    return window.records < records ? endOffset : window.lastOffset + 1;
  }

  /** The offset from which so many records follow; the start if there are fewer. */
  long beforeLast(long records) {
    long lowOffset = startOffset;
    long highOffset = endOffset;
    long missing = records;
    long width = records;
    boolean isHalving = false;
    while (missing > 0 && missing < highOffset - lowOffset) {
      long fromOffset = Math.max(lowOffset, highOffset - width);
      Window window = read(fromOffset, highOffset, missing + SURPLUS_MAX);
      long surplus = window.records - missing;
      if (surplus < 0) {
        missing -= window.records;
        highOffset = fromOffset;
      } else if (surplus < SURPLUS_MAX) {
        return window.firstOffsets.get((int) surplus);
      } else {
        lowOffset = window.firstOffsets.get(SURPLUS_MAX - 1);
        isHalving = true;
      }
      width =
          isHalving
              ? Math.max(missing, (highOffset - lowOffset) / 2)
              : Math.min(width, Long.MAX_VALUE / GROWTH) * GROWTH;
    }
    return missing == 0 ? highOffset : lowOffset;
  }

  private Window read(long fromOffset, long toOffset, long recordsMax) {
    Window window = new Window();
    log.scan(fromOffset, toOffset, offset -> window.add(offset) < recordsMax);
    return window;
  }

  private static final class Window {
    private final List<Long> firstOffsets = new ArrayList<>();
    private long lastOffset;
    private long records;

    long add(long offset) {
      if (records < SURPLUS_MAX) {
        firstOffsets.add(offset);
      }
      lastOffset = offset;
      return ++records;
    }
  }
}
