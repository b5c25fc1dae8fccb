// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import java.util.ArrayDeque;
import java.util.List;

/**
 * Holds linearizable reads until a quorum confirms that this replica still leads.
 *
 * <p>A read takes the current commit index and waits for a heartbeat round that starts after it.
 * Once a quorum echoes that round, no other leader can have been elected before the read arrived.
 * The index therefore covers every write acknowledged earlier. Rounds are confirmed in order, so
 * reads are released in order. Reads also wait until the leader has committed an entry of its own
 * term: until then, its commit index may miss writes that the previous leader acknowledged.
 *
 * <p><b>During a membership change</b>, echoes are counted in the configuration that is active when
 * they are counted, even an uncommitted one. Suppose that a leader of a later term was elected
 * before the read arrived. Its voters intersect the round's quorum: quorums of configurations that
 * can both be active intersect (see ConfigChanger), and otherwise the later leader has committed in
 * its own term in a configuration that still intersects this leader's. A replica in the
 * intersection is already in the later term, so it does not echo.
 */
final class ReadBarriers {
  /** Further reads are refused. A shard's mailbox holds fewer than this. */
  private static final int READS_MAX = 65_536;

  private record Waiting(long requestId, long index, long round) {}

  private final ArrayDeque<Long> unconfirmed = new ArrayDeque<>(0);
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);
  private long round;
  private boolean roundLeaves;

  /** Newest round, carried by every heartbeat. */
  long round() {
    return round;
  }

  boolean isFull() {
    return unconfirmed.size() + waiting.size() >= READS_MAX;
  }

  /** A read that waits for the leader's first commit. */
  void awaitConfirmation(long requestId) {
    unconfirmed.add(requestId);
  }

  boolean isWaiting() {
    return !unconfirmed.isEmpty() || !waiting.isEmpty();
  }

  boolean hasUnconfirmed() {
    return !unconfirmed.isEmpty();
  }

  /** Takes the next read that waited for the leader's first commit. */
  long pollUnconfirmed() {
    return unconfirmed.remove();
  }

  /**
   * Takes a read; returns whether heartbeats of a new round have to be sent. Reads that come while
   * the newest round's heartbeats have not left share it.
   */
  boolean add(long requestId, long commitIndex) {
    boolean opens = !roundLeaves;
    if (opens) {
      round++;
      roundLeaves = true;
    }
    waiting.add(new Waiting(requestId, commitIndex, round));
    return opens;
  }

  /** Records that the heartbeats have left, so a later read needs a new round. */
  void heartbeatsLeft() {
    roundLeaves = false;
  }

  /** A quorum has echoed this round. */
  void confirmed(long confirmedRound, List<Effects.ReadReady> ready) {
    for (Waiting read = waiting.peek();
        read != null && read.round() <= confirmedRound;
        read = waiting.peek()) {
      waiting.remove();
      ready.add(new Effects.ReadReady(read.requestId(), read.index()));
    }
  }

  /** Fails all waiting reads, because this replica no longer leads. */
  void failAll(List<Long> failed) {
    failed.addAll(unconfirmed);
    for (Waiting read : waiting) {
      failed.add(read.requestId());
    }
    unconfirmed.clear();
    waiting.clear();
  }
}
