// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.almadia.schemas.MismatchException;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.View;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Turns binary data without a schema into JSON. Whole numbers stay exact, and bytes that are not
 * text become hexadecimal.
 */
final class Views {
  private static final int BYTES_MAX = 1 << 20;
  static final int DEPTH_MAX = 40;
  private static final HexFormat HEX = HexFormat.ofDelimiter(" ");

  /** A whole number that is read as a floating-point number lies outside these bounds. */
  private static final double FLOAT_MIN = 1e-12;

  private static final double FLOAT_MAX = 1e18;

  private Views() {}

  /** Null unless the data have the view's form. */
  static @Nullable String toJson(ByteString data, View view) {
    if (data.isEmpty() || data.size() > BYTES_MAX) {
      return null;
    }
    return switch (view) {
      case VIEW_INTEGER -> integer(data);
      case VIEW_MESSAGE_PACK -> MessagePackView.toJson(data);
      case VIEW_PROTOBUF -> protobuf(withoutPrefix(data), 0);
      case VIEW_UNSPECIFIED, VIEW_SCHEMA, VIEW_STORED, UNRECOGNIZED -> null;
    };
  }

  private static @Nullable String integer(ByteString data) {
    return data.size() <= Long.BYTES && Integer.bitCount(data.size()) == 1
        ? new BigInteger(data.toByteArray()).toString()
        : null;
  }

  private static ByteString withoutPrefix(ByteString data) {
    try {
      Frame frame = Frame.ofPrefix(data);
      return frame == null ? data : frame.payload(SchemaType.SCHEMA_TYPE_PROTOBUF).bytes();
    } catch (MismatchException e) {
      return data;
    }
  }

  /** Lists the fields by their numbers. */
  private static @Nullable String protobuf(ByteString data, int depth) {
    Map<Integer, UnknownFieldSet.Field> fields;
    try {
      fields = UnknownFieldSet.parseFrom(data).asMap();
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
    if (fields.values().stream().anyMatch(field -> !field.getGroupList().isEmpty())) {
      return null;
    }
    StringJoiner members = new StringJoiner(",", "{", "}");
    fields.forEach((number, field) -> {
      List<String> values = new ArrayList<>();
      field.getVarintList().forEach(value -> values.add(value.toString()));
      field.getFixed32List().forEach(bits -> values.add(fixed(bits, Float.intBitsToFloat(bits))));
      field
          .getFixed64List()
          .forEach(bits -> values.add(fixed(bits, Double.longBitsToDouble(bits))));
      field.getLengthDelimitedList().forEach(bytes -> values.add(delimited(bytes, depth)));
      String all = String.join(",", values);
      members.add("\"" + number + "\":" + (values.size() > 1 ? "[" + all + "]" : all));
    });
    return members.toString();
  }

  private static String fixed(Number asInteger, Number asFloat) {
    return isFloat(asFloat.doubleValue()) ? number(asFloat.toString()) : asInteger.toString();
  }

  private static boolean isFloat(double value) {
    return Math.abs(value) > FLOAT_MIN && Math.abs(value) < FLOAT_MAX;
  }

  /** The wire does not say what a string of bytes is. Printable text wins over a message. */
  private static String delimited(ByteString bytes, int depth) {
    String message =
        depth < DEPTH_MAX && hasByteBelow(bytes, ' ') ? protobuf(bytes, depth + 1) : null;
    if (message != null) {
      return message;
    }
    return hasByteBelow(bytes, '\t') ? hex(bytes) : string(bytes);
  }

  private static boolean hasByteBelow(ByteString bytes, char bound) {
    for (int at = 0; at < bytes.size(); at++) {
      if (Byte.toUnsignedInt(bytes.byteAt(at)) < bound) {
        return true;
      }
    }
    return false;
  }

  /** Takes Java's text of a floating-point number. JSON has no NaN and no infinity. */
  static String number(String text) {
    if (!Character.isDigit(text.charAt(text.length() - 1))) {
      return quote(text);
    }
    BigDecimal value = new BigDecimal(text).stripTrailingZeros();
    return isFloat(value.doubleValue()) ? value.toPlainString() : value.toString();
  }

  static String string(ByteString bytes) {
    return bytes.isValidUtf8() ? quote(bytes.toStringUtf8()) : hex(bytes);
  }

  static String hex(ByteString bytes) {
    return quote(HEX.formatHex(bytes.toByteArray()));
  }

  static String quote(String text) {
    return new JsonPrimitive(text).toString();
  }
}
