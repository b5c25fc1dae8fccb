// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import io.grpc.netty.GrpcSslContexts;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.util.concurrent.Future;
import javax.net.ssl.SSLException;

/**
 * The TLS contexts for one version of the certificate files. A reload replaces all of them, because
 * a context fixes the CA names that it announces, and resumes its earlier sessions. Any thread.
 *
 * @param publicPort gRPC with an optional client certificate
 * @param internalPort gRPC with a required client certificate
 * @param otherPorts no HTTP/2, and an optional client certificate
 * @param toBrokers the client's side of {@code internalPort}
 */
record TlsContexts(
    SslContext publicPort, SslContext internalPort, SslContext otherPorts, SslContext toBrokers) {
  /** A handshake takes at most two round trips and a retry. */
  private static final int ROUND_TRIPS_MAX = 4;

  private static final int SESSIONS_MAX = 1_000;

  static TlsContexts of(CertificateFiles files, SslProvider provider) throws SSLException {
    return new TlsContexts(
        new BulkContext(
            GrpcSslContexts.configure(server(files, ClientAuth.OPTIONAL), provider).build()),
        new BulkContext(
            GrpcSslContexts.configure(server(files, ClientAuth.REQUIRE), provider).build()),
        server(files, ClientAuth.OPTIONAL)
            .sslProvider(provider)
            .ciphers(Http2SecurityUtil.CIPHERS, SupportedCipherSuiteFilter.INSTANCE)
            .build(),
        new BulkContext(
            GrpcSslContexts.configure(SslContextBuilder.forClient(), provider)
                .keyManager(files.key(), files.chain())
                .trustManager(files.cas())
                .endpointIdentificationAlgorithm("HTTPS")
                .build()));
  }

  private static SslContextBuilder server(CertificateFiles files, ClientAuth clientAuth) {
    return SslContextBuilder.forServer(files.key(), files.chain())
        .trustManager(files.cas())
        .clientAuth(clientAuth)
        .protocols("TLSv1.3", "TLSv1.2")
        .sessionCacheSize(SESSIONS_MAX);
  }

  /**
   * Connects the broker to itself in memory. This runs every check that a peer would: key, usages
   * and host name.
   */
  void checkHandshake(String host) throws SSLException {
    SslHandler accepting = internalPort.newHandler(ByteBufAllocator.DEFAULT);
    SslHandler connecting = toBrokers.newHandler(ByteBufAllocator.DEFAULT, host, 0);
    EmbeddedChannel server = new EmbeddedChannel(accepting, new CloseOnError());
    EmbeddedChannel client = new EmbeddedChannel(connecting, new CloseOnError());
    try {
      for (int trip = 0; trip < ROUND_TRIPS_MAX; trip++) {
        deliver(client, server);
        deliver(server, client);
      }
      if (!accepting.handshakeFuture().isSuccess() || !connecting.handshakeFuture().isSuccess()) {
        throw new SSLException("the handshake does not finish");
      }
    } finally {
      server.finishAndReleaseAll();
      client.finishAndReleaseAll();
    }
  }

  private static void deliver(EmbeddedChannel from, EmbeddedChannel to) throws SSLException {
    Future<Channel> handshake = to.pipeline().get(SslHandler.class).handshakeFuture();
    for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
      to.writeInbound(bytes);
      if (handshake.cause() != null) {
        throw new SSLException(handshake.cause());
      }
    }
  }
}
