// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.partition.core.queue.QueueLeader;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.QueueConfig;

/**
 * Counts one lane in {@link Bound#JOBS} for its group's owner, and says how many rows it may have.
 * The lane's lock guards it, except for {@link #openMax} and {@link #parkedMax}.
 *
 * <p>The rule of fair shares applies twice: among principals, and among the lanes of one. So the
 * largest lanes of the largest principal are the first that open no more rows.
 */
final class JobMemory implements AutoCloseable {
  /** A lane may always have so many rows, so that every queue makes progress. */
  static final int OPEN_MIN = 10;

  // The heap of a queue and of a row on every replica, and what the leader adds.
  private static final int STATE_BYTES = 400;
  private static final int ROW_BYTES = 130;
  private static final int LANE_BYTES = 4_000;
  private static final int LEADER_ROW_BYTES = 220;
  private static final int KEY_BYTES = 220;

  /** A lane parks more rows only while so much is free. */
  private static final int PARKING_ROOM_BYTES = 64 << 10;

  private final MemoryBounds memory;
  private final FairShares.Holding holding;
  private String owner = Caller.NOBODY;
  private boolean isFull;

  // Read without the lane's lock.
  private volatile int rowsMax = Integer.MAX_VALUE;
  private volatile int parkedMax = QueueLeader.PARKED_MAX;

  JobMemory(MemoryBounds memory) {
    this.memory = memory;
    this.holding = memory.of(Bound.JOBS).open(owner);
  }

  /** The heap of a queue on a replica without a lane. */
  static long replicaBytes(int rows, long parkedBytes) {
    return STATE_BYTES + (long) rows * ROW_BYTES + parkedBytes;
  }

  /** Counts the lane's open and parked rows, and finds its room for more. */
  void count(String principal, QueueConfig config, int rows, long parkedBytes) {
    if (!principal.equals(owner)) {
      owner = principal;
      holding.moveTo(principal);
    }
    long rowBytes = ROW_BYTES + LEADER_ROW_BYTES + (config.getKeyOrder() ? KEY_BYTES : 0L);
    holding.set(STATE_BYTES + LANE_BYTES + rows * rowBytes + parkedBytes);
    parkedMax =
        parkedBytes == 0 || admits(PARKING_ROOM_BYTES + parkedBytes / 7)
            ? QueueLeader.PARKED_MAX
            : OPEN_MIN;
    int wanted = config.getMaxOpen() - rows;
    int room = wanted;
    // A seventh of the lane's size stays free for the owner's other lanes.
    while (room > 0 && !admits((room + (rows + room) / 7) * rowBytes)) {
      room /= 4;
    }
    rowsMax = room == wanted ? Integer.MAX_VALUE : Math.max(OPEN_MIN, rows + room);
    if (rows >= rowsMax && !isFull) {
      memory
          .refusals()
          .note(
              Bound.JOBS.setting().key(),
              ("A queue takes no further records; " + Bound.JOBS.remedy())
                  + (", or raise " + memory.raisedBy(Bound.JOBS).key()));
    }
    isFull = rows >= rowsMax;
  }

  private boolean admits(long bytes) {
    return !memory
        .checkGrowth(Bound.JOBS, owner, bytes, ErrorReason.ERROR_REASON_GROUP_LIMIT)
        .isRefused();
  }

  int openMax(QueueConfig config) {
    return Math.min(rowsMax, config.getMaxOpen());
  }

  /** A max_open of 1 asks for one job after the other, so no job may pass one that waits. */
  int parkedMax(QueueConfig config) {
    return config.getMaxOpen() == 1 ? 0 : parkedMax;
  }

  @Override
  public void close() {
    holding.close();
  }
}
