// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.raft.core.DiskState;
import dev.almadia.raft.link.DiskReport;
import java.util.Collection;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this broker's disk is slow or stalled, and whether the process must end.
 *
 * <p>Every verdict compares the disk with those of the peers. Giving leaderships away helps only if
 * another disk is better, so a busy cluster, a starved machine and a fault of all disks change
 * nothing. Silence is no evidence: a peer's disk works only if it has completed a sync well after
 * this broker's wait began.
 *
 * <p>Time counts only while turns arrive. A process that was paused has not waited for its disk.
 */
public final class DiskJudge {
  /** The pause between two turns. */
  public static final long TURN_MS = 200;

  /** A wait of this length is a stall. With a probe and an election, leaders move within 5 s. */
  public static final long STALL_MS = 2_400;

  private static final long STEP_MS_MAX = 2 * TURN_MS;

  /** A sync that a peer reports within this time may have ended before a common stall began. */
  private static final long REPORT_LAG_MS = 1_000;

  /** A disk that works completes a sync every second, so older news is no evidence. */
  private static final long FRESH_MS = 5_000;

  /** After this time, one peer with a working disk is enough for a stall. */
  private static final long LONG_STALL_MS = 10_000;

  /** A disk is worse than another if it takes this many times as long. */
  private static final int WORSE_FACTOR = 4;

  private static final long SLOW_DELAY_MS = 250;

  /** A disk is slow once it has been worse for this much longer than it has not. */
  private static final long SLOW_FOR_MS = 6_000;

  /** Longer delays count as this one, so that the memory of a long stall fades in seconds. */
  private static final long DELAY_MS_MAX = 10_000;

  /** The share of the reported delay that remains after a turn without one. */
  private static final double DELAY_DECAY = 0.9;

  /** A disk that has recovered gets no leaderships for this long. Each relapse doubles the time. */
  private static final long HOLD_MS_MIN = 15_000;

  /** The longest hold. A disk that stays well for this long begins at the shortest again. */
  private static final long HOLD_MS_MAX = 600_000;

  /**
   * The measurements of this broker's disk.
   *
   * @param waitMs the age of the oldest unfinished write or read; 0 if there is none
   * @param lastSyncMs how long the last completed sync took
   * @param syncs the number of completed syncs
   * @param waitsForSpace the wait is for free space. The broker still serves reads, and a restart
   *     would not help
   */
  public record Own(long waitMs, long lastSyncMs, long syncs, boolean waitsForSpace) {}

  /**
   * The latest news of a peer that is heard.
   *
   * @param report null until its first one arrives
   */
  public record Peer(@Nullable DiskReport report) {
    private long progress() {
      return report == null ? 0 : report.syncs();
    }
  }

  /**
   * The result of a turn.
   *
   * @param disks the states that Raft acts on, of the peers that are heard
   */
  public record Verdict(DiskReport report, SortedMap<Integer, DiskState> disks, boolean mustExit) {}

  /** A peer, and when its disk last completed a sync. */
  private record Seen(Peer peer, long syncedAtMs) {}

  private final long limitMs;
  private Map<Integer, Seen> seen = Map.of();
  private DiskState state = DiskState.OK;
  private long stateSinceMs;
  private long holdMs;

  /** The time during which turns have arrived. */
  private long nowMs;

  private long waitMs;
  private long delayMs;

  /** Rises while the disk is worse than the others, and falls otherwise. */
  private long slowMs;

  /** Rises while the disk is stalled and most others work, and falls otherwise. */
  private long aloneMs;

  /**
   * Creates a judge that finds the disk OK.
   *
   * @param limitMs the stall after which the process ends; 0 for never
   */
  public DiskJudge(long limitMs) {
    this.limitMs = limitMs;
  }

  /**
   * Takes a turn.
   *
   * @param elapsedMs the time since the last turn
   * @param heard the peers that are connected and not silent, by broker id
   * @param others the number of other brokers in the cluster
   */
  public Verdict turn(long elapsedMs, Own own, Map<Integer, Peer> heard, int others) {
    long stepMs = Math.min(elapsedMs, STEP_MS_MAX);
    nowMs += stepMs;
    waitMs = Math.min(own.waitMs(), waitMs + stepMs);
    long sampleMs = Math.max(waitMs, own.lastSyncMs());
    long peakMs = Math.max(sampleMs, (long) (delayMs * DELAY_DECAY));
    delayMs = Math.min(Math.min(peakMs, delayMs + stepMs), DELAY_MS_MAX);
    note(heard);
    long slowStepMs = isWorse(Math.min(sampleMs, DELAY_MS_MAX), heard.values()) ? stepMs : -stepMs;
    slowMs = Math.max(0, Math.min(slowMs + slowStepMs, SLOW_FOR_MS));
    enter(next(sampleMs));
    if (own.waitsForSpace()) {
      aloneMs = 0;
    }
    boolean mustExit = mustExit(stepMs, others);
    return new Verdict(new DiskReport(state, own.syncs(), waitMs, delayMs), disks(), mustExit);
  }

  private void note(Map<Integer, Peer> heard) {
    Map<Integer, Seen> now = new TreeMap<>();
    heard.forEach((brokerId, peer) -> {
      Seen before = seen.get(brokerId);
      long syncedAtMs = before == null ? 0 : before.syncedAtMs();
      boolean hasSynced = before != null && peer.progress() > before.peer().progress();
      now.put(brokerId, new Seen(peer, hasSynced ? nowMs : syncedAtMs));
    });
    seen = now;
  }

  /**
   * Whether this delay is long, and much longer than that of most peers. It is false until every
   * peer has reported its delay.
   */
  private static boolean isWorse(long sampleMs, Collection<Peer> peers) {
    int better = 0;
    for (Peer peer : peers) {
      DiskReport report = peer.report();
      if (report == null) {
        return false;
      }
      better += report.delayMs() * WORSE_FACTOR <= sampleMs ? 1 : 0;
    }
    return sampleMs >= SLOW_DELAY_MS && 2 * better > peers.size();
  }

  /** Whether a peer's disk has worked during this broker's wait, and is much better. */
  private boolean works(Seen one) {
    if (one.syncedAtMs() < nowMs - waitMs + REPORT_LAG_MS) {
      return false;
    }
    DiskReport report = one.peer().report();
    return report != null
        && isFresh(one)
        && report.state() != DiskState.STALLED
        && report.waitMs() < STALL_MS
        && report.delayMs() * WORSE_FACTOR <= waitMs;
  }

  private boolean isFresh(Seen one) {
    return nowMs - one.syncedAtMs() <= FRESH_MS;
  }

  private boolean isStalled() {
    if (waitMs < STALL_MS) {
      return false;
    }
    long working = seen.values().stream().filter(this::works).count();
    long waiting =
        seen.values().stream().filter(one -> one.peer().report() != null && !works(one)).count();
    return working > (waitMs < LONG_STALL_MS ? waiting : 0);
  }

  private DiskState next(long sampleMs) {
    // A stall ends with a quick sync, or a disk that needs seconds for each would come and go.
    if (isStalled() || (state == DiskState.STALLED && sampleMs >= STALL_MS / 2)) {
      return DiskState.STALLED;
    }
    if (state == DiskState.SLOW ? slowMs > 0 : slowMs == SLOW_FOR_MS) {
      return DiskState.SLOW;
    }
    boolean isHeld = state == DiskState.RECOVERING && nowMs - stateSinceMs < holdMs;
    return state.sheds() || isHeld ? DiskState.RECOVERING : DiskState.OK;
  }

  private void enter(DiskState next) {
    if (next == state) {
      return;
    }
    if (state == DiskState.OK) {
      boolean isRelapse = holdMs > 0 && nowMs - stateSinceMs < HOLD_MS_MAX;
      holdMs = isRelapse ? Math.min(2 * holdMs, HOLD_MS_MAX) : HOLD_MS_MIN;
    }
    if (state == DiskState.STALLED) {
      // The stall itself does not make the disk slow.
      slowMs = 0;
    }
    state = next;
    stateSinceMs = nowMs;
  }

  /**
   * Most other disks must work now, and have done so for half of the limit. Otherwise the last disk
   * to return from a common stall would end its broker.
   */
  private boolean mustExit(long stepMs, int others) {
    long working = seen.values().stream().filter(one -> works(one) && isFresh(one)).count();
    boolean isAlone = 2 * working > others;
    aloneMs = waitMs < STALL_MS ? 0 : Math.max(0, aloneMs + (isAlone ? stepMs : -stepMs));
    return limitMs > 0 && isAlone && waitMs >= limitMs && aloneMs >= limitMs / 2;
  }

  /** A stalled broker relies only on peers whose disks are known to work. */
  private SortedMap<Integer, DiskState> disks() {
    SortedMap<Integer, DiskState> disks = new TreeMap<>();
    seen.forEach((brokerId, one) -> {
      DiskReport report = one.peer().report();
      boolean isUnproven = state == DiskState.STALLED && waitMs >= STALL_MS && !works(one);
      DiskState told = report == null ? DiskState.UNKNOWN : report.state();
      disks.put(brokerId, isUnproven ? DiskState.STALLED : told);
    });
    return disks;
  }
}
