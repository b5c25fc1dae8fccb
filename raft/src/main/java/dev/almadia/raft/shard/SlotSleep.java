// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.RaftCore;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.link.Leadership;

/**
 * Decides when a replica sleeps. A sleeping replica gets no ticks: a leader sends no heartbeats,
 * and a follower does not campaign. It still handles every message and request. Shard thread only.
 *
 * <p>A leader falls asleep after an election timeout without work, and says so in its {@link
 * Leadership}. A follower sleeps only while its own term, leader and log match that announcement.
 * One that does not match times out, and its pre-vote wakes the leader.
 *
 * <p>Safety does not depend on any of this, because no read or vote relies on time.
 */
final class SlotSleep {
  /** A follower wakes when its leader has missed three announcements. */
  private static final int UNCONFIRMED_TICKS_MAX = 3 * RaftShard.NEWS_TICKS;

  private final ShardContext context;
  private final long groupId;
  private final RaftCore core;
  private final boolean isVital;

  /** The last index of the sleeping replica; 0 while it is awake. */
  private long index;

  private long term;

  /** Whether a restored replica sleeps although it knows no leader. */
  private boolean isHeld;

  /** The shard tick of a leader's last work, or of a follower's last announcement. */
  private long sinceTick;

  SlotSleep(ShardContext context, long groupId, RaftCore core, boolean isVital) {
    this.groupId = groupId;
    this.context = context;
    this.core = core;
    this.isVital = isVital;
    this.sinceTick = context.ticks.now();
  }

  boolean isAsleep() {
    return index != 0;
  }

  /** The index that a leader announces. */
  long index() {
    return index;
  }

  /** Notes a request or a message. It wakes a leader at the next {@link #update}. */
  void noteWork() {
    endHold();
    if (index == 0 || core.role() == Role.LEADER) {
      sinceTick = context.ticks.now();
    }
  }

  /** Puts a restored replica to sleep until {@link #endHold}. */
  void hold() {
    set(Long.MAX_VALUE);
    isHeld = true;
  }

  /** The next {@link #update} wakes a replica that was held. */
  void endHold() {
    isHeld = false;
  }

  /** Takes the announcement of another broker. */
  void hear(Leadership news, int fromBroker) {
    if (news.term() == core.term() && fromBroker == ReplicaId.broker(core.leaderId())) {
      sinceTick = context.ticks.now();
      set(news.sleepIndex() == core.commitIndex() ? news.sleepIndex() : 0);
    }
  }

  /** Whether a sleeping follower must wake, because the news of its leader's end may be lost. */
  boolean isUnconfirmed() {
    return index != 0 && !isHeld && context.ticks.now() - sinceTick > UNCONFIRMED_TICKS_MAX;
  }

  /** Follows the core's state. Returns whether a leader fell asleep or woke. */
  boolean update() {
    boolean leads = core.role() == Role.LEADER;
    long before = index;
    if (leads) {
      boolean isIdle =
          context.ticks.now() - sinceTick >= context.parts.config().timings().electionTimeoutTicks()
              && !isVital
              && context.parts.maySleep().get()
              && core.steady().isIdleLeader();
      set(isIdle ? core.commitIndex() : 0);
    } else if (index != 0
        && !isHeld
        && (core.term() != term
            || core.leaderId() == 0
            || core.last().index() != index
            || isUnconfirmed())) {
      set(0);
    }
    return leads && index != before;
  }

  void close() {
    set(0);
  }

  private void set(long sleepIndex) {
    if ((sleepIndex == 0) != (index == 0)) {
      context.sleepingGroups += sleepIndex == 0 ? -1 : 1;
      context.parts.views().setAwake(groupId, sleepIndex == 0);
    }
    index = sleepIndex;
    term = core.term();
  }
}
