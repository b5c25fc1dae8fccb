// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.internal.v1.PeerHello;

/** Adds and checks the parts of a hello beyond the broker's identity. Any thread. */
public interface HelloExtension {
  /** Adds the extra fields to this broker's hello. */
  void addTo(PeerHello.Builder hello);

  /** Checks whether the extra fields allow the sender to be a peer. */
  default Decision<Ok> check(PeerHello hello) {
    return Decision.ok();
  }

  /** A peer refused this broker's hello. */
  default void refused(BrokerError refusal) {}

  /** Called with the hello of an accepted peer. */
  void met(PeerHello hello);
}
