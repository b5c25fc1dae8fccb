// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.DiskState;
import dev.almadia.raft.core.Effects;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** The state and services that a shard shares with its groups. Shard thread only. */
final class ShardContext {
  final NodeContext parts;
  final ShardMailbox mailbox;
  final Outboxes outboxes;
  final PersistRounds rounds;
  final CatchUpQueue catchUp;
  final StateOffers offers;
  final StateFetches fetches;
  final FailedLoads failedLoads;
  final ShardCounters counters = new ShardCounters();
  final TickWheel ticks = new TickWheel();
  final WakeQueue waking = new WakeQueue();
  final LoadQueue loadQueue = new LoadQueue();
  final LateCheckpoints lateCheckpoints = new LateCheckpoints();

  /** Reused for all groups; a group is done with it before the next has its turn. */
  final Effects effects = new Effects();

  /** The clock is read once a turn. */
  long turnNanos;

  /** The wall clock too. */
  long turnWallMillis;

  /** The state of each broker's disk, by broker id. */
  IntFunction<DiskState> disks = brokerId -> DiskState.OK;

  /** Groups that this broker leads here. */
  int ledGroups;

  /** Replicas that sleep here. */
  int sleepingGroups;

  private final ArrayDeque<GroupSlot> ready = new ArrayDeque<>();
  private final List<GroupSlot> waitingForRoom = new ArrayList<>();

  ShardContext(NodeContext parts, ShardMailbox mailbox, LogWriter writer) {
    this.parts = parts;
    this.mailbox = mailbox;
    this.catchUp = new CatchUpQueue(parts.catchUp());
    this.offers = new StateOffers(parts.services().statePieces());
    this.fetches = new StateFetches(parts.services().statePieces().source(), mailbox);
    this.failedLoads = new FailedLoads(parts.views().damage());
    this.outboxes = new Outboxes(parts.services().links());
    this.rounds =
        new PersistRounds(writer, parts.config().shardLimits().roundBytesMax(), mailbox::post);
  }

  int selfBroker() {
    return parts.config().selfId();
  }

  DiskState ownDisk() {
    return disks.apply(selfBroker());
  }

  /** Whether requests wait for room in the open round. A stalled disk makes none, so they fail. */
  boolean holdsRequests() {
    return rounds.isFull() && ownDisk() != DiskState.STALLED;
  }

  /** The group has something to do in this turn or the next; once is enough. */
  void ready(GroupSlot slot) {
    if (slot.markReady()) {
      ready.addLast(slot);
    }
  }

  int readyCount() {
    return ready.size();
  }

  @Nullable GroupSlot nextReady() {
    return ready.pollFirst();
  }

  /** The group has proposals, and the open round has no room for them. */
  void waitForRoom(GroupSlot slot) {
    waitingForRoom.add(slot);
  }

  /** A round was written: there is room again. */
  void roomMade() {
    waitingForRoom.forEach(this::ready);
    waitingForRoom.clear();
  }
}
