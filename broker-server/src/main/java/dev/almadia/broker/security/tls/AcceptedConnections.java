// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The open TLS connections of all ports. Removing a CA ends those whose certificates it signed. Any
 * thread.
 */
public final class AcceptedConnections {
  /** Least time that gRPC streams have after their connection was retired. */
  public static final int GRACE_MS = 10_000;

  private static final String RETIRED = AcceptedConnections.class.getName();

  private final Map<Channel, Accepted> open = new ConcurrentHashMap<>();

  private record Accepted(SSLSession session, Instant time, Runnable end) {}

  AcceptedConnections() {}

  /** Whether the connection of this session ends soon, because its CA was removed. */
  public static boolean isRetired(@Nullable SSLSession session) {
    return session != null && session.getValue(RETIRED) != null;
  }

  /** Watches a connection whose handshake has begun, if its peer presents a certificate. */
  void watch(Channel channel, Runnable end) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls != null) {
      var _ =
          tls.handshakeFuture()
              .addListener(handshake -> {
                if (handshake.isSuccess()) {
                  add(channel, tls.engine().getSession(), end);
                }
              });
    }
  }

  private void add(Channel channel, SSLSession session, Runnable end) {
    if (!CertificateNames.chainOf(session).isEmpty()) {
      open.put(channel, new Accepted(session, Instant.now(), end));
      var _ = channel.closeFuture().addListener(closed -> open.remove(channel));
    }
  }

  /**
   * Ends the connections that these CAs would have refused at their start, so expiry ends none.
   * Blocks.
   */
  void endUntrusted(CertificateFiles files) {
    open.forEach((channel, accepted) -> {
      if (!files.trusts(CertificateNames.chainOf(accepted.session()), accepted.time())) {
        open.remove(channel);
        accepted.end().run();
        accepted.session().putValue(RETIRED, true);
      }
    });
  }
}
