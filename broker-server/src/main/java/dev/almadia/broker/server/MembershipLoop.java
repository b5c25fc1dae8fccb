// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.DiskGuard;
import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.cluster.core.health.RepairHints;
import dev.almadia.broker.cluster.membership.ClusterBootstrap;
import dev.almadia.broker.cluster.membership.ClusterMembership;
import dev.almadia.broker.cluster.membership.DamageReports;
import dev.almadia.broker.cluster.membership.DiskRollbackHandler;
import dev.almadia.broker.cluster.membership.LeaderHandover;
import dev.almadia.broker.cluster.membership.LoneReplicas;
import dev.almadia.broker.cluster.membership.MetadataRebuild;
import dev.almadia.broker.cluster.membership.MoveCompletionReports;
import dev.almadia.broker.cluster.membership.Readiness;
import dev.almadia.broker.cluster.membership.RepairNote;
import dev.almadia.broker.cluster.membership.UnsupportedReplicas;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.partition.core.repair.DamageTexts;
import dev.almadia.broker.partition.repair.EntryRepairs;
import dev.almadia.broker.routing.Loop;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.shard.GroupSpec;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.RestoredGroup;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings this broker into its cluster, and then runs its periodic duties: registration, failure
 * detection, disk checks, leader handovers and reports to the metadata leader.
 *
 * <p>The duties run on the timer thread, unless they wait for the disk. Any thread may query the
 * state.
 */
final class MembershipLoop implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipLoop.class);

  /** All frequent duties share one timer, because each wake-up of an idle broker costs CPU time. */
  static final long TURN_MS = 100;

  private static final long DISK_TURN_MS = 1000;

  private final RunningBroker broker;
  private final BrokerConfig config;
  private final Platform platform;
  private final PeerConnections peers;
  private final PartitionManager partitions;
  private final DiskGuard disk;
  private final DiskRollbackHandler rollback;
  private final MetadataRebuild rebuild;
  private final EntryRepairs repairs;
  private final LoneReplicas lone;
  private final UnsupportedReplicas unsupported;
  private final Readiness readiness;

  // Set once by start, read by any thread.
  private volatile @Nullable ClusterMembership membership;
  private volatile @Nullable ClusterBootstrap bootstrap;

  // Set once by the timer thread, read by any thread.
  private volatile boolean raftStarted;

  /** The components that the duties work on. */
  record Parts(
      Platform platform,
      PeerConnections peers,
      PartitionManager partitions,
      DiskGuard disk,
      RepairNote repairs) {}

  MembershipLoop(
      RunningBroker broker, BrokerConfig config, Parts parts, RunningBroker.Restarts restarts) {
    this.broker = broker;
    this.config = config;
    this.platform = parts.platform();
    this.peers = parts.peers();
    this.partitions = parts.partitions();
    this.disk = parts.disk();
    rollback =
        new DiskRollbackHandler(
            restarts.empty(), (int) (2L * config.timing().electionTimeoutMs() / DISK_TURN_MS) + 1);
    rebuild =
        new MetadataRebuild(
            broker,
            new MetadataRebuild.Parts(
                parts.repairs(),
                peers.forwarder(),
                partitions::isCaughtUp,
                partitions::freeze,
                restarts.withData()));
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
    lone = new LoneReplicas(broker, parts.repairs(), partitions::isCaughtUp);
    unsupported = new UnsupportedReplicas(broker);
    readiness =
        new Readiness(
            config.brokerId(),
            broker.identity(),
            new Readiness.Parts(
                broker::image,
                partitions::isCaughtUp,
                this::isRegistered,
                this::admission,
                broker::isStopping,
                disk::checkWrite,
                unsupported::metadataProblem,
                this::metadataState,
                broker.accessWatch()::obstacle));
  }

  /**
   * Starts to look for the cluster.
   *
   * @param restored the metadata replica on disk; null if there is none
   */
  void start(BrokerRegistration registration, @Nullable RestoredGroup restored) {
    boolean isRebuilt =
        rebuild.takeOver(
            restored,
            selfId ->
                openMetadata(new ClusterBootstrap.Entered(selfId, GroupConfig.UNKNOWN), null));
    if (restored != null && !isRebuilt) {
      openMetadata(new ClusterBootstrap.Entered(config.brokerId(), GroupConfig.UNKNOWN), restored);
    }
    ClusterBootstrap joining =
        new ClusterBootstrap(
            new ClusterBootstrap.Parts(
                broker.identity(),
                peers.disks().runs(),
                broker.securityState().addTo(registration),
                peers.directory()::seeds,
                config.initialBrokers(),
                readiness::obstacle,
                peers.rules()::invitation,
                platform.listensBeforeFormingMs()),
            peers::openChannel,
            platform.ticker(),
            restored == null && !isRebuilt ? entered -> openMetadata(entered, null) : null);
    bootstrap = joining;
    peers.directory().learnFrom(joining);
    ClusterMembership member =
        new ClusterMembership(
            new ClusterMembership.Parts(
                broker,
                broker.identity(),
                broker.router(),
                peers.forwarder(),
                broker.securityState()),
            registration,
            thrown -> {
              LOG.error("cannot store the cluster id: {}", thrown.getMessage());
              Defects.current().report("the storing of the cluster id", thrown);
            });
    membership = member;
    scheduleBlockingDuties();
    scheduleMemberDuties(joining, member);
    scheduleDiskDuties(joining);
  }

  LoneReplicas loneReplicas() {
    return lone;
  }

  /** These wait for the disk. On the timer thread, a disk that hangs would stop all timeouts. */
  private void scheduleBlockingDuties() {
    broker.node().setFull(disk.isLow());
    repeat(
        "the check of free space",
        platform.spaceThread(),
        TURN_MS,
        () -> {
          disk.measureFreeSpace();
          broker.node().setFull(disk.isLow());
          broker.securityState().turn();
        });
    repeat("the measurement of the disk", platform.spaceThread(), DISK_TURN_MS, disk::measure);
  }

  private void scheduleMemberDuties(ClusterBootstrap joining, ClusterMembership member) {
    LeaderHandover whenDrained = LeaderHandover.toActive(broker, peers.forwarder(), true);
    LeaderHandover whenFull = LeaderHandover.toActive(broker, peers.forwarder(), false);
    MoveCompletionReports moves =
        new MoveCompletionReports(broker, broker.router(), peers.forwarder());
    repeat(
        "the membership's turn",
        platform.timers(),
        TURN_MS,
        () -> {
          peers.detectFailures(
              rebuild.problem() != null || broker.raft().isBlocked(MetadataImage.METADATA_GROUP));
          if (Features.isUsed(Feature.SLEEPING_GROUPS, broker.image())) {
            broker.node().allowSleep();
          }

          broker.accessWatch().turn();
          joining.turn(member.isRegistered(), followsMetadataLeader());
          startRaftWhenAdmitted(joining);
          member.turn();
          if (isDrained()) {
            boolean _ = whenDrained.turn();
          } else if (disk.isLow() && !broker.isStopping()) {
            // A leader with free space can still accept records.
            boolean _ = whenFull.turn();
          }
          moves.turn();
          if (raftStarted) {
            repairs.turn(joining.metadataLife());
          }
          if (!repairs.mayHeal(MetadataImage.METADATA_GROUP)) {
            rebuild.turn(
                joining.leaderOfOthers() != 0
                    ? joining.leaderOfOthers()
                    : broker.router().leaderOf(MetadataImage.METADATA_GROUP).brokerId(),
                joining.metadataLife());
          }
          lone.turn();
        });
  }

  private void scheduleDiskDuties(ClusterBootstrap joining) {
    DamageReports damage = new DamageReports(broker, broker.leaders()::leaderOf, peers.forwarder());
    repeat(
        "the upkeep of the disk",
        platform.timers(),
        DISK_TURN_MS,
        () -> {
          if (Features.isUsed(Feature.PAYLOAD_FILES, broker.image())) {
            broker.store().allowNewestFormat();
          }

          trimMetadataLog();
          peers.exchangeStatus();
          handleRollback(joining);
          damage.turn(
              partitions.damaged().stream().filter(id -> !repairs.mayHeal(id)).toList(),
              partitions::isVoting);
          unsupported.turn(partitions.newer());
        });
  }

  /** Keeps the newest entries, so that a broker that was away briefly needs no checkpoint. */
  private void trimMetadataLog() {
    GroupView view = broker.node().view(MetadataImage.METADATA_GROUP);
    int kept = platform.metadataEntriesKept();
    if (view != null && view.leads() && view.commitIndex() - view.firstIndex() > 2L * kept) {
      broker.node().advanceLogStart(MetadataImage.METADATA_GROUP, view.commitIndex() - kept);
    }
  }

  private static void repeat(
      String name, ScheduledExecutorService thread, long pauseMs, Runnable turn) {
    Loop.every(name, thread, pauseMs, turn).startNow();
  }

  /**
   * Starts Raft and the links once the other brokers have been asked. No replica votes, leads or
   * writes before that: a rolled-back disk may have forgotten votes and members of its Raft groups.
   */
  private void startRaftWhenAdmitted(ClusterBootstrap joining) {
    if (!raftStarted && joining.mayTakePart()) {
      raftStarted = true;
      platform.start(broker.node().agents());
      broker.diskWatch().start();
      connect();
    }
  }

  /** Acts when another broker has reported that this disk was rolled back. */
  private void handleRollback(ClusterBootstrap joining) {
    Decision<Ok> admission = joining.admission();
    if (admission.isRefused()) {
      peers.exchange().refused(admission.error());
    }
    Decision<Ok> ownDisk = peers.exchange().checkOwnDisk();
    if (ownDisk.isRefused()) {
      peers.recheckLinks();
      rollback.turn(ownDisk.error(), joining.neededFor(), disk.space());
    }
  }

  private void openMetadata(ClusterBootstrap.Entered entered, @Nullable RestoredGroup restored) {
    connect();
    List<Integer> voters = entered.config().voters();
    broker
        .node()
        .open(
            new GroupSpec(
                MetadataImage.METADATA_GROUP,
                entered.selfId(),
                entered.config(),
                true,
                !voters.isEmpty() && voters.get(0) == entered.selfId(),
                broker.metadata()),
            restored);
  }

  /**
   * Asks the local metadata replica, because what other brokers report may be stale. A learner
   * never times its leader out, and a late message names the leader again after the link has
   * closed. So the link counts too: without it, a decommissioned broker would never ask for its
   * state.
   */
  private boolean followsMetadataLeader() {
    GroupView view = broker.node().view(MetadataImage.METADATA_GROUP);
    return view != null && view.leaderId() != 0 && broker.isReachable(view.leaderId());
  }

  private Obstacles.Metadata metadataState() {
    ClusterBootstrap joining = bootstrap;
    GroupView view = broker.node().view(MetadataImage.METADATA_GROUP);
    List<Integer> voters =
        view == null ? List.of() : PartitionImage.brokersOf(view.config().voters());
    Endpoint told = config.network().internalAdvertise();
    boolean isAlone = peers.directory().seeds().isEmpty();
    boolean isBlocked =
        rebuild.problem() == null && broker.raft().isBlocked(MetadataImage.METADATA_GROUP);
    return new Obstacles.Metadata(
        isBlocked
            ? "it cannot read "
                + DamageTexts.of(broker.partitions().damage().ranges(MetadataImage.METADATA_GROUP))
            : rebuild.problem(),
        isBlocked ? RepairHints.ofMetadataEntries(isAlone) : rebuild.hint(!isAlone),
        joining != null && joining.isFormerDisk(),
        view != null && view.config().isOnly(view.selfId()),
        followsMetadataLeader(),
        joining == null ? 0 : joining.leaderOfOthers(),
        voters.stream().filter(voter -> !broker.isReachable(voter)).toList(),
        (told == null ? config.network().internalListen() : told).toString());
  }

  private boolean isRegistered() {
    ClusterMembership member = membership;
    return member != null && member.isRegistered();
  }

  private Decision<Ok> admission() {
    Decision<Ok> ownDisk = peers.exchange().checkOwnDisk();
    ClusterBootstrap joining = bootstrap;
    return ownDisk.isRefused() || joining == null ? ownDisk : joining.admission();
  }

  /** Keeps links to all known brokers, if Raft has started. */
  void connect() {
    if (raftStarted) {
      peers.connect();
    }
  }

  /** Whether this broker must give up its leaderships while it keeps running. */
  boolean isDrained() {
    BrokerImage known = broker.image().brokers().get(config.brokerId());
    boolean needsUpgrade = unsupported.metadataProblem() != null;
    // Kafka's clients must use a partition's leader, so they can only follow the leadership.
    boolean lacksAccess = partitions.isCaughtUp() && broker.accessWatch().isBehind();
    return (needsUpgrade || lacksAccess || (known != null && !known.isActive()))
        && !broker.isShuttingDown();
  }

  boolean isRaftStarted() {
    return raftStarted;
  }

  Readiness readiness() {
    return readiness;
  }

  @Override
  public void close() {
    ClusterBootstrap joining = bootstrap;
    if (joining != null) {
      joining.close();
    }
  }
}
