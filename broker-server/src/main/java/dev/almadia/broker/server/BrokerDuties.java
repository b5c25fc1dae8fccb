// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.DiskGuard;
import dev.almadia.broker.cluster.membership.DamageReports;
import dev.almadia.broker.cluster.membership.LeaderHandover;
import dev.almadia.broker.cluster.membership.LoneReplicas;
import dev.almadia.broker.cluster.membership.MoveCompletionReports;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.partition.repair.EntryRepairs;
import dev.almadia.broker.routing.Loop;
import dev.almadia.raft.shard.GroupView;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Runs the periodic duties that every broker has, whatever it leads. They run on the timer thread,
 * unless they wait for the disk.
 */
final class BrokerDuties {
  /** All frequent duties share one timer, because each wake-up of an idle broker costs CPU time. */
  static final long TURN_MS = 100;

  static final long DISK_TURN_MS = 1000;

  private final RunningBroker broker;
  private final Membership membership;
  private final Platform platform;
  private final PeerConnections peers;
  private final PartitionManager partitions;
  private final DiskGuard disk;
  private final EntryRepairs repairs;
  private final LoneReplicas lone;
  private final LeaderHandover whenDrained;
  private final LeaderHandover whenFull;
  private final MoveCompletionReports moves;
  private final DamageReports damage;

  /** Takes no turn before it is started. */
  BrokerDuties(
      RunningBroker broker,
      Membership membership,
      Membership.Parts parts,
      LoneReplicas.Rewinder rewinder) {
    this.broker = broker;
    this.membership = membership;
    this.platform = parts.platform();
    this.peers = parts.peers();
    this.partitions = parts.partitions();
    this.disk = parts.disk();
    repairs =
        new EntryRepairs(
            broker,
            new EntryRepairs.Parts(
                broker.store(),
                broker.partitions(),
                peers.forwarder(),
                peers.directory()::wanted,
                disk::hasRoomForRepairs),
            broker.identity(),
            platform.noteThread());
    lone = new LoneReplicas(broker, parts.repairs(), partitions::isCaughtUp, rewinder);
    whenDrained = LeaderHandover.toActive(broker, peers.forwarder(), true);
    whenFull = LeaderHandover.toActive(broker, peers.forwarder(), false);
    moves = new MoveCompletionReports(broker, broker.router(), peers.forwarder());
    damage = new DamageReports(broker, broker.leaders()::leaderOf, peers.forwarder());
  }

  /** Call it after the membership has started. */
  void start() {
    broker.node().setFull(disk.isLow());
    // These two wait for the disk. On the timer thread, a disk that hangs would stop all timeouts.
    repeat("the check of free space", platform.spaceThread(), TURN_MS, this::spaceTurn);
    repeat("the measurement of the disk", platform.spaceThread(), DISK_TURN_MS, disk::measure);
    repeat("the membership's turn", platform.timers(), TURN_MS, this::memberTurn);
    repeat("the upkeep of the disk", platform.timers(), DISK_TURN_MS, this::diskTurn);
  }

  private static void repeat(
      String name, ScheduledExecutorService thread, long pauseMs, Runnable turn) {
    Loop.every(name, thread, pauseMs, turn).startNow();
  }

  private void spaceTurn() {
    disk.measureFreeSpace();
    broker.node().setFull(disk.isLow());
    broker.securityState().turn();
  }

  private void memberTurn() {
    peers.detectFailures(membership.isMetadataDamaged());
    if (Features.reachesFloor(broker.image())) {
      broker.node().allowSleep();
    }
    broker.accessWatch().turn();
    membership.turn();
    handOverLeaderships();
    moves.turn();
    repairEntries();
    lone.turn();
  }

  private void diskTurn() {
    if (Features.reachesFloor(broker.image())) {
      broker.store().allowNewestFormat();
    }
    trimMetadataLog();
    peers.exchangeStatus();
    membership.handleRollback();
    reportDamage();
    membership.reportUnsupported();
  }

  private void handOverLeaderships() {
    if (membership.isDrained()) {
      boolean _ = whenDrained.turn();
    } else if (disk.isLow() && !broker.isStopping()) {
      // A leader with free space can still accept records.
      boolean _ = whenFull.turn();
    }
  }

  /** The metadata replica is rebuilt only if a repair of its entries cannot heal it. */
  private void repairEntries() {
    if (membership.isRaftStarted()) {
      repairs.turn(membership.metadataLife());
    }
    if (!repairs.mayHeal(MetadataImage.METADATA_GROUP)) {
      membership.rebuildMetadata();
    }
  }

  private void reportDamage() {
    damage.turn(
        partitions.damaged().stream().filter(id -> !repairs.mayHeal(id)).toList(),
        partitions::isVoting);
  }

  /** Keeps the newest entries, so that a broker that was away briefly needs no checkpoint. */
  private void trimMetadataLog() {
    GroupView view = broker.node().view(MetadataImage.METADATA_GROUP);
    int kept = platform.metadataEntriesKept();
    if (view != null && view.leads() && view.commitIndex() - view.firstIndex() > 2L * kept) {
      broker.node().advanceLogStart(MetadataImage.METADATA_GROUP, view.commitIndex() - kept);
    }
  }
}
