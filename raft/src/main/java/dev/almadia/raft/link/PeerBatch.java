// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.link;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One frame to one peer. It holds all of a shard's messages of one turn, so that the heartbeats of
 * thousands of groups cost one frame.
 *
 * @param newer received messages that this version cannot read; empty when sending
 * @param synced how far the sender's disk was synced
 * @param disk the sender's report on its disk; null in most batches
 * @param accessRevision the newest permissions that the sender knows of; 0 in most batches
 */
public record PeerBatch(
    List<GroupMessage> messages,
    List<Leadership> leaderships,
    List<NewerMessage> newer,
    Synced synced,
    @Nullable DiskReport disk,
    long accessRevision) {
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

  public PeerBatch(
      List<GroupMessage> messages,
      List<Leadership> leaderships,
      List<NewerMessage> newer,
      Synced synced) {
    this(messages, leaderships, newer, synced, null, 0);
  }

  public PeerBatch(List<GroupMessage> messages, List<Leadership> leaderships) {
    this(messages, leaderships, List.of(), Synced.UNKNOWN);
  }

  /** This batch with the sender's disk position. */
  public PeerBatch with(Synced position) {
    return new PeerBatch(messages, leaderships, newer, position, disk, accessRevision);
  }

  /** This batch with a report on the sender's disk. */
  public PeerBatch with(DiskReport report) {
    return new PeerBatch(messages, leaderships, newer, synced, report, accessRevision);
  }

  /** This batch with the newest revision of the permissions that the sender knows of. */
  public PeerBatch withAccessRevision(long revision) {
    return new PeerBatch(messages, leaderships, newer, synced, disk, revision);
  }

  /** Whether the batch has nothing for Raft. */
  public boolean isEmpty() {
    return messages.isEmpty() && leaderships.isEmpty() && newer.isEmpty();
  }
}
