// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.broker.config.Endpoint;
import java.util.List;

/** The internal addresses of the other brokers. Any thread. */
public interface PeerAddresses {
  /** Addresses at which a broker may be, the likeliest first; empty if none is known. */
  List<Endpoint> of(int brokerId);

  /** A link to the broker is up at this address. */
  default void reached(int brokerId, Endpoint address) {}
}
