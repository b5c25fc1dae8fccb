// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.link;

import java.util.List;

/**
 * One frame to one peer. It holds all of a shard's messages of one turn, so that the heartbeats of
 * thousands of groups cost one frame.
 *
 * @param newer received messages that this version cannot read; empty when sending
 * @param synced how far the sender's disk was synced
 */
public record PeerBatch(
    List<GroupMessage> messages,
    List<Leadership> leaderships,
    List<NewerMessage> newer,
    Synced synced) {
  /** A batch that only shows that its sender is alive. */
  public static final PeerBatch EMPTY = new PeerBatch(List.of(), List.of());

  /**
   * A position on a disk. Receivers remember it, to detect a disk that has forgotten its promises.
   *
   * @param runId distinguishes the sender's starts
   * @param round a write round that is on stable storage
   */
  public record Synced(long runId, long round) {
    /** No position was reported. */
    public static final Synced UNKNOWN = new Synced(0, 0);
  }

  public PeerBatch(List<GroupMessage> messages, List<Leadership> leaderships) {
    this(messages, leaderships, List.of(), Synced.UNKNOWN);
  }

  /** This batch with the sender's disk position. */
  public PeerBatch with(Synced position) {
    return new PeerBatch(messages, leaderships, newer, position);
  }

  /** Whether the batch has no content and only shows that its sender is alive. */
  public boolean isEmpty() {
    return messages.isEmpty() && leaderships.isEmpty() && newer.isEmpty();
  }
}
