// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import dev.almadia.net.BulkTransfer;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalGracefulServerCloseCommand;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpScheme;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Accepts the connections of a gRPC port, plain and TLS side by side. The first byte selects one of
 * gRPC's own negotiators. The internal port admits only what the {@link PeerPolicy} allows. The
 * public port admits every connection within its limits, so that a call can be refused with a
 * reason. Any thread.
 */
final class PortSecurity implements InternalProtocolNegotiator.ProtocolNegotiator {

  private static final long GRACE_MS_MAX = 60_000;

  private final BrokerTls tls;
  private final ConnectionLimits limits;
  private final ConnectionLog log;
  private final HeaderBlocks headerBlocks;
  private final BooleanSupplier needsCredentials;
  private final WrongClients wrongClients = new WrongClients(WrongClients.Protocol.GRPC);

  /** Null on the public port. */
  private final @Nullable PeerChannelGuard peers;

  PortSecurity(
      BrokerTls tls,
      ConnectionLimits limits,
      ConnectionLog log,
      @Nullable PeerChannelGuard peers,
      BooleanSupplier needsCredentials) {
    this.needsCredentials = needsCredentials;
    this.tls = tls;
    this.limits = limits;
    this.log = log;
    this.headerBlocks = new HeaderBlocks(log::close);
    this.peers = peers;
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ProtocolNegotiationEvent) {
          BulkTransfer.useLargeBuffers(context.channel(), grpc);
          if (peers != null) {
            BulkTransfer.allowLargeFrames(context.channel(), grpc);
          } else {
            CallStream.track(grpc, limits);
            grpc.setCumulator(headerBlocks.watch(context.channel()));
          }
          accept(context, grpc);
          context.pipeline().remove(this);
        }
      }
    };
  }

  private void accept(ChannelHandlerContext context, GrpcHttp2ConnectionHandler grpc) {
    Channel channel = context.channel();
    if (!limits.admit(
        channel, ConnectionLog.addressOf(channel), reason -> log.close(channel, reason))) {
      return;
    }
    if (!tls.isEnabled()) {
      acceptPlain(context, grpc);
    } else {

      TlsDetector.Listener start =
          (detector, isTls) -> {
            if (isTls) {
              acceptTls(detector, grpc);
            } else {
              acceptPlain(detector, grpc);
            }
          };
      context.pipeline().addAfter(context.name(), null, new TlsDetector(start));
    }
  }

  private void acceptPlain(ChannelHandlerContext context, GrpcHttp2ConnectionHandler grpc) {
    try {
      admit(context.channel(), Optional.empty());
      HandshakeCheck.negotiate(
          context, InternalProtocolNegotiators.serverPlaintext().newHandler(grpc));
      context.pipeline().addAfter(context.name(), null, wrongClients.newHandler());
    } catch (SSLException e) {
      log.close(context.channel(), HandshakeCheck.reasonOf(e));
    }
  }

  private void acceptTls(ChannelHandlerContext context, GrpcHttp2ConnectionHandler grpc) {
    Channel channel = context.channel();
    String address = ConnectionLog.addressOf(channel);
    SslContext ssl = peers == null ? tls.contexts().publicPort() : tls.contexts().internalPort();
    new HandshakeCheck(
            session -> admit(channel, Optional.of(session)), reason -> log.report(address, reason))
        .negotiateTls(context, InternalProtocolNegotiators.serverTls(ssl).newHandler(grpc));
    tls.accepted().watch(channel, () -> goAway(channel));
  }

  private void admit(Channel channel, Optional<SSLSession> session) throws SSLException {
    if (needsCredentials.getAsBoolean()) {
      limits.endTlsHandshake(channel);
    } else {
      limits.endHandshake(channel);
    }
    if (peers != null) {
      peers.admit(channel, session, true);
    }
  }

  /**
   * Sends new calls to a new connection. Streams end at random times: a leader that loses all its
   * links at once is deposed.
   */
  private static void goAway(Channel channel) {
    long graceMs = ThreadLocalRandom.current().nextLong(AcceptedConnections.GRACE_MS, GRACE_MS_MAX);
    var _ =
        channel.writeAndFlush(
            InternalGracefulServerCloseCommand.create(
                "ca_removed", graceMs, TimeUnit.MILLISECONDS));
  }

  @Override
  public AsciiString scheme() {
    return HttpScheme.HTTPS.name();
  }

  @Override
  public void close() {}
}
