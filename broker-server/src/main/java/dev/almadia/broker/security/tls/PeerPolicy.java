// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import java.util.Set;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/**
 * The cluster's current rules for connections between brokers.
 *
 * @param requiresTls whether plain connections are refused
 * @param names the certificate names that are brokers
 * @param refused fingerprints of refused certificates
 * @param isReplayed whether the metadata is replayed, so that each call's certificate is checked
 */
public record PeerPolicy(
    boolean requiresTls, BrokerNames names, Set<String> refused, boolean isReplayed) {
  /**
   * The rules for a new inbound connection. One with a refused certificate lasts until the next
   * recheck, so that its calls fail with the reason.
   */
  PeerPolicy inbound() {
    return isReplayed ? new PeerPolicy(requiresTls, names, Set.of(), true) : this;
  }

  /**
   * Throws unless the peer is a broker. Expiry is left to the handshake, so it never cuts a link.
   */
  void check(SSLSession session) throws SSLException {
    Decision<Caller> named = CertificateNames.callerOf(session);
    if (named.isRefused()) {
      throw new SSLException(named.error().message());
    }
    Caller peer = named.value();
    if (!names.isBroker(peer)) {
      throw new SSLException(peer.principal() + " is not a broker (setting broker-names)");
    }
    if (refused.contains(peer.credentialId())) {
      throw new SSLException(
          "the cluster refuses the certificate " + peer.credentialId() + " of " + peer.principal());
    }
  }
}
