// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import dev.almadia.net.BulkTransfer;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Bounds the unfinished headers of the public port. Netty collects a call's headers before gRPC or
 * any check sees them, and a token makes them long. So this follows the frames itself. If too many
 * connections are within long headers, the one that has taken longest is closed. Any thread.
 */
final class HeaderBlocks {
  /** Each holds up to 128 KiB outside the heap. */
  static final int LONG_BLOCKS_MAX = 512;

  /** Every connection may hold an incomplete frame of this size. */
  private static final int SHORT_BYTES_MAX = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;

  /** The client's first bytes, which are no frame. */
  private static final int PREFACE_BYTES = 24;

  private final BiConsumer<Channel, String> close;

  /** Oldest first. Under this object's lock. */
  private final Set<Channel> unfinished = new LinkedHashSet<>();

  /** {@code close} gets a reason, and must not block. */
  HeaderBlocks(BiConsumer<Channel, String> close) {
    this.close = close;
  }

  /** Returns the cumulator for a new connection's HTTP/2 handler, which passes each read to it. */
  ByteToMessageDecoder.Cumulator watch(Channel channel) {
    var _ = channel.closeFuture().addListener(closed -> end(channel));
    Frames frames = new Frames(channel);
    return (allocator, earlier, read) -> {
      frames.follow(read);
      return BulkTransfer.cumulate(allocator, earlier, read);
    };
  }

  private synchronized void begin(Channel channel) {
    if (channel.isOpen() && unfinished.add(channel) && unfinished.size() > LONG_BLOCKS_MAX) {
      Channel oldest = unfinished.iterator().next();
      unfinished.remove(oldest);
      close.accept(oldest, "too many long headers are unfinished");
    }
  }

  private synchronized void end(Channel channel) {
    unfinished.remove(channel);
  }

  /** The position in one connection's frames (RFC 9113, section 4.1). Its event loop only. */
  private final class Frames {
    private final Channel channel;

    /** Three bytes of length, the type, the flags and the stream. */
    private final byte[] head = new byte[Http2CodecUtil.FRAME_HEADER_LENGTH];

    private int headBytes;
    private int payloadBytesLeft = PREFACE_BYTES;
    private boolean endsBlock;

    /** The announced size of the unfinished headers so far. */
    private long blockBytes;

    Frames(Channel channel) {
      this.channel = channel;
    }

    void follow(ByteBuf read) {
      int at = read.readerIndex();
      while (at < read.writerIndex()) {
        if (payloadBytesLeft > 0) {
          int skipped = Math.min(payloadBytesLeft, read.writerIndex() - at);
          payloadBytesLeft -= skipped;
          at += skipped;
        } else {
          head[headBytes++] = read.getByte(at++);
          if (headBytes == head.length) {
            beginFrame();
          }
        }
        if (payloadBytesLeft == 0 && endsBlock) {
          endBlock();
        }
      }
      if (blockBytes > SHORT_BYTES_MAX) {
        begin(channel);
      }
    }

    private void beginFrame() {
      headBytes = 0;
      payloadBytesLeft = (head[0] & 0xff) << 16 | (head[1] & 0xff) << 8 | (head[2] & 0xff);
      byte type = head[3];
      if (type == Http2FrameTypes.HEADERS
          || type == Http2FrameTypes.CONTINUATION
          || type == Http2FrameTypes.PUSH_PROMISE) {
        blockBytes += payloadBytesLeft;
        endsBlock = (head[4] & Http2Flags.END_HEADERS) != 0;
      }
    }

    private void endBlock() {
      if (blockBytes > SHORT_BYTES_MAX) {
        end(channel);
      }
      blockBytes = 0;
      endsBlock = false;
    }
  }
}
