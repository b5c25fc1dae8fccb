// SPDX-License-Identifier: Apache-2.0
package dev.almadia.net;

import io.grpc.ChannelCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelCredentials;
import io.grpc.netty.InternalProtocolNegotiator.ClientFactory;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerAdapter;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AsciiString;

/**
 * Applies {@link BulkTransfer} to the connections of a channel. Credentials are the only place
 * where gRPC shows a channel's HTTP/2 handler.
 */
public final class BulkCredentials {
  private BulkCredentials() {}

  /** Returns credentials that secure a connection exactly as the given ones do. */
  public static ChannelCredentials around(ChannelCredentials credentials) {
    ClientFactory negotiators = InternalNettyChannelCredentials.toNegotiator(credentials);
    return InternalNettyChannelCredentials.create(
        new ClientFactory() {
          @Override
          public ProtocolNegotiator newNegotiator() {
            return new Negotiator(negotiators.newNegotiator());
          }

          @Override
          public int getDefaultPort() {
            return negotiators.getDefaultPort();
          }
        });
  }

  private record Negotiator(ProtocolNegotiator security) implements ProtocolNegotiator {
    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
      ChannelHandler next = security.newHandler(grpc);
      return new ChannelHandlerAdapter() {
        @Override
        public void handlerAdded(ChannelHandlerContext context) {
          BulkTransfer.useLargeBuffers(context.channel(), grpc);
          BulkTransfer.allowLargeFrames(context.channel(), grpc);
          context.pipeline().addAfter(context.name(), null, next);
        }
      };
    }

    @Override
    public AsciiString scheme() {
      return security.scheme();
    }

    @Override
    public void close() {
      security.close();
    }
  }
}
