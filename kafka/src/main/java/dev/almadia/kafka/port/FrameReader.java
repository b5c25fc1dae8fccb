// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Splits received bytes into frames. A frame is copied once, when it is complete. Event loop only.
 */
final class FrameReader {
  private static final int UNREAD = -1;

  private final Deque<ByteBuf> buffers = new ArrayDeque<>(2);
  private long readableBytes;
  private long heldBytes;
  private int frameBytes = UNREAD;

  /**
   * Takes ownership of a buffer. Small pieces are joined, so a trickle does not hold many buffers.
   */
  void add(ByteBuf received) {
    readableBytes += received.readableBytes();
    ByteBuf last = buffers.peekLast();
    if (last != null && last.writableBytes() >= received.readableBytes()) {
      last.writeBytes(received);
      received.release();
    } else {
      buffers.add(received);
      heldBytes += received.capacity();
    }
  }

  /**
   * Removes the next frame; null if it is incomplete.
   *
   * @throws Refusal as soon as the announced length is known to be invalid
   */
  @Nullable ByteBuffer poll(int bytesMax) {
    if (frameBytes == UNREAD && readableBytes >= Integer.BYTES) {
      frameBytes = take(Integer.BYTES).getInt();
      if (frameBytes < 0 || frameBytes > bytesMax) {
        throw new Refusal(
            Refusal.Reason.TOO_LARGE,
            "a request announces "
                + Integer.toUnsignedString(frameBytes)
                + " bytes, and the limit is "
                + bytesMax
                + "; is the client's security.protocol right?");
      }
    }
    if (frameBytes == UNREAD || readableBytes < frameBytes) {
      return null;
    }
    ByteBuffer frame = take(frameBytes);
    frameBytes = UNREAD;
    return frame;
  }

  private ByteBuffer take(int count) {
    byte[] bytes = new byte[count];
    for (int filled = 0; filled < count; ) {
      ByteBuf first = buffers.element();
      int piece = Math.min(first.readableBytes(), count - filled);
      first.readBytes(bytes, filled, piece);
      filled += piece;
      if (!first.isReadable()) {
        heldBytes -= first.capacity();
        buffers.remove().release();
      }
    }
    readableBytes -= count;
    return ByteBuffer.wrap(bytes);
  }

  long heldBytes() {
    return heldBytes;
  }

  void release() {
    buffers.forEach(ByteBuf::release);
    buffers.clear();
    readableBytes = 0;
    heldBytes = 0;
  }
}
