// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import io.grpc.ChannelCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.HttpScheme;
import io.netty.util.AsciiString;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;

/**
 * Secures each connection that a broker with certificates opens to another broker. Any thread.
 *
 * <p>Until security is enforced, the peer may have no certificates. A second, short connection then
 * finds out whether it answers a TLS hello. The metadata cannot tell that in time, since a
 * restarted broker needs links before it can register. A peer gains certificates only by a restart,
 * which ends its connections. So two brokers with certificates never share a plain connection, and
 * enforcing security interrupts no link.
 */
final class PeerNegotiator
    implements InternalProtocolNegotiator.ProtocolNegotiator,
        InternalProtocolNegotiator.ClientFactory {
  private final BrokerTls tls;
  private final PeerChannelGuard peers;
  private final ConnectionLog log;

  PeerNegotiator(BrokerTls tls, PeerChannelGuard peers, ConnectionLog log) {
    this.tls = tls;
    this.peers = peers;
    this.log = log;
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return InternalProtocolNegotiators.waitUntilActiveHandler(
        new Connecting(grpc), grpc.getNegotiationLogger());
  }

  /**
   * Holds a connection, with the greeting of a plain server, until its protocol is known. Event
   * loop.
   */
  private final class Connecting extends ByteToMessageDecoder {
    private static final int GREETING_BYTES_MAX = 1024;

    private final GrpcHttp2ConnectionHandler grpc;

    Connecting(GrpcHttp2ConnectionHandler grpc) {
      this.grpc = grpc;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (!(event instanceof ProtocolNegotiationEvent)) {
        return;
      }
      if (peers.requiresTls()) {
        start(context, true);
      } else {
        probe(context);
      }
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      if (in.readableBytes() > GREETING_BYTES_MAX) {
        var _ = context.close();
      }
    }

    private void probe(ChannelHandlerContext context) {
      Channel channel = context.channel();
      TlsDetector detector =
          new TlsDetector((probe, isTls) -> {
            if (channel.isActive()) {
              start(context, isTls);
            }
            var _ = probe.close();
          });
      ChannelHandler hello =
          new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel probe) {
              probe
                  .pipeline()
                  .addLast(
                      detector,
                      tls.contexts().toBrokers().newHandler(probe.alloc()),
                      new CloseOnError());
            }
          };
      ChannelFuture connected =
          new Bootstrap()
              .group(channel.eventLoop())
              .channel(channel.getClass())
              .handler(hello)
              .connect(channel.remoteAddress());
      // A probe without an answer decides nothing. gRPC connects again.
      ChannelFutureListener giveUp =
          ended -> {
            if (!context.isRemoved()) {
              var _ = context.close();
            }
          };
      var _ =
          connected.addListener(done -> {
            var unusedEnd =
                (done.isSuccess() ? connected.channel().closeFuture() : connected)
                    .addListener(giveUp);
          });
    }

    private void start(ChannelHandlerContext context, boolean isTls) {
      Channel channel = context.channel();
      try {
        if (isTls) {
          ChannelCredentials credentials =
              NettySslContextChannelCredentials.create(tls.contexts().toBrokers());
          new HandshakeCheck(
                  session -> peers.admit(channel, Optional.of(session), false),
                  reason -> log.report(grpc.getAuthority(), reason))
              .negotiateTls(
                  context,
                  InternalNettyChannelCredentials.toNegotiator(credentials)
                      .newNegotiator()
                      .newHandler(grpc));
        } else {
          peers.admit(channel, Optional.empty(), false);
          HandshakeCheck.negotiate(
              context, InternalProtocolNegotiators.plaintext().newHandler(grpc));
        }
        context.pipeline().remove(this);
      } catch (SSLException e) {
        context.fireExceptionCaught(e);
      }
    }
  }

  @Override
  public PeerNegotiator newNegotiator() {
    return this;
  }

  @Override
  public int getDefaultPort() {
    return HttpScheme.HTTPS.port();
  }

  @Override
  public AsciiString scheme() {
    return HttpScheme.HTTPS.name();
  }

  @Override
  public void close() {}
}
