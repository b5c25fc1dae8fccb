// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.core;

import java.util.Arrays;

/** Writes numbers and fields as protobuf does, into an array that grows. One thread. */
public final class WireWriter {
  private static final int VARINT_BYTES_MAX = 10;

  private byte[] out;
  private int at;

  /**
   * Creates an empty writer.
   *
   * @param bytes the expected size
   */
  public WireWriter(int bytes) {
    out = new byte[bytes];
  }

  /** Bytes that a number takes. */
  public static int varintBytes(long value) {
    return 1 + (Long.SIZE - 1 - Long.numberOfLeadingZeros(value | 1)) / 7;
  }

  public void varint(long value) {
    reserve(VARINT_BYTES_MAX);
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      out[at++] = (byte) ((rest & 0x7F) | 0x80);
      rest >>>= 7;
    }
    out[at++] = (byte) rest;
  }

  /** A field with a number, unless it has the default value. */
  public void number(int tag, long value) {
    if (value != 0) {
      varint(tag);
      varint(value);
    }
  }

  /** A field with bytes, unless there are none. */
  public void bytes(int tag, ByteSlice bytes) {
    if (bytes.length() > 0) {
      varint(tag);
      varint(bytes.length());
      raw(bytes.array(), bytes.offset(), bytes.length());
    }
  }

  /** Four bytes, the lowest first. */
  public void fixed32(int value) {
    reserve(Integer.BYTES);
    for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
      out[at++] = (byte) (value >>> shift);
    }
  }

  /** Eight bytes, the highest first, as protobuf never has them. */
  public void bigEndian64(long value) {
    reserve(Long.BYTES);
    for (int shift = Long.SIZE - Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
      out[at++] = (byte) (value >>> shift);
    }
  }

  public void raw(byte[] bytes, int from, int length) {
    reserve(length);
    System.arraycopy(bytes, from, out, at, length);
    at += length;
  }

  public int length() {
    return at;
  }

  /** Returns the written bytes without a copy, so nothing may be written afterwards. */
  public ByteSlice slice() {
    return new ByteSlice(out, 0, at);
  }

  public byte[] toByteArray() {
    return at == out.length ? out : Arrays.copyOf(out, at);
  }

  private void reserve(int bytes) {
    if (out.length - at < bytes) {
      out = Arrays.copyOf(out, Math.max(at + bytes, 2 * out.length));
    }
  }
}
