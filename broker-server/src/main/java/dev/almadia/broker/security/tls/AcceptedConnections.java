// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The open TLS connections of all ports. Removing a CA ends those whose certificates it signed. Any
 * thread.
 */
final class AcceptedConnections {
  private final Map<Channel, Accepted> open = new ConcurrentHashMap<>();

  private record Accepted(List<X509Certificate> chain, Instant time, Runnable end) {}

  /** Watches a connection whose handshake has begun, if its peer presents a certificate. */
  void watch(Channel channel, Runnable end) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls != null) {
      var unused =
          tls.handshakeFuture()
              .addListener(
                  handshake -> {
                    if (handshake.isSuccess()) {
                      add(channel, CertificateNames.chainOf(tls.engine().getSession()), end);
                    }
                  });
    }
  }

  private void add(Channel channel, List<X509Certificate> chain, Runnable end) {
    if (!chain.isEmpty()) {
      open.put(channel, new Accepted(chain, Instant.now(), end));
      var unused = channel.closeFuture().addListener(closed -> open.remove(channel));
    }
  }

  /**
   * Ends the connections that these CAs would have refused at their start, so expiry ends none.
   * Blocks.
   */
  void endUntrusted(CertificateFiles files) {
    open.forEach(
        (channel, accepted) -> {
          if (!files.trusts(accepted.chain(), accepted.time())) {
            open.remove(channel);
            accepted.end().run();
          }
        });
  }
}
