// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/**
 * Tells TLS from a plain protocol by the first byte received, and then removes itself. Event loop.
 */
final class TlsDetector extends ByteToMessageDecoder {
  // Types of TLS records. No HTTP request, HTTP/2 preface or length of an allowed frame begins so.
  private static final byte ALERT = 0x15;
  private static final byte HANDSHAKE = 0x16;

  private final Listener listener;

  /**
   * Closes the connection, or adds handlers after the detector. They receive the first byte too.
   */
  interface Listener {
    void detected(ChannelHandlerContext context, boolean isTls);
  }

  TlsDetector(Listener listener) {
    this.listener = listener;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    byte first = in.getByte(in.readerIndex());
    listener.detected(context, first == HANDSHAKE || first == ALERT);
    if (context.channel().isOpen()) {
      context.pipeline().remove(this);
    } else {
      in.skipBytes(in.readableBytes());
    }
  }
}
