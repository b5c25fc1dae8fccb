// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Turns MessagePack into JSON. The format's Java library reads through sun.misc.Unsafe, which makes
 * the JVM warn, and its tree believes the sizes that it reads.
 */
final class MessagePackView {
  private final ByteBuffer in;

  private MessagePackView(ByteBuffer in) {
    this.in = in;
  }

  /** Null unless the data are exactly one value. */
  static @Nullable String toJson(ByteString data) {
    ByteBuffer in = data.asReadOnlyByteBuffer();
    try {
      String json = new MessagePackView(in).next(0);
      return in.hasRemaining() ? null : json;
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      return null;
    }
  }

  private String next(int depth) {
    if (depth > Views.DEPTH_MAX) {
      throw new IllegalArgumentException("it is nested too deeply");
    }
    int type = Byte.toUnsignedInt(in.get());
    return switch (type >> 4) {
      case 0x8 -> map(type & 0xf, depth);
      case 0x9 -> array(type & 0xf, depth);
      case 0xa, 0xb -> Views.string(take(type & 0x1f));
      case 0xc, 0xd -> withHeader(type, depth);
      default -> Byte.toString((byte) type);
    };
  }

  /** Within a family of types, each one has twice the width of the one before. */
  private String withHeader(int type, int depth) {
    return switch (type) {
      case 0xc0 -> "null";
      case 0xc2 -> "false";
      case 0xc3 -> "true";
      case 0xc4, 0xc5, 0xc6 -> Views.hex(take(unsigned(1 << (type - 0xc4))));
      case 0xc7, 0xc8, 0xc9 -> extension(unsigned(1 << (type - 0xc7)));
      case 0xca -> Views.number(Float.toString(in.getFloat()));
      case 0xcb -> Views.number(Double.toString(in.getDouble()));
      case 0xcc, 0xcd, 0xce, 0xcf -> Long.toUnsignedString(unsigned(1 << (type - 0xcc)));
      case 0xd0, 0xd1, 0xd2, 0xd3 ->
          new BigInteger(take(1 << (type - 0xd0)).toByteArray()).toString();
      case 0xd4, 0xd5, 0xd6, 0xd7, 0xd8 -> extension(1 << (type - 0xd4));
      case 0xd9, 0xda, 0xdb -> Views.string(take(unsigned(1 << (type - 0xd9))));
      case 0xdc, 0xdd -> array(unsigned(2 << (type - 0xdc)), depth);
      case 0xde, 0xdf -> map(unsigned(2 << (type - 0xde)), depth);
      default -> throw new IllegalArgumentException("the type is never used");
    };
  }

  private String array(long count, int depth) {
    StringJoiner elements = new StringJoiner(",", "[", "]");
    for (long left = count; left > 0; left--) {
      elements.add(next(depth + 1));
    }
    return elements.toString();
  }

  private String map(long count, int depth) {
    StringJoiner members = new StringJoiner(",", "{", "}");
    for (long left = count; left > 0; left--) {
      // A name has no deeper levels, because each would double its escapes.
      String name = next(Math.max(depth + 1, Views.DEPTH_MAX - 1));
      members.add((name.startsWith("\"") ? name : Views.quote(name)) + ":" + next(depth + 1));
    }
    return members.toString();
  }

  private String extension(long length) {
    return "{\"extension\":" + in.get() + ",\"data\":" + Views.hex(take(length)) + "}";
  }

  private long unsigned(int width) {
    long value = 0;
    for (int i = 0; i < width; i++) {
      value = value << Byte.SIZE | Byte.toUnsignedInt(in.get());
    }
    return value;
  }

  private ByteString take(long length) {
    if (length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    return ByteString.copyFrom(in, (int) length);
  }
}
