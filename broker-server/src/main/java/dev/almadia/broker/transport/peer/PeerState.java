// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.raft.link.PeerInbox;
import java.util.EnumSet;
import java.util.Set;

/**
 * Tracks the streams with one peer. Raft is told "connected" when all are up, and "disconnected" as
 * soon as one is down. Any thread. The lock is held during these notifications, which never block,
 * so Raft receives them in order.
 */
final class PeerState {
  /** Streams that a peer can have with us. */
  enum Part {
    OUTBOUND,
    INBOUND_CONTROL,
    INBOUND_DATA
  }

  private final int brokerId;
  private final PeerInbox inbox;
  private final Set<Part> up = EnumSet.noneOf(Part.class);
  // Read by any thread without the lock.
  private volatile boolean connected;

  PeerState(int brokerId, PeerInbox inbox) {
    this.brokerId = brokerId;
    this.inbox = inbox;
  }

  synchronized void set(Part part, boolean isUp) {
    boolean changed = isUp ? up.add(part) : up.remove(part);
    if (changed && up.size() == Part.values().length) {
      connected = true;
      inbox.connected(brokerId);
    } else if (!isUp && connected) {
      connected = false;
      inbox.disconnected(brokerId);
    }
  }

  boolean isConnected() {
    return connected;
  }
}
