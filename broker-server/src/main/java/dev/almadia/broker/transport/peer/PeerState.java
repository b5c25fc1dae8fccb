// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.broker.transport.peer.PeerServer.InboundStream;
import dev.almadia.raft.link.Lane;
import dev.almadia.raft.link.PeerInbox;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds the streams with one peer. Raft is told "connected" when all are up, and "disconnected" as
 * soon as one is down. Any thread. The lock is held during these notifications, which never block,
 * so Raft receives them in order.
 *
 * <p>An old and a new connection may be on different event loops, so the end of a stream can be
 * reported after its successor has begun. An end therefore names its stream, and counts only if
 * that is the current one.
 */
final class PeerState {
  private final int brokerId;
  private final PeerInbox inbox;
  private final Map<Lane, InboundStream> inbound = new EnumMap<>(Lane.class);

  /** The attempt whose outbound streams are both up. */
  private @Nullable Object outbound;

  // Read by any thread without the lock.
  private volatile boolean connected;

  PeerState(int brokerId, PeerInbox inbox) {
    this.brokerId = brokerId;
    this.inbox = inbox;
  }

  /**
   * Returns the stream that this one replaces; the caller ends it. Messages on that one may be
   * lost, so Raft hears of a disconnection in between.
   */
  synchronized @Nullable InboundStream inboundBegan(Lane lane, InboundStream stream) {
    InboundStream older = inbound.remove(lane);
    tellChange();
    inbound.put(lane, stream);
    tellChange();
    return older;
  }

  synchronized void inboundEnded(Lane lane, InboundStream stream) {
    inbound.remove(lane, stream);
    tellChange();
  }

  synchronized void outboundBegan(Object attempt) {
    outbound = attempt;
    tellChange();
  }

  synchronized void outboundEnded(Object attempt) {
    if (attempt.equals(outbound)) {
      outbound = null;
      tellChange();
    }
  }

  synchronized List<InboundStream> inboundStreams() {
    return List.copyOf(inbound.values());
  }

  boolean isConnected() {
    return connected;
  }

  private void tellChange() {
    boolean areAllUp = outbound != null && inbound.size() == Lane.values().length;
    if (areAllUp == connected) {
      return;
    }
    connected = areAllUp;
    if (areAllUp) {
      inbox.connected(brokerId);
    } else {
      inbox.disconnected(brokerId);
    }
  }
}
