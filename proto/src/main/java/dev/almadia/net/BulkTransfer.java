// SPDX-License-Identifier: Apache-2.0
package dev.almadia.net;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2Settings;

/**
 * Lets a gRPC connection move bytes in large pieces. By default Netty reads and writes 64 KiB per
 * system call, in HTTP/2 frames of 16 KiB. Each piece passes through every handler, including TLS.
 * Event loop.
 */
public final class BulkTransfer extends ChannelInboundHandlerAdapter {
  /**
   * The size of a read, of a frame from a broker, and of the plaintext per call of the TLS engine.
   */
  public static final int PIECE_BYTES = 256 << 10;

  /**
   * HTTP/2 writes up to the high mark at once. Messages of the connection's other streams wait
   * behind those bytes.
   */
  public static final WriteBufferWaterMark WRITE_MARKS =
      new WriteBufferWaterMark(PIECE_BYTES, 2 * PIECE_BYTES);

  /**
   * Smaller reads are copied together, so that a frame sent byte by byte does not keep a buffer per
   * byte.
   */
  private static final int SHARED_BYTES_MIN = 4 << 10;

  /**
   * Reads as many bytes as Netty's default of 16 smaller reads, before other connections get their
   * turn.
   */
  private static final int READS_PER_TURN = 4;

  private final GrpcHttp2ConnectionHandler grpc;

  private BulkTransfer(GrpcHttp2ConnectionHandler grpc) {
    this.grpc = grpc;
  }

  /** Enlarges the reads and writes of a connection. */
  public static void useLargeBuffers(Channel channel, GrpcHttp2ConnectionHandler grpc) {
    AdaptiveRecvByteBufAllocator reads =
        new AdaptiveRecvByteBufAllocator(
            AdaptiveRecvByteBufAllocator.DEFAULT_MINIMUM,
            AdaptiveRecvByteBufAllocator.DEFAULT_INITIAL,
            PIECE_BYTES);
    channel
        .config()
        .setWriteBufferWaterMark(WRITE_MARKS)
        .setRecvByteBufAllocator(reads.maxMessagesPerRead(READS_PER_TURN));
    grpc.setCumulator(BulkTransfer::cumulate);
  }

  /**
   * Lets the peer send large frames. The public port does not, because an incomplete frame takes
   * memory before any call is authenticated.
   */
  public static void allowLargeFrames(Channel channel, GrpcHttp2ConnectionHandler grpc) {
    channel.pipeline().addFirst(new BulkTransfer(grpc));
  }

  /** Joins a read to the incomplete frame before it. Netty's default would copy the whole read. */
  public static ByteBuf cumulate(ByteBufAllocator allocator, ByteBuf earlier, ByteBuf read) {
    return (read.readableBytes() < SHARED_BYTES_MIN
            ? ByteToMessageDecoder.MERGE_CUMULATOR
            : ByteToMessageDecoder.COMPOSITE_CUMULATOR)
        .cumulate(allocator, earlier, read);
  }

  /** gRPC has no option for the frame size, so a second SETTINGS frame follows its own. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    ChannelHandlerContext http2 = context.pipeline().context(grpc);
    if (http2 != null) {
      var unused =
          grpc.encoder()
              .writeSettings(
                  http2, new Http2Settings().maxFrameSize(PIECE_BYTES), http2.newPromise());
      http2.flush();
      context.pipeline().remove(this);
    }
    context.fireChannelReadComplete();
  }
}
