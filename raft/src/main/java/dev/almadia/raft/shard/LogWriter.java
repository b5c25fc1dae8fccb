// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.Repair;
import dev.almadia.raft.store.WriteRound;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * Combines the waiting rounds of all shards into one write and one sync. Writer thread only, except
 * where a method says otherwise.
 *
 * <p>The shards are told as soon as the round is written, before the store's housekeeping. The
 * queue needs no bound, because each shard has at most one round in flight.
 *
 * <p>After a failure the state of the disk is unknown. The writer posts no more completions, so
 * nothing more is acknowledged, and the process stops.
 */
public final class LogWriter implements RaftAgent {
  /** Its name as an agent. */
  static final String NAME = "log-writer";

  /**
   * The longest idle pause. Also how long a sync that only the store wants waits for a round that
   * needs one anyway.
   */
  private static final long IDLE_NANOS = 1_000_000_000L;

  private static final long SLOW_ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * A round of one shard, or a repair.
   *
   * @param completed run when it is written; posts to the shard
   */
  record ShardRound(
      List<GroupWrite> writes, List<Repair> repairs, boolean synced, Runnable completed) {
    ShardRound(List<GroupWrite> writes, boolean synced, Runnable completed) {
      this(writes, List.of(), synced, completed);
    }
  }

  /**
   * The writer's counters since its start. Times end when a round is reported.
   *
   * @param rounds writes to the store
   * @param syncedRounds those of them with sync
   * @param groupWrites groups in them, each time counted
   * @param writeNanosMax longest write
   * @param writeNanosSum all writes together
   */
  public record WriterStats(
      long rounds, long syncedRounds, long groupWrites, long writeNanosMax, long writeNanosSum) {}

  private record Submitted(ShardRound round, long atNanos) {}

  private static final long NEVER = Long.MIN_VALUE;

  private final LogStore store;
  private final ShardEnvironment environment;
  private final FatalHandler fatalHandler;
  private final AgentSignal signal;
  private final ConcurrentLinkedQueue<Submitted> submitted = new ConcurrentLinkedQueue<>();
  private long lastNumber;

  /** Whether the store has wanted a sync since wantedSinceNanos. */
  private boolean isSyncWanted;

  private long wantedSinceNanos;

  private boolean failed;

  /** When the current turn began; NEVER between turns. Read by any thread. */
  private volatile long busySinceNanos = NEVER;

  /** The time from submission to sync of the last synced round. Read by any thread. */
  private volatile long lastSyncNanos;

  /** The time of all slow rounds. Written by the writer, read by any thread. */
  private volatile long slowRoundNanos;

  /** When the oldest round of the current turn was submitted. */
  private long oldestNanos;

  /** Published after each write by the writer, read by any thread. */
  private volatile WriterStats stats = new WriterStats(0, 0, 0, 0, 0);

  LogWriter(LogStore store, ShardEnvironment environment, FatalHandler fatalHandler, Waker waker) {
    this.store = store;
    this.environment = environment;
    this.fatalHandler = fatalHandler;
    this.signal = new AgentSignal(waker);
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public long idleNanos() {
    return IDLE_NANOS;
  }

  /** Any thread may call it. */
  void submit(ShardRound round) {
    submitted.add(new Submitted(round, environment.nanoTime()));
    signal.raise();
  }

  /** Any thread may call it. */
  public WriterStats stats() {
    return stats;
  }

  /**
   * How long the writer has been waiting for the disk, in a round or in the store's housekeeping; 0
   * if it is idle. Any thread.
   */
  public long waitNanos() {
    Submitted next = submitted.peek();
    long sinceNanos = busySinceNanos;
    if (sinceNanos == NEVER && next != null) {
      sinceNanos = next.atNanos();
    }
    return sinceNanos == NEVER ? 0 : TickClock.elapsedNanos(sinceNanos, environment.nanoTime());
  }

  /** How long the last synced round has taken since its submission. Any thread. */
  public long lastSyncNanos() {
    return lastSyncNanos;
  }

  /** The time of all rounds that took 20 ms or more, as they do on a saturated disk. Any thread. */
  public long slowRoundNanos() {
    return slowRoundNanos;
  }

  @Override
  public int doWork() {
    signal.lower();
    if (failed) {
      return 0;
    }
    long nowNanos = environment.nanoTime();
    Submitted first = submitted.peek();
    oldestNanos = first == null ? nowNanos : first.atNanos();
    busySinceNanos = nowNanos;
    try {
      return turn();
    } finally {
      busySinceNanos = NEVER;
    }
  }

  private int turn() {
    List<ShardRound> rounds = new ArrayList<>();
    List<GroupWrite> writes = new ArrayList<>();
    List<Repair> repairs = new ArrayList<>();
    boolean synced = false;
    for (Submitted next = submitted.poll(); next != null; next = submitted.poll()) {
      ShardRound round = next.round();
      rounds.add(round);
      writes.addAll(round.writes());
      repairs.addAll(round.repairs());
      synced |= round.synced();
    }
    boolean isDue = isSyncDue();
    if (rounds.isEmpty() && !isDue) {
      return 0;
    }
    WriteRound combined = new WriteRound(++lastNumber, writes, synced || isDue, repairs);
    long startNanos = environment.nanoTime();
    try {
      store.write(combined, () -> report(combined, rounds, startNanos));
    } catch (RuntimeException | Error e) {
      // Any failure is final, also one in housekeeping: the state of the disk is unknown.
      fail(e);
      return 0;
    }
    // The store may need many rounds to free space, and should not wait a second for each.
    return writes.isEmpty() && store.wantsSync() ? 1 : writes.size() + repairs.size();
  }

  private void report(WriteRound written, List<ShardRound> rounds, long startNanos) {
    long nanos = TickClock.elapsedNanos(startNanos, environment.nanoTime());
    if (written.sync()) {
      lastSyncNanos = TickClock.elapsedNanos(oldestNanos, startNanos) + nanos;
    }
    long slowNanos = slowRoundNanos + (nanos >= SLOW_ROUND_NANOS ? nanos : 0);
    slowRoundNanos = slowNanos;
    count(written.groups().size(), written.sync(), nanos);
    for (ShardRound round : rounds) {
      round.completed().run();
    }
  }

  private boolean isSyncDue() {
    boolean wasWanted = isSyncWanted;
    isSyncWanted = store.wantsSync();
    if (!isSyncWanted) {
      return false;
    }
    long nowNanos = environment.nanoTime();
    if (!wasWanted) {
      wantedSinceNanos = nowNanos;
    }
    return TickClock.elapsedNanos(wantedSinceNanos, nowNanos) >= IDLE_NANOS;
  }

  private void fail(Throwable cause) {
    failed = true;
    fatalHandler.onFatal(name(), cause);
  }

  private void count(int groups, boolean synced, long nanos) {
    WriterStats before = stats;
    stats =
        new WriterStats(
            before.rounds() + 1,
            before.syncedRounds() + (synced ? 1 : 0),
            before.groupWrites() + groups,
            Math.max(before.writeNanosMax(), nanos),
            before.writeNanosSum() + nanos);
  }
}
