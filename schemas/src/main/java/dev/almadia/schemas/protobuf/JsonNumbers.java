// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_BOOL;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_DOUBLE;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_FLOAT;

import com.fasterxml.jackson.core.JsonToken;
import dev.almadia.schemas.FloatingPoint;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.regex.Pattern;

/** Converts numbers, bools and enums between JSON and their values on the wire. */
final class JsonNumbers {
  /** Big decimals take quadratic time, and an exponent stands for as many digits. */
  static final int NUMBER_CHARS = 1_000;

  private static final Pattern HUGE_EXPONENT = Pattern.compile("[eE][-+]?+0*+\\p{Nd}{4}");

  /** Java's parser would also take "5d" for 5. */
  private static final Pattern FLOATING = Pattern.compile("[-+.\\deE\\s]+|NaN|-?Infinity");

  private JsonNumbers() {}

  static String print(Field field, long wire) {
    if (field.enumType != null && field.enumType.names.containsKey((int) wire)) {
      return field.enumType.isNullValue()
          ? "null"
          : '"' + field.enumType.names.get((int) wire) + '"';
    }
    if (field.type == TYPE_FLOAT) {
      float value = Float.intBitsToFloat((int) wire);
      return quoteIf(!Float.isFinite(value), Float.toString(value));
    }
    if (field.type == TYPE_DOUBLE) {
      double value = Double.longBitsToDouble(wire);
      return quoteIf(!Double.isFinite(value), Double.toString(value));
    }
    return quoteIf(Scalars.isLong(field.type), Scalars.literal(field.type, wire));
  }

  private static String quoteIf(boolean isString, String text) {
    return isString ? '"' + text + '"' : text;
  }

  /** Every value may also be in quotes. */
  static long parse(Field field, JsonValue json) throws Mismatch {
    EnumType type = field.enumType;
    if (json.token() == JsonToken.VALUE_NULL) {
      if (type != null && type.isNullValue()) {
        return 0;
      }
      throw unexpected(field, "");
    }
    Integer named = type == null ? null : type.numbers.get(json.text());
    try {
      long wire = named != null ? named : number(field, json.text());
      RecordChecker.checkEnum(field, wire);
      return wire;
    } catch (NumberFormatException | ArithmeticException e) {
      throw unexpected(field, json.text());
    }
  }

  private static long number(Field field, String text) throws Mismatch {
    if (field.type == TYPE_BOOL) {
      return switch (text) {
        case "true" -> 1;
        case "false" -> 0;
        default -> throw unexpected(field, text);
      };
    }
    if (text.length() > NUMBER_CHARS || HUGE_EXPONENT.matcher(text).find()) {
      throw outOfRange(field);
    }
    if (field.type == TYPE_FLOAT || field.type == TYPE_DOUBLE) {
      if (!FLOATING.matcher(text).matches()) {
        throw unexpected(field, text);
      }
      double value = FloatingPoint.parse(text.trim(), field.type == TYPE_FLOAT, Mismatch::new);
      return field.type == TYPE_FLOAT
          ? Float.floatToIntBits((float) value)
          : Double.doubleToLongBits(value);
    }
    BigInteger value = new BigDecimal(text).toBigIntegerExact();
    if (value.abs().bitLength() > Long.SIZE
        || !Scalars.fits(field.type, value.signum() < 0, value.abs().longValue())) {
      throw outOfRange(field);
    }
    return Scalars.toWire(field.type, value.longValue());
  }

  private static Mismatch outOfRange(Field field) {
    return new Mismatch("the number is out of the range of " + field.typeName());
  }

  private static Mismatch unexpected(Field field, String text) {
    return new Mismatch(
        "expected " + field.typeName() + (text.isEmpty() ? "" : ", found " + Source.quote(text)));
  }
}
