// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * A leader's record of one follower's replication progress.
 *
 * <ul>
 *   <li>PROBE: the leader does not know where the logs match. It sends one request at a time, at
 *       most one per heartbeat interval, until one is accepted.
 *   <li>REPLICATE: the logs match, and all entries below nextIndex were sent. Requests are
 *       pipelined within the window.
 *   <li>RESET: the follower needs trimmed entries and was told the leader's log start. A reset may
 *       take a while; without an answer, the leader probes again.
 * </ul>
 */
final class ReplicaProgress {
  /** How the leader sends. */
  enum State {
    PROBE,
    REPLICATE,
    RESET
  }

  private static final long NEVER = Long.MIN_VALUE / 2;

  private final int replicaId;

  /** Unanswered append requests; empty unless the state is REPLICATE. */
  private final InflightWindow window;

  private final FollowerPace pace = new FollowerPace();

  private State state = State.PROBE;

  /** Last index known to match and be durable there; falls only if the follower lost its tail. */
  private long matchIndex;

  /** Next index to send; above matchIndex, at most the leader's last index + 1. */
  private long nextIndex;

  /** Tick of the follower's last response, or of the election; NEVER if neither. */
  private long heardTick = NEVER;

  /** Tick of the last progress, reset, or send into an empty window; timeouts count from it. */
  private long progressTick = NEVER;

  /** Tick of the last probe at nextIndex; NEVER makes a probe due at once. */
  private long probeTick = NEVER;

  /** Whether nextIndex was probed already; further probes carry no entries. */
  private boolean probeRepeated;

  /** First index of the pending load for this follower; 0 if none. At most one is pending. */
  private long loadFromIndex;

  /** Highest read round that the follower has echoed; never falls. */
  private long ackedReadRound;

  /** The last heartbeat sent, reused while its content is unchanged; null if none. */
  private Message.@Nullable Heartbeat lastHeartbeat;

  /** Whether the follower last reported that its disk is too full for records. */
  private boolean isFull;

  /** The commit index at goalTick, which a follower that keeps up soon reaches. */
  private long goalIndex;

  private long goalTick = NEVER;

  ReplicaProgress(int replicaId, InflightWindow window, long nextIndex) {
    this.replicaId = replicaId;
    this.window = window;
    this.nextIndex = nextIndex;
  }

  int replicaId() {
    return replicaId;
  }

  State state() {
    return state;
  }

  long matchIndex() {
    return matchIndex;
  }

  long nextIndex() {
    return nextIndex;
  }

  InflightWindow window() {
    return window;
  }

  FollowerPace pace() {
    return pace;
  }

  long ackedReadRound() {
    return ackedReadRound;
  }

  void heard(long nowTick) {
    heardTick = nowTick;
  }

  long heardTick() {
    return heardTick;
  }

  boolean isActive(long nowTick, int withinTicks) {
    return nowTick - heardTick <= withinTicks;
  }

  /** Whether the follower has reached a commit index that is at most so many ticks old. */
  boolean keepsUp(long commitIndex, long nowTick, int withinTicks) {
    if (nowTick - goalTick > withinTicks) {
      goalIndex = commitIndex;
      goalTick = nowTick;
    }
    return matchIndex >= goalIndex;
  }

  /** Records whether the follower's disk is too full for records. */
  void setFull(boolean isFull) {
    this.isFull = isFull;
  }

  boolean isFull() {
    return isFull;
  }

  /** Whether to ask a full follower again; it does not report free space on its own. */
  boolean isSpaceProbeDue(long nowTick, int afterTicks) {
    return isFull && state == State.REPLICATE && nowTick - progressTick >= afterTicks;
  }

  void readRoundAcked(long round) {
    ackedReadRound = Math.max(ackedReadRound, round);
  }

  /** Records that the follower's log matches and is durable up to this index. */
  void acknowledged(long index, long nowTick) {
    switch (state) {
      case PROBE, RESET -> {
        if (index >= matchIndex) {
          matchIndex = index;
          nextIndex = index + 1;
          progressTick = nowTick;
          state = State.REPLICATE;
          window.clear();
        }
      }
      case REPLICATE -> {
        boolean freed = window.freeTo(index);
        if (freed || index > matchIndex) {
          progressTick = nowTick;
        }
        matchIndex = Math.max(matchIndex, index);
        nextIndex = Math.max(nextIndex, index + 1);
      }
    }
  }

  /**
   * Whether a rejection at {@code rejectedIndex} is current. Messages may be duplicated, delayed
   * and reordered. In PROBE, only the answer to the current probe counts. In REPLICATE, only a
   * rejection above matchIndex counts.
   */
  boolean isCurrentRejection(long rejectedIndex) {
    return switch (state) {
      case PROBE -> rejectedIndex == nextIndex - 1;
      case REPLICATE -> rejectedIndex > matchIndex;
      case RESET -> false;
    };
  }

  /**
   * Starts probing after {@code prevIndex}. That index is below matchIndex only if the follower
   * lost acknowledged entries, as when a power cut takes an unsynced tail. The leader must then
   * lower matchIndex, or it would probe the same index forever.
   */
  void probeAfter(long prevIndex) {
    state = State.PROBE;
    window.clear();
    nextIndex = prevIndex + 1;
    matchIndex = Math.min(matchIndex, prevIndex);
    probeTick = NEVER;
    probeRepeated = false;
  }

  /**
   * Probes again after in-flight requests are presumed lost. An unfinished probe keeps its
   * position: matchIndex is still 0, and restarting there would send the whole log.
   */
  void probeAgain() {
    probeAfter(
        switch (state) {
          case PROBE, RESET -> nextIndex - 1;
          case REPLICATE -> matchIndex;
        });
  }

  /** Records that the follower was told to restart its log after {@code startIndex}. */
  void resetTo(long startIndex, long nowTick) {
    probeAfter(startIndex);
    state = State.RESET;
    progressTick = nowTick;
  }

  /** Whether the answer to a reset is overdue. */
  boolean isResetOverdue(long nowTick, int afterTicks) {
    return state == State.RESET && nowTick - progressTick >= afterTicks;
  }

  /** Probes are paced: a follower that is down must not cost a request per proposal. */
  boolean isProbeDue(long nowTick, int heartbeatTicks) {
    return nowTick - probeTick >= heartbeatTicks;
  }

  /**
   * Only the first probe at an index carries entries, so that a slow follower does not get them
   * again.
   */
  boolean isFirstProbe() {
    return !probeRepeated;
  }

  void probed(long nowTick) {
    probeTick = nowTick;
    probeRepeated = true;
  }

  void sent(long lastIndex, long bytes, long nowTick) {
    if (window.isEmpty()) {
      progressTick = nowTick;
    }
    window.add(lastIndex, bytes);
    nextIndex = lastIndex + 1;
  }

  /**
   * Whether the requests in flight seem lost, because the follower has made no progress for a
   * while. Lost requests would otherwise fill the window forever.
   */
  boolean isStuck(long nowTick, int afterTicks) {
    return state == State.REPLICATE && !window.isEmpty() && nowTick - progressTick >= afterTicks;
  }

  /** Whether the follower has all entries and disk space, and nothing is in flight. */
  boolean isSteady(long lastIndex) {
    return state == State.REPLICATE
        && !isFull
        && matchIndex == lastIndex
        && window.isEmpty()
        && loadFromIndex == 0;
  }

  /** Whether the follower is steady and was told that all entries are committed. */
  boolean isCalm(long lastIndex) {
    Message.@Nullable Heartbeat told = lastHeartbeat;
    return told != null && told.commitIndex() == lastIndex && isSteady(lastIndex);
  }

  boolean isLoading() {
    return loadFromIndex != 0;
  }

  long loadFromIndex() {
    return loadFromIndex;
  }

  void loading(long fromIndex) {
    loadFromIndex = fromIndex;
  }

  void loaded() {
    loadFromIndex = 0;
  }

  /** The last heartbeat sent; null if none. */
  Message.@Nullable Heartbeat lastHeartbeat() {
    return lastHeartbeat;
  }

  /** The same immutable heartbeat again while nothing changes: an idle leader allocates nothing. */
  Message.Heartbeat heartbeat(int from, long term, long commitIndex, long readRound) {
    Message.@Nullable Heartbeat last = lastHeartbeat;
    if (last != null
        && last.term() == term
        && last.commitIndex() == commitIndex
        && last.readRound() == readRound) {
      return last;
    }
    Message.Heartbeat fresh = new Message.Heartbeat(from, replicaId, term, commitIndex, readRound);
    lastHeartbeat = fresh;
    return fresh;
  }

  void check(long lastIndex) {
    Invariant.check(matchIndex <= lastIndex, "match {} behind the end {}", matchIndex, lastIndex);
    Invariant.check(nextIndex > matchIndex, "next {} not behind {}", nextIndex, matchIndex);
    Invariant.check(nextIndex <= lastIndex + 1, "next {} behind {}", nextIndex, lastIndex);
    Invariant.check(state == State.REPLICATE || window.isEmpty(), "probing with a window");
  }
}
