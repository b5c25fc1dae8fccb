// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.link;

import java.util.List;

/**
 * One frame to one peer. It holds all of a shard's messages of one turn, so that the heartbeats of
 * thousands of groups cost one frame.
 *
 * @param newer received messages that this version cannot read; empty when sending
 */
public record PeerBatch(
    List<GroupMessage> messages, List<Leadership> leaderships, List<NewerMessage> newer) {
  /** A batch to send. */
  public PeerBatch(List<GroupMessage> messages, List<Leadership> leaderships) {
    this(messages, leaderships, List.of());
  }

  /** Whether the batch has no content and only shows that its sender is alive. */
  public boolean isEmpty() {
    return messages.isEmpty() && leaderships.isEmpty() && newer.isEmpty();
  }
}
