// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import dev.almadia.schemas.MismatchException;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.View;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import org.msgpack.core.ExtensionTypeHeader;
import org.msgpack.core.MessagePack;
import org.msgpack.core.MessagePackException;
import org.msgpack.core.MessageUnpacker;
import org.msgpack.value.ValueType;

/**
 * Turns binary data without a schema into JSON. Whole numbers stay exact, and bytes that are not
 * text become hexadecimal.
 */
final class Views {
  private static final int BYTES_MAX = 1 << 20;
  private static final int DEPTH_MAX = 40;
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
      case VIEW_MESSAGE_PACK -> messagePack(data);
      case VIEW_PROTOBUF -> protobuf(withoutPrefix(data), 0);
      case VIEW_UNSPECIFIED, VIEW_SCHEMA, VIEW_STORED, UNRECOGNIZED -> null;
    };
  }

  private static @Nullable String integer(ByteString data) {
    return data.size() <= Long.BYTES && Integer.bitCount(data.size()) == 1
        ? new BigInteger(data.toByteArray()).toString()
        : null;
  }

  private static @Nullable String messagePack(ByteString data) {
    try (MessageUnpacker in = MessagePack.newDefaultUnpacker(data.toByteArray())) {
      String json = unpack(in, data.size(), 0);
      return in.hasNext() ? null : json;
    } catch (IOException | MessagePackException e) {
      return null;
    }
  }

  /** The library's own tree has no bound on its depth, and believes the sizes that it reads. */
  private static String unpack(MessageUnpacker in, int size, int depth) throws IOException {
    if (depth > DEPTH_MAX) {
      throw new MessagePackException("it is nested too deeply");
    }
    return switch (in.getNextFormat().getValueType()) {
      case NIL, BOOLEAN, INTEGER -> in.unpackValue().toJson();
      case FLOAT ->
          switch (in.getNextFormat()) {
            case FLOAT32 -> number(Float.toString(in.unpackFloat()));
            default -> number(Double.toString(in.unpackDouble()));
          };
      case STRING -> string(payload(in, in.unpackRawStringHeader(), size));
      case BINARY -> hex(payload(in, in.unpackBinaryHeader(), size));
      case EXTENSION -> {
        ExtensionTypeHeader header = in.unpackExtensionTypeHeader();
        String data = hex(payload(in, header.getLength(), size));
        yield "{\"extension\":" + header.getType() + ",\"data\":" + data + "}";
      }
      case ARRAY -> {
        StringJoiner elements = new StringJoiner(",", "[", "]");
        for (int left = in.unpackArrayHeader(); left > 0; left--) {
          elements.add(unpack(in, size, depth + 1));
        }
        yield elements.toString();
      }
      case MAP -> {
        StringJoiner members = new StringJoiner(",", "{", "}");
        for (int left = in.unpackMapHeader(); left > 0; left--) {
          members.add(unpackName(in, size) + ":" + unpack(in, size, depth + 1));
        }
        yield members.toString();
      }
    };
  }

  /** A name cannot be nested, because each level would double its escapes. */
  private static String unpackName(MessageUnpacker in, int size) throws IOException {
    boolean isArray = in.getNextFormat().getValueType() == ValueType.ARRAY;
    String name = unpack(in, size, isArray ? DEPTH_MAX - 1 : DEPTH_MAX);
    return name.startsWith("\"") ? name : quote(name);
  }

  private static ByteString payload(MessageUnpacker in, int length, int size) throws IOException {
    if (length > size - in.getTotalReadBytes()) {
      throw new MessagePackException("it is too short");
    }
    return ByteString.copyFrom(in.readPayload(length));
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
    Map<Integer, List<String>> fields = new LinkedHashMap<>();
    CodedInputStream in = data.newCodedInput();
    in.enableAliasing(true);
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        fields
            .computeIfAbsent(WireFormat.getTagFieldNumber(tag), _ -> new ArrayList<>())
            .add(field(in, tag, depth));
      }
    } catch (IOException e) {
      return null;
    }
    StringJoiner members = new StringJoiner(",", "{", "}");
    fields.forEach((number, values) -> {
      String all = String.join(",", values);
      members.add("\"" + number + "\":" + (values.size() > 1 ? "[" + all + "]" : all));
    });
    return members.toString();
  }

  private static String field(CodedInputStream in, int tag, int depth) throws IOException {
    return switch (WireFormat.getTagWireType(tag)) {
      case WireFormat.WIRETYPE_VARINT -> Long.toString(in.readInt64());
      case WireFormat.WIRETYPE_LENGTH_DELIMITED -> delimited(in.readBytes(), depth);
      case WireFormat.WIRETYPE_FIXED32 -> {
        int bits = in.readFixed32();
        float value = Float.intBitsToFloat(bits);
        yield isFloat(value) ? number(Float.toString(value)) : Integer.toString(bits);
      }
      case WireFormat.WIRETYPE_FIXED64 -> {
        long bits = in.readFixed64();
        double value = Double.longBitsToDouble(bits);
        yield isFloat(value) ? number(Double.toString(value)) : Long.toString(bits);
      }
      default -> throw new InvalidProtocolBufferException("it has an unknown wire type");
    };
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
  private static String number(String text) {
    if (!Character.isDigit(text.charAt(text.length() - 1))) {
      return quote(text);
    }
    BigDecimal value = new BigDecimal(text).stripTrailingZeros();
    return isFloat(value.doubleValue()) ? value.toPlainString() : value.toString();
  }

  private static String string(ByteString bytes) {
    return bytes.isValidUtf8() ? quote(bytes.toStringUtf8()) : hex(bytes);
  }

  private static String hex(ByteString bytes) {
    return quote(HEX.formatHex(bytes.toByteArray()));
  }

  private static String quote(String text) {
    return new JsonPrimitive(text).toString();
  }
}
