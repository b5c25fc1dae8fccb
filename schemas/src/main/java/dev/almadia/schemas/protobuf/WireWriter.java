// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.SchemaLimits;
import java.util.Arrays;

/** Writes Protobuf's wire format, up to {@link SchemaLimits#RESULT_SIZE}. One thread only. */
final class WireWriter {
  private byte[] bytes = new byte[32];
  private int size;

  void tag(int number, int wireType) throws Mismatch {
    varint((long) number << 3 | wireType);
  }

  void number(int wireType, long value) throws Mismatch {
    if (wireType == WireReader.VARINT) {
      varint(value);
      return;
    }
    int count = wireType == WireReader.FIXED64 ? Long.BYTES : Integer.BYTES;
    reserve(count);
    for (int i = 0; i < count; i++) {
      bytes[size++] = (byte) (value >>> (8 * i));
    }
  }

  void bytes(int number, byte[] value) throws Mismatch {
    tag(number, WireReader.LENGTH);
    varint(value.length);
    raw(value);
  }

  void raw(byte[] value) throws Mismatch {
    reserve(value.length);
    System.arraycopy(value, 0, bytes, size, value.length);
    size += value.length;
  }

  /** Begins a field whose length is not known yet, and returns where its content starts. */
  int begin(int number) throws Mismatch {
    tag(number, WireReader.LENGTH);
    varint(0);
    return size;
  }

  /** Writes the length before the content that began at {@code start}. */
  void end(int start) throws Mismatch {
    int length = size - start;
    int extra = varintSize(length) - 1;
    if (extra > 0) {
      reserve(extra);
      System.arraycopy(bytes, start, bytes, start + extra, length);
    }
    size = start - 1;
    varint(length);
    size += length;
  }

  /** As {@link #end}, but takes the field back if it has no content. */
  void endOrDrop(int number, int start) throws Mismatch {
    if (size > start) {
      end(start);
    } else {
      size -= varintSize((long) number << 3) + 1;
    }
  }

  ByteString toByteString() {
    return ByteString.copyFrom(bytes, 0, size);
  }

  private void varint(long value) throws Mismatch {
    reserve(varintSize(value));
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      bytes[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[size++] = (byte) rest;
  }

  private static int varintSize(long value) {
    return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
  }

  private void reserve(int more) throws Mismatch {
    if (more > SchemaLimits.RESULT_SIZE - size) {
      throw new Mismatch("the record has more than 16 MiB");
    }
    if (size + more > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.min(SchemaLimits.RESULT_SIZE, 2 * (size + more)));
    }
  }
}
