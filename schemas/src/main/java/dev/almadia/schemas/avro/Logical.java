// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A logical type, whose values are strings in JSON. */
sealed interface Logical permits Logical.OfNumber, Logical.OfBytes {
  String name();

  /** What its numbers mean. A reader must agree with the writer in this. */
  default String meaning() {
    return name();
  }

  /** One that is stored as an int or long. */
  sealed interface OfNumber extends Logical permits Temporal {
    String format(long value);

    long parse(String text) throws Misfit;
  }

  /** One that is stored as bytes or a fixed. */
  sealed interface OfBytes extends Logical permits Decimal, FreeDecimal, Uuid, Duration {
    /** Refuses what {@link #format} cannot write. */
    default void check(byte[] bytes, int offset, int length) throws Misfit {}

    String format(byte[] bytes, int offset, int length) throws Misfit;

    byte[] parse(String text) throws Misfit;
  }

  /** Returns null for an unknown or invalid logical type, which the specification ignores. */
  static @Nullable Logical of(Type type) {
    Json name = type.properties.get("logicalType");
    if (name == null || !name.is(Json.Form.STRING)) {
      return null;
    }
    boolean isFixed = type.kind == Kind.FIXED;
    return switch (name.text()) {
      case "decimal" -> Decimal.of(type);
      case "big-decimal" -> type.kind == Kind.BYTES ? new FreeDecimal() : null;
      case "uuid" -> isFixed && type.fixedBytes == 16 ? new Uuid() : null;
      case "duration" -> isFixed && type.fixedBytes == 12 ? new Duration() : null;
      default -> Temporal.of(name.text(), type.kind);
    };
  }

  /** A UUID in 16 bytes. One in a string needs no conversion. */
  record Uuid() implements OfBytes {
    private static final Pattern FORM =
        Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    @Override
    public String name() {
      return "uuid";
    }

    @Override
    public String format(byte[] bytes, int offset, int length) {
      ByteBuffer buffer = ByteBuffer.wrap(bytes, offset, length);
      return new UUID(buffer.getLong(), buffer.getLong()).toString();
    }

    @Override
    public byte[] parse(String text) throws Misfit {
      if (!FORM.matcher(text).matches()) {
        throw new Misfit("expected uuid, such as \"123e4567-e89b-12d3-a456-426614174000\"");
      }
      return HexFormat.of().parseHex(text.replace("-", ""));
    }
  }

  /** Months, days and milliseconds, each in 32 bits without a sign. */
  record Duration() implements OfBytes {
    private static final Pattern FORM =
        Pattern.compile(
            "P(?=.)(?:(\\d{1,10})M)?(?:(\\d{1,10})D)?(?:T(\\d{1,7}(?:\\.\\d{1,3})?)S)?");

    @Override
    public String name() {
      return "duration";
    }

    @Override
    public String format(byte[] bytes, int offset, int length) {
      ByteBuffer buffer = ByteBuffer.wrap(bytes, offset, length).order(ByteOrder.LITTLE_ENDIAN);
      String months = Integer.toUnsignedString(buffer.getInt());
      String days = Integer.toUnsignedString(buffer.getInt());
      BigDecimal seconds = BigDecimal.valueOf(Integer.toUnsignedLong(buffer.getInt()), 3);
      return "P" + months + "M" + days + "DT" + seconds.toPlainString() + "S";
    }

    @Override
    public byte[] parse(String text) throws Misfit {
      Matcher parts = FORM.matcher(text);
      if (!parts.matches()) {
        throw new Misfit("expected duration, such as \"P1M2DT3.004S\"");
      }
      ByteBuffer buffer = ByteBuffer.allocate(12).order(ByteOrder.LITTLE_ENDIAN);
      for (int i = 1; i <= 3; i++) {
        BigDecimal part = new BigDecimal(Objects.requireNonNullElse(parts.group(i), "0"));
        long value = part.movePointRight(i == 3 ? 3 : 0).longValue();
        if (value >>> 32 != 0) {
          throw new Misfit("a part of the duration needs more than 32 bits");
        }
        buffer.putInt((int) value);
      }
      return buffer.array();
    }
  }
}
