// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.core.DiskJudge;
import dev.almadia.broker.cluster.core.health.DiskFindings;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.routing.Loop;
import dev.almadia.raft.core.DiskState;
import dev.almadia.raft.link.DiskReport;
import dev.almadia.raft.shard.LogWriter;
import dev.almadia.raft.shard.RaftNode;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.StoreException;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Times the waits for the local disk, and acts on the verdict of {@link DiskJudge}: it tells Raft,
 * the peers and the log, and ends the process.
 *
 * <p>Its turns run on the links' timer thread, which never touches the disk. Any thread may query.
 */
final class DiskWatch {
  /** Its name in a fatal error. */
  static final String NAME = "disk-watch";

  private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);
  private static final int TURNS_PER_REPORT = 5;
  private static final double MILLIS_PER_SECOND = 1e3;

  /** The components that it watches and tells. */
  record Parts(
      Platform platform, PeerConnections peers, RaftNode node, TimedReads reads, LogStore store) {}

  private final int self;
  private final Platform platform;
  private final PeerConnections peers;
  private final RaftNode node;
  private final TimedReads reads;
  private final LogStore store;
  private final BiConsumer<String, Throwable> onFatal;
  private final DiskJudge judge;
  private final DiskProbe probe;

  private long turnNanos;
  private int turnsSinceReport = TURNS_PER_REPORT;
  private long reportedSyncs;
  private Map<Integer, DiskState> toldToRaft = Map.of();
  private boolean hasExited;

  // Written by the turn, read by any thread.
  private volatile DiskReport report = new DiskReport(DiskState.OK, 0, 0, 0);
  private volatile boolean areReadsHung;

  DiskWatch(int self, long limitMs, Parts parts, BiConsumer<String, Throwable> onFatal) {
    this.self = self;
    this.platform = parts.platform();
    this.peers = parts.peers();
    this.node = parts.node();
    this.reads = parts.reads();
    this.store = parts.store();
    this.onFatal = onFatal;
    judge = new DiskJudge(limitMs);
    probe = new DiskProbe(platform);
  }

  void register(MeterRegistry meters) {
    Metric.DISK_WAIT.read(meters, this, watch -> watch.report.waitMs() / MILLIS_PER_SECOND);
    Metric.DISK_STALLED.read(meters, this, watch -> watch.isStalled() ? 1 : 0);
    Metric.DISK_SLOW.read(meters, this, watch -> watch.report.state() == DiskState.SLOW ? 1 : 0);
  }

  /** Begins to take turns, until the broker's timers end. The log writer must run. */
  void start() {
    turnNanos = platform.environment().nanoTime();
    Loop.every("the disk watch", platform.linkTimers(), DiskJudge.TURN_MS, this::turn).startNow();
  }

  private void turn() {
    long nowNanos = platform.environment().nanoTime();
    long elapsedMs = millis(nowNanos - turnNanos);
    turnNanos = nowNanos;
    long readWaitMs = millis(reads.waitNanos());
    DiskJudge.Verdict verdict =
        judge.turn(elapsedMs, measure(nowNanos, readWaitMs), peers.heardDisks(), peers.others());
    DiskReport before = report;
    report = verdict.report();
    areReadsHung = Math.min(readWaitMs, report.waitMs()) >= DiskJudge.STALL_MS;
    tellRaft(verdict.disks());
    tellPeers(before.state());
    log(before, report);
    if (verdict.mustExit() && !hasExited) {
      hasExited = true;
      onFatal.accept(
          NAME,
          new StoreException(
              StoreException.Reason.IO,
              "the disk has not answered for "
                  + TimeUnit.MILLISECONDS.toSeconds(report.waitMs())
                  + " s, while the other brokers' disks work; see 'almadia explain DISK_STALLED'"));
    }
  }

  private DiskJudge.Own measure(long nowNanos, long readWaitMs) {
    LogWriter writer = node.writer();
    long writerSyncs = writer.stats().syncedRounds();
    probe.turn(nowNanos, writerSyncs);
    long writeWaitMs = millis(Math.max(writer.waitNanos(), probe.waitNanos(nowNanos)));
    return new DiskJudge.Own(
        Math.max(writeWaitMs, readWaitMs),
        millis(probe.lastSyncNanos(writer.lastSyncNanos())),
        writerSyncs + probe.syncs(),
        store.waitsForSpace());
  }

  private void tellRaft(Map<Integer, DiskState> ofPeers) {
    Map<Integer, DiskState> disks = new TreeMap<>(ofPeers);
    disks.put(self, report.state());
    // Each change visits all Raft groups. An older peer matters only to a stalled broker.
    disks.values().removeIf(state -> state == DiskState.OK || (state.mayLead() && !isStalled()));
    if (!disks.equals(toldToRaft)) {
      toldToRaft = disks;
      node.setDisks(disks);
    }
  }

  /** A stalled peer waits for the news of a sync, so it leaves at once. */
  private void tellPeers(DiskState before) {
    if (++turnsSinceReport >= TURNS_PER_REPORT
        || report.state() != before
        || report.syncs() != reportedSyncs) {
      turnsSinceReport = 0;
      reportedSyncs = report.syncs();
      peers.send(report);
    }
  }

  /** Logs on another thread, because the log may be a file on the disk that hangs. */
  private void log(DiskReport before, DiskReport now) {
    boolean wasHung = before.waitMs() >= DiskFindings.HUNG_MS;
    boolean isHung = now.waitMs() >= DiskFindings.HUNG_MS;
    if (now.state() != before.state()) {
      platform.timers().execute(() -> logState(now));
    } else if (isHung != wasHung && now.state() != DiskState.STALLED) {
      platform.timers().execute(() -> logHang(isHung));
    }
  }

  private static void logState(DiskReport now) {
    switch (now.state()) {
      case STALLED ->
          LOG.error(
              "the disk has not answered for {} ms; this broker gives its leaderships up; see 'almadia explain DISK_STALLED'",
              now.waitMs());
      case SLOW ->
          LOG.warn(
              "the disk is much slower than the other brokers' ({} ms); this broker hands its leaderships over; see 'almadia explain DISK_SLOW'",
              now.delayMs());
      case RECOVERING -> LOG.info("the disk keeps up again; this broker takes no leaderships yet");
      case OK, UNKNOWN -> LOG.info("the disk has kept up; this broker takes leaderships again");
    }
  }

  private static void logHang(boolean isHung) {
    if (isHung) {
      LOG.error(
          "the disk does not answer, and no other is known to work; this broker waits; see 'almadia explain DISK_STALLED'");
    } else {
      LOG.info("the disk answers again");
    }
  }

  private static long millis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  /** Whether the disk does not answer, while the other brokers' disks do. */
  boolean isStalled() {
    return report.state() == DiskState.STALLED;
  }

  /** The latest report on a broker's disk; null if that broker is not heard, or sends none. */
  @Nullable DiskReport reportOf(int brokerId) {
    return brokerId == self ? report : peers.diskReportOf(brokerId);
  }

  /** Gives a task to the read pool. Refuses it while a read hangs, so that callers go elsewhere. */
  void executeRead(Runnable task) {
    if (areReadsHung && isStalled()) {
      throw new RejectedExecutionException("a read of the disk hangs");
    }
    platform.reads().execute(task);
  }
}
