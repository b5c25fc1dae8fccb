// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.kafka;

import dev.almadia.codec.CodecException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses snappy in both forms that Kafka clients write: one raw block (librdkafka), or
 * snappy-java's stream, which is a header followed by blocks with their lengths. An instance reads
 * one block.
 *
 * <p>A block starts with its inflated size. Each following element is a run of literals or a copy
 * of earlier output.
 */
final class Snappy {
  private static final byte[] STREAM_MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};

  /** The magic and two version numbers. */
  private static final int STREAM_HEADER_BYTES = 16;

  private static final int LITERALS = 0;
  private static final int SHORT_COPY = 1;
  private static final int COPY = 2;

  /** From this value on, a literal run's length is in the next 1 to 4 bytes. */
  private static final int LONG_LITERALS = 60;

  /** The densest element copies 64 bytes and takes 3. */
  private static final int RATIO_MAX = 22;

  private final byte[] data;
  private final int end;
  private int in;
  private final long inflatedBytes;

  private Snappy(byte[] data, int offset, int length) throws CodecException {
    this.data = data;
    this.in = offset;
    this.end = offset + length;
    this.inflatedBytes = readSize();
    if (inflatedBytes > (long) RATIO_MAX * length) {
      throw bad("the size does not match");
    }
  }

  /** Returns null if the declared size exceeds the limit. */
  static @Nullable ByteBuffer inflate(byte[] data, int offset, int length, int bytesMax)
      throws CodecException {
    List<Snappy> blocks = blocksOf(data, offset, length);
    long bytes = blocks.stream().mapToLong(block -> block.inflatedBytes).sum();
    if (bytes > bytesMax) {
      return null;
    }
    byte[] out = new byte[(int) bytes];
    int at = 0;
    for (Snappy block : blocks) {
      at = block.inflateTo(out, at);
    }
    return ByteBuffer.wrap(out);
  }

  private static List<Snappy> blocksOf(byte[] data, int offset, int length) throws CodecException {
    int magicBytes = STREAM_MAGIC.length;
    if (length < STREAM_HEADER_BYTES
        || !Arrays.equals(data, offset, offset + magicBytes, STREAM_MAGIC, 0, magicBytes)) {
      return List.of(new Snappy(data, offset, length));
    }
    ByteBuffer stream =
        ByteBuffer.wrap(data, offset + STREAM_HEADER_BYTES, length - STREAM_HEADER_BYTES);
    if (stream.getInt(offset + magicBytes) < 1) {
      throw bad("Java consumers refuse this stream version");
    }
    List<Snappy> blocks = new ArrayList<>();
    while (stream.hasRemaining()) {
      int blockBytes = stream.remaining() < Integer.BYTES ? -1 : stream.getInt();
      if (blockBytes < 0 || blockBytes > stream.remaining()) {
        throw bad("cut off");
      }
      blocks.add(new Snappy(data, stream.position(), blockBytes));
      stream.position(stream.position() + blockBytes);
    }
    return Collections.unmodifiableList(blocks);
  }

  private long readSize() throws CodecException {
    long size = 0;
    for (int shift = 0; shift < Integer.SIZE; shift += 7) {
      long next = littleEndian(1);
      size |= (next & 0x7F) << shift;
      if (next < 0x80) {
        return size;
      }
    }
    throw bad("the size has more than 5 bytes");
  }

  /** Returns the index after the block's output. */
  private int inflateTo(byte[] out, int start) throws CodecException {
    int stop = start + (int) inflatedBytes;
    int at = start;
    while (in < end) {
      int tag = data[in++] & 0xFF;
      int kind = tag & 3;
      int code = tag >> 2;
      long length =
          switch (kind) {
            case LITERALS ->
                1 + (code < LONG_LITERALS ? code : littleEndian(code - LONG_LITERALS + 1));
            case SHORT_COPY -> 4L + (code & 7);
            default -> 1L + code;
          };
      if (length > stop - at) {
        throw bad("the size does not match");
      }
      if (kind == LITERALS) {
        need((int) length);
        System.arraycopy(data, in, out, at, (int) length);
        in += (int) length;
      } else {
        long distance =
            kind == SHORT_COPY
                ? (long) (code >> 3) << 8 | littleEndian(1)
                : littleEndian(kind == COPY ? 2 : 4);
        if (distance == 0 || distance > at - start) {
          throw bad("a copy reaches before the beginning");
        }
        copy(out, at, (int) distance, (int) length);
      }
      at += (int) length;
    }
    if (at != stop) {
      throw bad("cut off");
    }
    return stop;
  }

  /** An overlapping copy repeats its source, so it goes byte by byte. */
  private static void copy(byte[] out, int at, int distance, int length) {
    if (distance >= length) {
      System.arraycopy(out, at - distance, out, at, length);
      return;
    }
    for (int i = at; i < at + length; i++) {
      out[i] = out[i - distance];
    }
  }

  private long littleEndian(int bytes) throws CodecException {
    need(bytes);
    long value = 0;
    for (int i = 0; i < bytes; i++) {
      value |= (data[in++] & 0xFFL) << (Byte.SIZE * i);
    }
    return value;
  }

  private void need(int bytes) throws CodecException {
    if (bytes > end - in) {
      throw bad("cut off");
    }
  }

  private static CodecException bad(String what) {
    return new CodecException("snappy: " + what);
  }
}
