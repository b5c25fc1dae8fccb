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

  /** A large frame while it arrives; it does not count as held. */
  private @Nullable ByteBuffer large;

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
      frameBytes = fill(ByteBuffer.allocate(Integer.BYTES)).getInt(0);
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
    ByteBuffer frame = large;
    if (frame != null) {
      fill(frame);
    } else if (frameBytes != UNREAD && readableBytes >= frameBytes && largeBytes() == 0) {
      frame = fill(ByteBuffer.allocate(frameBytes));
    }
    if (frame == null || frame.hasRemaining()) {
      return null;
    }
    large = null;
    frameBytes = UNREAD;
    return frame.flip();
  }

  /** The announced size of a large frame that waits for {@link #admitLarge}; otherwise 0. */
  int largeBytes() {
    return large == null && frameBytes > LargeRequests.BYTES_MIN ? frameBytes : 0;
  }

  /** Copies the announced frame from now on as it arrives, so that it is in memory only once. */
  void admitLarge() {
    large = ByteBuffer.allocate(frameBytes);
  }

  /** Moves as many bytes as there are, or as fit. */
  private ByteBuffer fill(ByteBuffer target) {
    while (target.hasRemaining() && !buffers.isEmpty()) {
      ByteBuf first = buffers.element();
      int piece = Math.min(first.readableBytes(), target.remaining());
      first.readBytes(target.array(), target.arrayOffset() + target.position(), piece);
      target.position(target.position() + piece);
      readableBytes -= piece;
      if (!first.isReadable()) {
        heldBytes -= first.capacity();
        buffers.remove().release();
      }
    }
    return target;
  }

  long heldBytes() {
    return heldBytes;
  }

  void release() {
    buffers.forEach(ByteBuf::release);
    buffers.clear();
    large = null;
    frameBytes = UNREAD;
    readableBytes = 0;
    heldBytes = 0;
  }
}
