// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.DiskGuard;
import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.cluster.core.health.RepairHints;
import dev.almadia.broker.cluster.membership.ClusterBootstrap;
import dev.almadia.broker.cluster.membership.ClusterMembership;
import dev.almadia.broker.cluster.membership.DiskRollbackHandler;
import dev.almadia.broker.cluster.membership.LevelFloor;
import dev.almadia.broker.cluster.membership.MetadataRebuild;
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
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.partition.core.repair.DamageTexts;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.shard.GroupSpec;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.RestoredGroup;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings this broker into its cluster, keeps it registered, and knows whether it may serve.
 *
 * <p>{@link BrokerDuties} takes its turns on the timer thread. Any thread may query the state.
 */
final class Membership implements Readiness.Facts, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

  private final RunningBroker broker;
  private final BrokerConfig config;
  private final Platform platform;
  private final PeerConnections peers;
  private final PartitionManager partitions;
  private final DiskGuard disk;
  private final DiskRollbackHandler rollback;
  private final MetadataRebuild rebuild;
  private final LevelFloor floor;
  private final UnsupportedReplicas unsupported;
  private final Readiness readiness;

  // Set once by start, read by any thread.
  private volatile @Nullable ClusterMembership membership;
  private volatile @Nullable ClusterBootstrap bootstrap;

  // Set once by the timer thread, read by any thread.
  private volatile boolean raftStarted;

  /** The components that the membership and the duties work on. */
  record Parts(
      Platform platform,
      PeerConnections peers,
      PartitionManager partitions,
      DiskGuard disk,
      RepairNote repairs) {}

  Membership(
      RunningBroker broker, BrokerConfig config, Parts parts, RunningBroker.Restarts restarts) {
    this.broker = broker;
    this.config = config;
    this.platform = parts.platform();
    this.peers = parts.peers();
    this.partitions = parts.partitions();
    this.disk = parts.disk();
    rollback =
        new DiskRollbackHandler(
            restarts.empty(),
            (int) (2L * config.timing().electionTimeoutMs() / BrokerDuties.DISK_TURN_MS) + 1);
    rebuild =
        new MetadataRebuild(
            broker,
            new MetadataRebuild.Parts(
                parts.repairs(),
                peers.forwarder(),
                partitions::isCaughtUp,
                partitions::freeze,
                restarts.withData()));
    floor =
        new LevelFloor(
            broker,
            new LevelFloor.Parts(
                broker.router(),
                broker.forwarder(),
                partitions::isCaughtUp,
                peers.rules().levels()));
    unsupported = new UnsupportedReplicas(broker);
    readiness = new Readiness(config.brokerId(), broker.identity(), this, floor);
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
    membership =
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
  }

  /** Takes the next step of entering the cluster. Timer thread, after the start. */
  void turn() {
    joining().turn(isRegistered(), followsMetadataLeader());
    startRaftWhenAdmitted(joining());
    Objects.requireNonNull(membership).turn();
    floor.turn();
  }

  private ClusterBootstrap joining() {
    return Objects.requireNonNull(bootstrap);
  }

  /** The life that the leader expects of the local metadata replica; 0 if unknown. */
  int metadataLife() {
    return joining().metadataLife();
  }

  /** Whether the local metadata replica is out of service, or cannot read its next entry. */
  boolean isMetadataDamaged() {
    return rebuild.problem() != null || broker.raft().isBlocked(MetadataImage.METADATA_GROUP);
  }

  /** Takes the next step of replacing the local metadata replica, if it needs one. Timer thread. */
  void rebuildMetadata() {
    int leader = joining().leaderOfOthers();
    rebuild.turn(
        leader != 0 ? leader : broker.router().leaderOf(MetadataImage.METADATA_GROUP).brokerId(),
        metadataLife());
  }

  /** Logs the replicas that need a newer version. Timer thread. */
  void reportUnsupported() {
    unsupported.turn(partitions.newer());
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

  /** Acts when another broker has reported that this disk was rolled back. Timer thread. */
  void handleRollback() {
    ClusterBootstrap joining = joining();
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

  @Override
  public Obstacles.Metadata metadata() {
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

  @Override
  public boolean isRegistered() {
    ClusterMembership member = membership;
    return member != null && member.isRegistered();
  }

  @Override
  public Decision<Ok> admission() {
    Decision<Ok> ownDisk = peers.exchange().checkOwnDisk();
    ClusterBootstrap joining = bootstrap;
    return ownDisk.isRefused() || joining == null ? ownDisk : joining.admission();
  }

  @Override
  public MetadataImage image() {
    return broker.image();
  }

  @Override
  public boolean isCaughtUp() {
    return partitions.isCaughtUp();
  }

  @Override
  public boolean isStopping() {
    return broker.isStopping();
  }

  @Override
  public Decision<Ok> checkDisk() {
    return disk.checkWrite();
  }

  @Override
  public @Nullable String newerMetadata() {
    return unsupported.metadataProblem();
  }

  @Override
  public @Nullable Obstacle outdatedAccess() {
    return broker.accessWatch().obstacle();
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
    boolean needsUpgrade = unsupported.metadataProblem() != null || floor.leavesServingToOthers();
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
