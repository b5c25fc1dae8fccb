// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.link;

/**
 * Receives frames and connection events from the links. Called by transport threads; never blocks.
 */
public interface PeerInbox {
  /** A batch whose checksums were found right. Dropped if the mailbox is full. */
  void receive(int fromBroker, PeerBatch batch);

  /** Both streams to the broker are up. */
  void connected(int brokerId);

  /**
   * A stream to or from the broker closed: it died or stopped, or the network failed. Called at
   * once, not after a timeout.
   */
  void disconnected(int brokerId);
}
