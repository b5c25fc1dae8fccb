// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.core.search.Search;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.core.WireReader;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Record;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Selects the records that match a reader's filter from plain record sets. For a key prefix and
 * headers, it compares bytes in place. Immutable; any thread.
 */
public final class RecordFilter {
  private static final int BYTES_MAX = 4096;
  private static final int HEADERS_MAX = 16;
  private static final int HEADER_KEY_TAG = WireReader.tagOf(1, WireReader.LENGTH);
  private static final int HEADER_VALUE_TAG = WireReader.tagOf(2, WireReader.LENGTH);
  private static final int FIRST_NUMBERS = 16;

  /**
   * The offset of a matching record takes this many bytes, because a batch has fewer than 2^21
   * records.
   */
  private static final int OFFSET_BYTES = 3;

  private final byte[] keyPrefix;
  private final byte[][] names;
  private final byte[][] values;

  private RecordFilter(Filter filter) {
    keyPrefix = filter.getKeyPrefix().toByteArray();
    int headers = filter.getHeadersCount();
    names = new byte[headers][];
    values = new byte[headers][];
    for (int i = 0; i < headers; i++) {
      names[i] = filter.getHeaders(i).getKeyBytes().toByteArray();
      values[i] = filter.getHeaders(i).getValue().toByteArray();
    }
  }

  /** The key prefix and headers of a checked filter; null if it has neither. */
  public static @Nullable RecordFilter of(Filter filter) {
    return filter.getKeyPrefix().isEmpty() && filter.getHeadersCount() == 0
        ? null
        : new RecordFilter(filter);
  }

  /** Checks a filter's size, its number of headers and its conditions. */
  public static Decision<Ok> check(Filter filter) {
    if (filter.getHeadersCount() > HEADERS_MAX) {
      return Decision.refuse(
          Errors.invalid(
              "filter.headers",
              filter.getHeadersCount() + " headers",
              "must be at most " + HEADERS_MAX));
    }
    int bytes = filter.getSerializedSize();
    return bytes <= BYTES_MAX
        ? Search.check(filter)
        : Decision.refuse(
            Errors.invalid(
                "filter", bytes + " bytes", "must have at most " + BYTES_MAX + " bytes"));
  }

  /**
   * A filter looks at this range of a record set.
   *
   * @param from number of the first record to look at
   * @param to number of the first record not to look at any more
   * @param recordsMax most records, at least 1
   * @param bytesMax most bytes of records and their offsets
   * @param oneAtLeast the first record that passes is taken even if it has more bytes
   */
  public record Range(int from, int to, long recordsMax, long bytesMax, boolean oneAtLeast) {}

  /**
   * These records have matched.
   *
   * @param records a serialized RecordSet
   * @param numbers which records of the set they are, ascending
   * @param next number of the record to go on at
   */
  @SuppressWarnings("ArrayRecordComponent") // equality is never asked for
  public record Passed(ByteSlice records, int[] numbers, int next) {}

  private interface Test {
    /** Looks at the record from the cursor to its end. */
    boolean passes(WireReader cursor, int end);
  }

  private interface Limit {
    /** Whether to stop before the next record is tested. */
    boolean isReached(boolean recordFits);
  }

  /** Picks what passes, as far as it is wanted. */
  public Passed pick(ByteSlice set, Range range) {
    return pick(set, range, (cursor, end) -> passes(cursor, set.array(), end), _ -> false);
  }

  /**
   * Picks what a search finds, until that has looked at so many bytes in all. It tests no record
   * that would not fit, because the next read would count it again.
   */
  public static Passed pick(
      StoredBatches.Stored plain, Range range, Search search, long searchBytesMax) {
    byte[] array = plain.records().array();
    return pick(
        plain.records(),
        range,
        (cursor, end) -> search.matches(parse(array, cursor.at(), end), plain.appendTimeMs()),
        fits -> !fits || search.bytes() >= searchBytesMax);
  }

  private static Record parse(byte[] array, int from, int to) {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(array, from, to - from).newCodedInput();
    in.enableAliasing(true);
    try {
      return Record.parser().parseFrom(in);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a checked record cannot be parsed", e);
    }
  }

  private static Passed pick(ByteSlice set, Range range, Test test, Limit limit) {
    ByteArrayOutputStream records = new ByteArrayOutputStream();
    int[] numbers = new int[FIRST_NUMBERS];
    int count = 0;
    int number = 0;
    WireReader cursor = WireReader.ofChecked(set.array(), set.offset());
    while (cursor.at() < set.end() && number < range.to() && count < range.recordsMax()) {
      int start = cursor.at();
      int end = RecordRanges.enterRecord(cursor, set.end());
      long bytes = records.size() + (end - start) + OFFSET_BYTES * (count + 1L);
      boolean fits = bytes <= range.bytesMax() || (count == 0 && range.oneAtLeast());
      if (number >= range.from() && limit.isReached(fits)) {
        break;
      }
      if (number >= range.from() && test.passes(cursor, end)) {
        if (!fits) {
          break;
        }
        if (count == numbers.length) {
          numbers = Arrays.copyOf(numbers, 2 * count);
        }
        numbers[count++] = number;
        records.write(set.array(), start, end - start);
      }
      cursor.moveTo(end);
      number++;
    }
    return new Passed(ByteSlice.of(records.toByteArray()), Arrays.copyOf(numbers, count), number);
  }

  /** Looks at the record up to its end. As every parser does, of two keys it takes the last. */
  private boolean passes(WireReader cursor, byte[] array, int end) {
    boolean keyFits = keyPrefix.length == 0;
    int missing = (1 << names.length) - 1;
    while (cursor.at() < end) {
      int tag = cursor.tag(end);
      if (tag == RecordSetScanner.KEY_TAG) {
        int keyEnd = contentEnd(cursor, end);
        int prefixEnd = cursor.at() + keyPrefix.length;
        keyFits = prefixEnd <= keyEnd && isEqual(array, cursor.at(), prefixEnd, keyPrefix);
        cursor.moveTo(keyEnd);
      } else if (tag == RecordSetScanner.HEADER_TAG) {
        missing &= ~headersLike(cursor, array, contentEnd(cursor, end));
      } else {
        cursor.skip(tag, end);
      }
      RecordRanges.checkSound(cursor);
    }
    return keyFits && missing == 0;
  }

  /** Consumes one header, and returns a bit for each filter header that it matches. */
  private int headersLike(WireReader cursor, byte[] array, int end) {
    int nameStart = end;
    int nameEnd = end;
    int valueStart = end;
    int valueEnd = end;
    while (cursor.at() < end) {
      int tag = cursor.tag(end);
      if (tag == HEADER_KEY_TAG) {
        nameEnd = contentEnd(cursor, end);
        nameStart = cursor.at();
        cursor.moveTo(nameEnd);
      } else if (tag == HEADER_VALUE_TAG) {
        valueEnd = contentEnd(cursor, end);
        valueStart = cursor.at();
        cursor.moveTo(valueEnd);
      } else {
        cursor.skip(tag, end);
      }
      RecordRanges.checkSound(cursor);
    }
    int like = 0;
    for (int i = 0; i < names.length; i++) {
      if (isEqual(array, nameStart, nameEnd, names[i])
          && isEqual(array, valueStart, valueEnd, values[i])) {
        like |= 1 << i;
      }
    }
    return like;
  }

  /** Reads the length at the cursor, and returns the end of the field's content. */
  private static int contentEnd(WireReader cursor, int end) {
    int length = cursor.length(end);
    return cursor.at() + length;
  }

  private static boolean isEqual(byte[] array, int from, int to, byte[] range) {
    return Arrays.equals(array, from, to, range, 0, range.length);
  }
}
