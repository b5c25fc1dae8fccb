// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.kafka;

import dev.almadia.codec.CodecException;
import dev.almadia.codec.Codecs;
import dev.almadia.codec.Unpacker;
import dev.almadia.v1.Codec;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.SnappyOutputStream;

/** The codecs of Kafka batches. */
public enum KafkaCompression {
  NONE(0),
  GZIP(1),
  SNAPPY(2),
  LZ4(3),
  ZSTD(4);

  private static final KafkaCompression[] BY_ID = values();

  /** The first output buffer is this many times the input; it doubles when it is full. */
  private static final int LIKELY_RATIO = 4;

  private final int id;

  KafkaCompression(int id) {
    this.id = id;
  }

  /** NONE for an unknown id. */
  static KafkaCompression of(int id) {
    return id < BY_ID.length ? BY_ID[id] : NONE;
  }

  int id() {
    return id;
  }

  /** Returns this codec in the gRPC API. That has no snappy, so UNRECOGNIZED stands for it. */
  public Codec codec() {
    return switch (this) {
      case NONE -> Codec.CODEC_UNSPECIFIED;
      case GZIP -> Codec.CODEC_GZIP;
      case SNAPPY -> Codec.UNRECOGNIZED;
      case LZ4 -> Codec.CODEC_LZ4;
      case ZSTD -> Codec.CODEC_ZSTD;
    };
  }

  /** Kafka's default level of this codec; 0 if it has no levels. */
  public int usualLevel() {
    return Codecs.usualLevel(codec());
  }

  /** Compresses into a new array. */
  byte[] compress(int level, byte[] data, int offset, int length) {
    return switch (this) {
      case NONE -> Arrays.copyOfRange(data, offset, offset + length);
      case SNAPPY -> snappy(data, offset, length);
      case GZIP, LZ4, ZSTD -> Codecs.compress(codec(), level, data, offset, length);
    };
  }

  /** Compresses to snappy-java's stream, as Kafka's brokers do. */
  private static byte[] snappy(byte[] data, int offset, int length) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (SnappyOutputStream stream = new SnappyOutputStream(out)) {
      stream.write(data, offset, length);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  /** Decompresses data of unknown size; null if that exceeds the limit. NONE shares the input. */
  @Nullable ByteBuffer inflate(byte[] data, int offset, int length, int bytesMax)
      throws CodecException {
    return switch (this) {
      case NONE -> length > bytesMax ? null : ByteBuffer.wrap(data, offset, length);
      case SNAPPY -> Snappy.inflate(data, offset, length, bytesMax);
      case GZIP, LZ4, ZSTD -> unpack(Codecs.open(codec(), data, offset, length), length, bytesMax);
    };
  }

  /** Reads and closes an unpacker of so many compressed bytes; null beyond the limit. */
  static @Nullable ByteBuffer unpack(Unpacker unpacker, int length, int bytesMax)
      throws CodecException {
    try (unpacker) {
      byte[] out = new byte[(int) Math.min(bytesMax, (long) LIKELY_RATIO * length) + 1];
      int at = 0;
      while (at <= bytesMax) {
        if (at == out.length) {
          out = Arrays.copyOf(out, Math.min(bytesMax + 1, 2 * at));
        }
        int read = unpacker.read(out, at, out.length - at);
        if (read < 0) {
          return ByteBuffer.wrap(out, 0, at);
        }
        at += read;
      }
      return null;
    }
  }
}
