// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.core.WireReader;

/**
 * Finds records in a checked record set. A set is a concatenation of records, so a range of records
 * is a range of bytes.
 */
public final class RecordRanges {
  private RecordRanges() {}

  /**
   * Records of a set.
   *
   * @param bytes the records, a serialized RecordSet themselves
   * @param count how many
   */
  public record Range(ByteSlice bytes, int count) {}

  /**
   * Records from number {@code from} on: at least one if there is one, then as many as fit.
   *
   * @param recordsMax most records
   * @param bytesMax most bytes
   */
  public static Range range(ByteSlice set, int from, long recordsMax, long bytesMax) {
    return range(set, from, recordsMax, bytesMax, 0);
  }

  /** The same, if each record takes so many bytes more. */
  static Range range(ByteSlice set, int from, long recordsMax, long bytesMax, int moreBytesEach) {
    WireReader cursor = WireReader.ofChecked(set.array(), set.offset());
    for (int skipped = 0; skipped < from && cursor.at() < set.end(); skipped++) {
      passRecord(cursor, set.end());
    }
    int start = cursor.at();
    int stop = start;
    int count = 0;
    while (cursor.at() < set.end() && count < recordsMax) {
      passRecord(cursor, set.end());
      if (count > 0 && cursor.at() - start + (count + 1L) * moreBytesEach > bytesMax) {
        break;
      }
      stop = cursor.at();
      count++;
    }
    return new Range(set.part(start - set.offset(), stop - set.offset()), count);
  }

  /**
   * Some records of a set.
   *
   * @param numbers which, ascending
   */
  static ByteSlice pick(ByteSlice set, int[] numbers) {
    byte[] picked = new byte[set.length()];
    int length = 0;
    int number = 0;
    WireReader cursor = WireReader.ofChecked(set.array(), set.offset());
    for (int wanted : numbers) {
      int start = cursor.at();
      for (; number <= wanted; number++) {
        start = cursor.at();
        passRecord(cursor, set.end());
      }
      System.arraycopy(set.array(), start, picked, length, cursor.at() - start);
      length += cursor.at() - start;
    }
    return new ByteSlice(picked, 0, length);
  }

  /**
   * Number of the first record at or after a time, by {@link RecordTimes}.
   *
   * @return the set's count of records if there is none
   */
  public static int firstAtOrAfter(ByteSlice set, long timestampMs, long appendTimeMs) {
    WireReader cursor = WireReader.ofChecked(set.array(), set.offset());
    int number = 0;
    while (cursor.at() < set.end()) {
      int end = enterRecord(cursor, set.end());
      long time = timestampIn(cursor, end);
      if (RecordTimes.of(time, appendTimeMs) >= timestampMs) {
        return number;
      }
      number++;
    }
    return number;
  }

  private static long timestampIn(WireReader cursor, int end) {
    long time = 0;
    while (cursor.at() < end) {
      int tag = cursor.tag(end);
      if (tag == RecordSetScanner.TIMESTAMP_TAG) {
        time = cursor.varint(end);
      } else {
        cursor.skip(tag, end);
      }
      checkSound(cursor);
    }
    return time;
  }

  private static void passRecord(WireReader cursor, int end) {
    cursor.moveTo(enterRecord(cursor, end));
  }

  /** Moves to the first byte of the next record; returns its end. */
  static int enterRecord(WireReader cursor, int end) {
    int tag = cursor.tag(end);
    int length = cursor.length(end);
    checkSound(cursor);
    if (tag != RecordSetScanner.RECORD_TAG) {
      throw new IllegalStateException("no record at byte " + cursor.at());
    }
    return cursor.at() + length;
  }

  /** Sets are scanned before they are stored, and checked by checksum since. */
  static void checkSound(WireReader cursor) {
    if (cursor.failed()) {
      throw new IllegalStateException("a stored record set is unsound: " + cursor.problem());
    }
  }
}
