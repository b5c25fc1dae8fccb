// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Ends the pipeline of a trial handshake, whose owner reports the result. Netty would log the
 * error.
 */
final class CloseOnError extends ChannelInboundHandlerAdapter {
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var _ = context.close();
  }
}
