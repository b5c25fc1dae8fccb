// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec;

import com.github.luben.zstd.ZstdBufferDecompressingStreamNoFinalizer;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Decompresses exactly one Zstandard frame (RFC 8878); refuses trailing bytes. */
final class ZstdUnpacker implements Unpacker {
  /**
   * Largest window, as a power of two: 8 MiB, what the RFC asks every decoder for. The window is
   * native memory, and a few bytes of header can ask for gigabytes.
   */
  static final int WINDOW_LOG_MAX = 23;

  /** The window of level 22. Only as much of it is touched as a caller reads. */
  static final int WIDE_WINDOW_LOG_MAX = 27;

  private static final int FLAGS_AT = 4;
  private static final int NO_WINDOW_FLAG = 0x20;

  /** The byte after the flags has the window's exponent, less 10, in its upper five bits. */
  private static final int WINDOW_BYTE_MAX = (WINDOW_LOG_MAX - 10) << 3;

  private static final int MAGIC = 0xFD2FB528;

  /** ZstdDecompressCtx cannot stream from the heap in the oldest supported zstd-jni. */
  private final ZstdBufferDecompressingStreamNoFinalizer stream;

  private final ByteBuffer in;
  private boolean ended;

  ZstdUnpacker(byte[] data, int offset, int length, int windowLogMax) throws CodecException {
    // Not left to the library, which takes skippable frames and those of old versions, too.
    if (length < Integer.BYTES || LittleEndian.int32(data, offset) != MAGIC) {
      throw new CodecException("zstd: no valid frame header");
    }
    in = ByteBuffer.wrap(data, offset, length);
    ZstdLibrary.demand();
    stream = new ZstdBufferDecompressingStreamNoFinalizer(in);
    try {
      stream.setLongMax(windowLogMax);
    } catch (IOException e) {
      stream.close();
      throw new IllegalArgumentException("windowLogMax " + windowLogMax, e);
    }
  }

  static boolean hasWideWindow(byte[] data, int offset, int length) {
    return length > FLAGS_AT + 1
        && (data[offset + FLAGS_AT] & NO_WINDOW_FLAG) == 0
        && Byte.toUnsignedInt(data[offset + FLAGS_AT + 1]) > WINDOW_BYTE_MAX;
  }

  @Override
  public int read(byte[] out, int offset, int length) throws CodecException {
    if (ended) {
      return -1;
    }
    ByteBuffer to = ByteBuffer.wrap(out, offset, length);
    int before;
    do {
      before = in.remaining();
      try {
        stream.read(to);
      } catch (IOException e) {
        throw new CodecException("zstd: " + e.getMessage());
      }
      ended = isAtEndOfFrame();
      if (ended && in.hasRemaining()) {
        throw new CodecException("zstd: extra bytes follow the frame");
      }
    } while (!ended && to.position() == offset && in.remaining() < before);
    if (to.position() > offset) {
      return to.position() - offset;
    }
    if (!ended) {
      throw new CodecException("zstd: cut off");
    }
    return -1;
  }

  /** The stream would go on to a next frame, so it reports an end only while it sees no input. */
  private boolean isAtEndOfFrame() {
    int limit = in.limit();
    in.limit(in.position());
    boolean isAtEnd = !stream.hasRemaining();
    in.limit(limit);
    return isAtEnd;
  }

  @Override
  public void close() {
    stream.close();
  }
}
