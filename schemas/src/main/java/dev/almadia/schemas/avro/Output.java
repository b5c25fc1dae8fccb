// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import dev.almadia.schemas.FloatingPoint;
import dev.almadia.schemas.SchemaLimits;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Collects Avro's binary values, up to {@link SchemaLimits#RESULT_SIZE} bytes. */
final class Output {
  private byte[] bytes = new byte[64];
  private int size;

  int size() {
    return size;
  }

  /** Forgets what a failed attempt wrote. */
  void truncate(int newSize) {
    size = newSize;
  }

  void writeByte(int value) throws Misfit {
    reserve(1);
    bytes[size++] = (byte) value;
  }

  void writeLong(long value) throws Misfit {
    long zigzag = (value << 1) ^ (value >> 63);
    while ((zigzag & ~0x7fL) != 0) {
      writeByte((int) zigzag | 0x80);
      zigzag >>>= 7;
    }
    writeByte((int) zigzag);
  }

  /** Writes a float or double from its text. */
  void writeFloating(Kind kind, String text) throws Misfit {
    boolean isFloat = kind == Kind.FLOAT;
    double value = FloatingPoint.parse(text, isFloat, Misfit::new);
    long bits = isFloat ? Float.floatToIntBits((float) value) : Double.doubleToLongBits(value);
    for (int i = 0; i < (isFloat ? 4 : 8); i++) {
      writeByte((int) (bits >>> (8 * i)));
    }
  }

  void writeString(String text) throws Misfit {
    for (int i = 0; i < text.length(); i++) {
      if (Texts.isLoneSurrogate(text, i)) {
        throw new Misfit("the string has half of a surrogate pair");
      }
    }
    writeBytes(text.getBytes(StandardCharsets.UTF_8));
  }

  void writeBytes(byte[] value) throws Misfit {
    writeLong(value.length);
    writeRaw(value);
  }

  /** Writes a value of the kind bytes or fixed. */
  void writeBinary(Type type, byte[] value) throws Misfit {
    if (type.kind == Kind.BYTES) {
      writeBytes(value);
    } else if (value.length == type.fixedBytes) {
      writeRaw(value);
    } else {
      throw new Misfit("expected " + type.fixedBytes + " bytes, not " + value.length);
    }
  }

  void writeSymbol(Type type, String symbol) throws Misfit {
    Integer position = type.positions.get(symbol);
    if (position == null) {
      throw new Misfit("expected " + Texts.list(type.symbols, "or"));
    }
    writeLong(position);
  }

  void writeRaw(byte[] value) throws Misfit {
    reserve(value.length);
    System.arraycopy(value, 0, bytes, size, value.length);
    size += value.length;
  }

  byte[] toByteArray() {
    return Arrays.copyOf(bytes, size);
  }

  private void reserve(int count) throws Misfit {
    if (count > SchemaLimits.RESULT_SIZE - size) {
      throw Misfit.bound("the record would have more than 16 MiB");
    }
    if (count > bytes.length - size) {
      int capacity = Math.min(2 * bytes.length, SchemaLimits.RESULT_SIZE);
      bytes = Arrays.copyOf(bytes, Math.max(capacity, size + count));
    }
  }
}
