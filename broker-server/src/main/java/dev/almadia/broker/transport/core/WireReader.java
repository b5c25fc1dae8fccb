// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.core;

/**
 * Reads serialized protobuf fields. It never reads outside its range and never allocates. It stops
 * with a problem at the first byte that any official parser would refuse. One thread.
 *
 * <p>Client input is read strictly, because consumers in all languages get the same bytes. Each
 * limit is that of the strictest parser:
 *
 * <ul>
 *   <li>tags and lengths of at most 5 bytes (C++, Python and others with upb);
 *   <li>field numbers from 1 to 2^29 - 1, lengths below 2 GiB;
 *   <li>numbers of at most 64 bits (Go refuses more, others cut them off);
 *   <li>no protobuf groups (PHP);
 *   <li>names in strictly valid UTF-8.
 * </ul>
 *
 * <p>Earlier versions accepted tags and lengths of up to 10 bytes. The data that they stored stays
 * readable.
 */
public final class WireReader {
  public static final int VARINT = 0;
  static final int FIXED64 = 1;
  public static final int LENGTH = 2;
  public static final int FIXED32 = 5;

  private static final int TAG_TYPE_BITS = 3;
  private static final int TAG_TYPE_MASK = 7;
  private static final int VARINT_SHIFT_MAX = 63;

  /** Bytes of a number of 32 bits. */
  private static final int SHORT_BYTES_MAX = 5;

  private final boolean isStrict;
  private byte[] array;
  private int at;
  private String problem = "";
  private boolean hasLongTag;

  private WireReader(byte[] array, int from, boolean isStrict) {
    this.array = array;
    this.at = from;
    this.isStrict = isStrict;
  }

  /** For bytes that a client sent. */
  public static WireReader ofRequest(byte[] array, int from) {
    return new WireReader(array, from, true);
  }

  /** For bytes that were checked when they came, perhaps by an earlier version. */
  public static WireReader ofChecked(byte[] array, int from) {
    return new WireReader(array, from, false);
  }

  /** Index of the next byte. */
  public int at() {
    return at;
  }

  public void moveTo(int index) {
    at = index;
  }

  /** Goes on in another array, at the byte that has been moved to this index. */
  public void moveTo(byte[] other, int index) {
    array = other;
    at = index;
  }

  /** Whether some tag has more bytes than it needs. */
  public boolean hasLongTag() {
    return hasLongTag;
  }

  public boolean failed() {
    return !problem.isEmpty();
  }

  /** Describes the malformed input; it is empty if there was none. */
  public String problem() {
    return problem;
  }

  public void fail(String what) {
    if (problem.isEmpty()) {
      problem = what;
    }
  }

  /** The next tag; 0 if there is none that is allowed. */
  public int tag(int end) {
    int start = at;
    long tag = shortVarint(end, "a tag");
    hasLongTag |= at - start > 1 && (tag >>> (7 * (at - start - 1))) == 0;
    if (failed()) {
      return 0;
    }
    int type = (int) tag & TAG_TYPE_MASK;
    if (tag < 0 || tag > 0xFFFFFFFFL || tag >>> TAG_TYPE_BITS == 0) {
      fail("invalid field number");
      return 0;
    }
    if (type != VARINT && type != FIXED64 && type != LENGTH && type != FIXED32) {
      fail("field type " + type + " is not allowed");
      return 0;
    }
    return (int) tag;
  }

  private long shortVarint(int end, String what) {
    int start = at;
    long value = varint(end);
    if (isStrict && at - start > SHORT_BYTES_MAX) {
      fail(what + " has " + (at - start) + " bytes, and must have at most " + SHORT_BYTES_MAX);
    }
    return value;
  }

  public long varint(int end) {
    long value = 0;
    for (int shift = 0; shift <= VARINT_SHIFT_MAX; shift += 7) {
      if (at >= end) {
        fail("a number is cut off");
        return 0;
      }
      byte next = array[at++];
      if (shift == VARINT_SHIFT_MAX && (next & 0xFE) != 0) {
        break;
      }
      value |= (long) (next & 0x7F) << shift;
      if (next >= 0) {
        return value;
      }
    }
    fail("a number is longer than 64 bits");
    return 0;
  }

  /**
   * The next number.
   *
   * @throws IllegalArgumentException if there is none
   */
  public long number(int end) {
    long value = varint(end);
    if (failed()) {
      throw new IllegalArgumentException(problem);
    }
    return value;
  }

  /**
   * The next number, as a count.
   *
   * @throws IllegalArgumentException if there is none from 0 to this
   */
  public int count(int end, int max) {
    long value = number(end);
    if (value < 0 || value > max) {
      throw new IllegalArgumentException("a count of " + value);
    }
    return (int) value;
  }

  /**
   * The next eight bytes, the highest first.
   *
   * @throws IllegalArgumentException if there are no more
   */
  public long bigEndian64(int end) {
    if (end - at < Long.BYTES) {
      throw new IllegalArgumentException("a number is cut off");
    }
    long value = 0;
    for (int stop = at + Long.BYTES; at < stop; at++) {
      value = (value << Byte.SIZE) | (array[at] & 0xFF);
    }
    return value;
  }

  /** A length that fits before the end; 0 if it does not. */
  public int length(int end) {
    long length = shortVarint(end, "a length");
    if (!failed() && (length < 0 || length > end - at)) {
      fail("a length of " + Long.toUnsignedString(length) + " bytes is beyond the end");
    }
    return failed() ? 0 : (int) length;
  }

  /** Passes over the content of a field that this version does not know. */
  public void skip(int tag, int end) {
    switch (tag & TAG_TYPE_MASK) {
      case VARINT -> varint(end);
      case FIXED64 -> advance(Long.BYTES, end);
      case FIXED32 -> advance(Integer.BYTES, end);
      default -> advance(length(end), end);
    }
  }

  private void advance(int bytes, int end) {
    if (bytes > end - at) {
      fail("a field is cut off");
      return;
    }
    at += bytes;
  }

  public static int field(int tag) {
    return tag >>> TAG_TYPE_BITS;
  }

  public static int tagOf(int field, int type) {
    return (field << TAG_TYPE_BITS) | type;
  }

  /** Whether the bytes are UTF-8 by the book: no overlong forms, no surrogates. */
  public static boolean isUtf8(byte[] bytes, int from, int to) {
    int i = from;
    while (i < to) {
      if (bytes[i] >= 0) {
        i++;
        continue;
      }
      int more = continuations(bytes, i, to);
      if (more == 0) {
        return false;
      }
      i += more + 1;
    }
    return true;
  }

  /** Continuation bytes of the character that begins here; 0 if it is not valid. */
  private static int continuations(byte[] bytes, int i, int to) {
    int lead = bytes[i] & 0xFF;
    int more = lead >= 0xC2 && lead < 0xE0 ? 1 : lead < 0xF0 ? 2 : lead < 0xF5 ? 3 : 0;
    if (lead < 0xC2 || more == 0 || to - i <= more) {
      return 0;
    }
    int second = bytes[i + 1] & 0xFF;
    int least = lead == 0xE0 ? 0xA0 : lead == 0xF0 ? 0x90 : 0x80;
    int most = lead == 0xED ? 0x9F : lead == 0xF4 ? 0x8F : 0xBF;
    if (second < least || second > most) {
      return 0;
    }
    for (int k = 2; k <= more; k++) {
      if ((bytes[i + k] & 0xC0) != 0x80) {
        return 0;
      }
    }
    return more;
  }
}
