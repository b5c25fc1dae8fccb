// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import io.netty.channel.Channel;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/** Applies the {@link PeerPolicy} to new and open connections with brokers. Any thread. */
final class PeerChannelGuard {
  private final Supplier<PeerPolicy> policy;
  private final ConnectionLog log;
  private final Map<Channel, Optional<SSLSession>> open = new ConcurrentHashMap<>();

  PeerChannelGuard(Supplier<PeerPolicy> policy, ConnectionLog log) {
    this.policy = policy;
    this.log = log;
  }

  boolean requiresTls() {
    return policy.get().requiresTls();
  }

  /**
   * Watches a connection from now on, and throws if it is not allowed. In this order it cannot miss
   * a change of the policy.
   *
   * @param session empty for a plain connection
   */
  void admit(Channel channel, Optional<SSLSession> session, boolean isInbound) throws SSLException {
    open.put(channel, session);
    var _ = channel.closeFuture().addListener(closed -> open.remove(channel));
    check(session, isInbound ? policy.get().inbound() : policy.get());
  }

  /** Closes the connections that are no longer allowed. */
  void recheck() {
    open.forEach((channel, session) -> {
      try {
        check(session, policy.get());
      } catch (SSLException e) {
        log.close(channel, HandshakeCheck.reasonOf(e));
      }
    });
  }

  private static void check(Optional<SSLSession> session, PeerPolicy rules) throws SSLException {
    if (session.isPresent()) {
      rules.check(session.get());
    } else if (rules.requiresTls()) {
      throw new SSLException("the cluster enforces security, so brokers need the setting certs");
    }
  }
}
