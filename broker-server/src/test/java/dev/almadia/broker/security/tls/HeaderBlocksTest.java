// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class HeaderBlocksTest {
  private static final int FRAME_BYTES = 16 << 10;

  private final Random random = new Random(1);
  private final List<Channel> closed = new ArrayList<>();
  private final HeaderBlocks blocks = new HeaderBlocks((channel, reason) -> closed.add(channel));

  /** A connection whose decoder takes all bytes, as HTTP/2 takes whole frames. */
  private EmbeddedChannel connect() {
    var decoder =
        new ByteToMessageDecoder() {
          @Override
          protected void decode(ChannelHandlerContext context, ByteBuf input, List<Object> out) {
            input.skipBytes(input.readableBytes());
          }
        };
    var channel = new EmbeddedChannel(decoder);
    decoder.setCumulator(blocks.watch(channel));
    channel.writeInbound(Http2CodecUtil.connectionPrefaceBuf());
    return channel;
  }

  /** Sends a full frame in pieces of random sizes, without its last bytes. */
  private void send(EmbeddedChannel channel, byte type, int flags, int missingBytes) {
    ByteBuf frame = Unpooled.buffer().writeMedium(FRAME_BYTES).writeByte(type).writeByte(flags);
    frame.writeInt(1).writeZero(FRAME_BYTES - missingBytes);
    while (frame.isReadable()) {
      int bytes = 1 + random.nextInt(1 << random.nextInt(15));
      channel.writeInbound(frame.readBytes(Math.min(bytes, frame.readableBytes())));
    }
  }

  private EmbeddedChannel withLongHeaders(int missingBytes) {
    EmbeddedChannel channel = connect();
    send(channel, Http2FrameTypes.HEADERS, 0, 0);
    send(channel, Http2FrameTypes.CONTINUATION, Http2Flags.END_HEADERS, missingBytes);
    return channel;
  }

  private void fill() {
    for (int i = 0; i < HeaderBlocks.LONG_BLOCKS_MAX; i++) {
      withLongHeaders(1);
    }
  }

  @Test
  void theOldestUnfinishedLongHeadersMakeRoom() {
    Channel oldest = withLongHeaders(1);

    fill();

    assertThat(closed).containsExactly(oldest);
  }

  @Test
  void finishedHeadersShortHeadersDataAndClosedConnectionsDoNotCount() {
    EmbeddedChannel busy = withLongHeaders(0);
    send(busy, Http2FrameTypes.DATA, 0, 0);
    send(busy, Http2FrameTypes.DATA, 0, 0);
    send(busy, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, 1);
    var unused = withLongHeaders(1).close();

    fill();

    assertThat(closed).isEmpty();
  }
}
