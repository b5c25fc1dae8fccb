// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.core;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A range of an array that is no longer modified; shared, not copied.
 *
 * @param array the array
 * @param offset index of the first byte
 * @param length number of bytes
 */
@SuppressWarnings("ArrayRecordComponent") // equality of slices is never asked for
public record ByteSlice(byte[] array, int offset, int length) {
  public static final ByteSlice EMPTY = new ByteSlice(new byte[0], 0, 0);

  public ByteSlice {
    java.util.Objects.checkFromIndexSize(offset, length, array.length);
  }

  public static ByteSlice of(byte[] array) {
    return new ByteSlice(array, 0, array.length);
  }

  /** The remaining bytes of a buffer that has an array. */
  public static ByteSlice of(ByteBuffer buffer) {
    return new ByteSlice(
        buffer.array(), buffer.arrayOffset() + buffer.position(), buffer.remaining());
  }

  /** A part of this one, from and to counted from its beginning. */
  public ByteSlice part(int from, int to) {
    java.util.Objects.checkFromToIndex(from, to, length);
    return new ByteSlice(array, offset + from, to - from);
  }

  /** The array index after the last byte. */
  public int end() {
    return offset + length;
  }

  public int crc32c() {
    CRC32C crc = new CRC32C();
    crc.update(array, offset, length);
    return (int) crc.getValue();
  }
}
