// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.cluster.DiskGuard;
import dev.almadia.broker.cluster.HeardEnds;
import dev.almadia.broker.cluster.MetadataShares;
import dev.almadia.broker.cluster.StateTransfers;
import dev.almadia.broker.cluster.WaitingBrokers;
import dev.almadia.broker.cluster.membership.AccessWatch;
import dev.almadia.broker.cluster.membership.BrokerClocks;
import dev.almadia.broker.cluster.membership.LeaderHandover;
import dev.almadia.broker.cluster.membership.LoneReplicas;
import dev.almadia.broker.cluster.membership.Readiness;
import dev.almadia.broker.cluster.membership.RepairNote;
import dev.almadia.broker.cluster.membership.SecurityState;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.coordinator.CoordinatorCapacities;
import dev.almadia.broker.coordinator.CoordinatorMachines;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataListener;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.metadata.core.MetadataStateMachine;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metrics.Measurements;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.LocalSegments;
import dev.almadia.broker.partition.read.SharedPolls;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.routing.ImageWaits;
import dev.almadia.broker.routing.LeaderCache;
import dev.almadia.broker.routing.MetadataBarrier;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.routing.ReplicatedCommands;
import dev.almadia.broker.routing.ViewHub;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.SecurityRuntime;
import dev.almadia.broker.security.audit.AuditLog;
import dev.almadia.broker.security.auth.Authenticator;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.peer.PeerAddresses;
import dev.almadia.broker.transport.peer.PeerNetwork;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.DiskRuns;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.link.DiskReport;
import dev.almadia.raft.link.Leadership;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.shard.RaftNode;
import dev.almadia.raft.shard.RaftNodeServices;
import dev.almadia.raft.shard.RaftShard;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.SecurityMode;
import io.grpc.Context;
import io.grpc.Deadline;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires the components between a broker's ports and its disk, and offers them to the services as
 * {@link ControlContext}. {@link PeerConnections} reaches the other brokers, {@link Membership}
 * enters the cluster, and {@link BrokerDuties} runs the periodic duties. {@link Broker} owns the
 * ports, the store and the order of a stop.
 *
 * <p>The shard thread of the metadata group owns the metadata and {@link PartitionManager}. The
 * timer thread owns the membership and the duties, and the space thread {@link DiskGuard}. Any
 * thread may use the rest.
 */
public final class RunningBroker implements ControlContext {
  private static final Logger LOG = LoggerFactory.getLogger(RunningBroker.class);

  private final BrokerConfig config;
  private final BrokerIdentity identity;
  private final LogStore store;
  private final MeterRegistry meters;
  private final Platform platform;
  private final MemoryBounds memory;
  private final LeaderCache leaders = new LeaderCache();
  private final ViewHub hub = new ViewHub();
  private final MetadataStateMachine metadata = new MetadataStateMachine();
  private final Measurements measurements = Measurements.of(metadata::image);
  private final HeardEnds heardEnds = new HeardEnds();
  private final ImageWaits waits;
  private final WaitingBrokers waiting;
  private final BrokerClocks clocks;
  private final PeerConnections peers;
  private final RaftNode node;
  private final Router router;
  private final CoordinatorMachines coordinatorMachines;
  private final ReadPool readPool;
  private final LocalPartitions partitions;
  private final PartitionManager manager;
  private final ReplicatedCommands<MetadataStateMachine, MetadataResult> metadataCommands;
  private final MetadataShares metadataShares;
  private final DiskGuard disk;
  private final DiskWatch diskWatch;
  private final Membership.Parts memberParts;
  private final Membership membership;
  private final Readiness readiness;
  private final SecurityState securityState;
  private final AccessWatch accessWatch;
  private final Authenticator authenticator;
  private final AuditLog audit;
  private final Quotas quotas;
  private final AccessControl access;
  private final Forwarder forwarder;
  private final MetadataBarrier barrier;
  // Set once each by stop, in this order; read by all calls.
  private volatile boolean shuttingDown;
  private volatile boolean stopping;

  /** The resources that a broker runs on. */
  public record Base(
      BrokerIdentity identity,
      LogStore store,
      SegmentFiles segments,
      MeterRegistry meters,
      Platform platform) {}

  /**
   * The ways to end the broker and start it again.
   *
   * @param empty sets the data on the disk aside first
   * @param withData keeps the data
   */
  public record Restarts(Runnable empty, Runnable withData) {}

  /**
   * Creates the components without starting them.
   *
   * @param onFatal called with agent and cause when the broker must stop responding
   */
  public RunningBroker(
      BrokerConfig config, Base base, BiConsumer<String, Throwable> onFatal, Restarts restarts) {
    this.config = config;
    memory = new MemoryBounds(config.brokerId(), config.memory());
    coordinatorMachines = new CoordinatorMachines(this::onView, new CoordinatorCapacities(memory));
    this.identity = base.identity();
    TimedReads reads = new TimedReads(base.platform().environment()::nanoTime);
    this.store = reads.of(LogStore.class, base.store());
    this.meters = base.meters();
    this.platform = base.platform();
    waiting = new WaitingBrokers(platform.ticker());
    waits = new ImageWaits(metadata::image, platform.timers());
    clocks = new BrokerClocks(config.brokerId(), platform.environment(), this::knownBrokers);

    peers = new PeerConnections(config, base, metadata::image, clocks, memory);
    node = new RaftNode(platform.limits(NodeSettings.of(config)), nodeServices(onFatal));
    peers.deliverTo(node);
    diskWatch =
        new DiskWatch(
            config.brokerId(),
            config.timing().diskStallLimitMs(),
            new DiskWatch.Parts(platform, peers, node, reads, store),
            onFatal);
    diskWatch.register(meters);
    readPool =
        new ReadPool(
            config.brokerId(),
            diskWatch::executeRead,
            new FairShares(config.threads().readQueueMax()));
    router = new Router(config.brokerId(), metadata::image, leaders, node::view, this::isRestoring);
    disk = new DiskGuard(config.brokerId(), store, config.limits().diskReserveBytes());
    metadataCommands =
        new ReplicatedCommands<>(
            config.brokerId(),
            node,
            new ReplicatedCommands.Target<>(
                MetadataStateMachine.class,
                EntryKind.DATA,
                Router.METADATA,
                MetadataImage.METADATA_GROUP,
                MetadataStateMachine::resultOf));
    partitions =
        new LocalPartitions(
            this,
            new LocalPartitions.Parts(
                store,
                new LocalSegments(
                    this,
                    reads.of(SegmentFiles.class, base.segments()),
                    platform.segmentLimits(),
                    new Bucket(this, platform.objects(), config.objects())),
                router,
                disk::checkWrite,
                this::onView,
                clocks::isSteady),
            new LocalPartitions.Limits(
                config.limits().maxProducersPerPartition(),
                config.limits().maxRecordIdsPerPartition()));
    RepairNote repairs = new RepairNote(identity);
    manager = new PartitionManager(this, partitions, coordinatorMachines, leaders, repairs);
    securityState = new SecurityState(config, identity, platform.tls(), this::replayedImage);
    accessWatch = new AccessWatch(this, securityState, peers.exchange().access());
    SecurityRuntime runtime =
        new SecurityRuntime(this::wallMillis, this::nanoTime, platform.timers(), meters);
    authenticator =
        new Authenticator(
            config.security().jwt(), () -> image().access(), this::rightsBarrier, runtime);
    audit = new AuditLog(runtime);
    quotas = new Quotas(this::quotaOf, runtime);
    access = newAccessControl();
    forwarder = peers.forwarder().withCallers(access);
    barrier = new MetadataBarrier(this, router, forwarder);
    metadataShares =
        new MetadataShares(memory, config.limits().maxPartitions(), this::appendMetadata);
    metadata.addListener(metadataShares);
    metadata.addListener(manager);
    metadata.addListener(new MetadataObserver());
    metadata.addListener(new CatchUpThrottle(node, config.limits().catchUpBytesPerSecond()));
    memberParts = new Membership.Parts(platform, peers, manager, disk, repairs);
    membership = new Membership(this, config, memberParts, restarts);
    readiness = membership.readiness();
    BrokerMeters.register(meters, node, hub, disk);
    BrokerMeters.register(meters, memory);

    Metric.LEADER_CHANGES.read(meters, leaders, LeaderCache::changeCount);
  }

  private AccessControl newAccessControl() {
    return new AccessControl(
        config.brokerId(),
        config.security(),
        new AccessControl.State(
            metadata::image,
            accessWatch::mode,
            securityState::isCurrent,
            accessWatch::isOutdated,
            platform.tls()::acceptedCas),
        authenticator,
        audit);
  }

  /** Only enforced security refuses credentials, and a replay has a retryable error of its own. */
  private CompletableFuture<Ok> rightsBarrier() {
    return access.isEnforced() && access.isReplayed()
        ? barrier.await(Context.current().getDeadline())
        : CompletableFuture.completedFuture(Ok.OK);
  }

  private RaftNodeServices nodeServices(BiConsumer<String, Throwable> onFatal) {
    return new RaftNodeServices(
        clocks.environment(),
        store,
        peers.raftLinks(),
        platform.reads(),
        StateTransfers.pieces(this, peers.forwarder(), platform.statePieceBytes()),
        new RaftNodeServices.Callbacks(platform::waker, onFatal::accept, this::onLeaderships));
  }

  /**
   * Opens the restored Raft groups and starts to look for the cluster. The ports must be open.
   *
   * @param addresses this broker's id and addresses; only the simulator names a feature level
   */
  public void start(
      BrokerRegistration addresses, List<RestoredGroup> restored, LoneReplicas.Rewinder rewinder) {
    BrokerRegistration registration =
        addresses.getFeatureLevel() > 0
            ? addresses
            : addresses.toBuilder().setFeatureLevel(FeatureLevels.NEWEST).build();
    RestoredGroup own = null;
    for (RestoredGroup raftGroup : restored) {
      own = raftGroup.groupId() == MetadataImage.METADATA_GROUP ? raftGroup : own;
    }
    BrokerDuties duties = new BrokerDuties(this, membership, memberParts, rewinder);
    LOG.info("found {} Raft groups on disk", restored.size());
    manager.openRestored(restored, own == null);
    membership.start(registration, own);
    duties.start();
  }

  private @Nullable MetadataImage replayedImage() {
    return manager.isCaughtUp() ? image() : null;
  }

  /** All broker ids; empty until the metadata is replayed. */
  private Set<Integer> knownBrokers() {
    return manager.isCaughtUp() ? image().brokers().keySet() : Set.of();
  }

  private boolean isRestoring(long raftGroupId) {
    return partitions.get(raftGroupId).restoring() != null;
  }

  /** Runs on shard threads. */
  private void onView(GroupView view) {
    leaders.learn(view);
    hub.publish(view);
  }

  /** Runs on the threads of the links. */
  private void onLeaderships(int fromBroker, List<Leadership> news) {
    news.forEach(leadership -> leaders.learn(fromBroker, leadership));
  }

  /** Updates links, the leader cache and waiting calls. Shard thread of the metadata group. */
  private final class MetadataObserver implements MetadataListener {
    @Override
    public void imageChanged(ImageDiff diff) {
      if (!diff.before().brokers().equals(diff.after().brokers())) {
        membership.connect();
        peers.recheckLinks();
      }
      measurements.traffic().removeDeletedTopics(diff);
      waits.changed(diff.after());
    }

    @Override
    public void viewChanged(GroupView view) {
      onView(view);
      waits.changed(metadata.image());
    }
  }

  @Override
  public Decision<Ok> checkServing() {
    return readiness.check();
  }

  /** Checks whether a method of the public API may be called now. */
  public Decision<Ok> checkMethod(String method) {
    return readiness.checkMethod(method);
  }

  /** Whether the broker is a member of the cluster and may serve. */
  public boolean isReady() {
    return !shuttingDown && readiness.isReady();
  }

  /** Whether the metadata group has a leader, as far as known here. */
  public boolean hasMetadataLeader() {
    return router.leaderOf(MetadataImage.METADATA_GROUP).brokerId() != 0;
  }

  /** Starts to redirect clients, but still serves them. */
  public void beginShutdown() {
    shuttingDown = true;
  }

  /** Refuses new calls from now on. */
  public void beginStop() {
    shuttingDown = true;
    stopping = true;
  }

  /** Creates the handover of all leaderships for a stop. The caller drives its turns. */
  public LeaderHandover newHandOver() {
    return LeaderHandover.beforeStop(this);
  }

  /** Starts to stop the Raft groups, which fails their pending proposals. Does not block. */
  public void beginStopRaft() {
    node.stop();
  }

  /** Whether all Raft groups have stopped. */
  public boolean isRaftStopped() {
    return !membership.isRaftStarted() || node.shards().stream().allMatch(RaftShard::isStopped);
  }

  /** Ends the links to other brokers; calls that they forward are still served. */
  public void closeLinks() {
    peers.links().close();
  }

  /** Ends links, threads and timers. Nothing runs afterwards; the store may be closed. */
  public void close() {
    membership.close();
    peers.close();
    platform.close();
    authenticator.close();
    audit.flush();
  }

  /** One line per Raft group, to be logged after a fatal error. */
  public List<String> stateDump(int linesMax) {
    List<String> lines = new ArrayList<>();
    for (GroupView view : node.views()) {
      if (lines.size() == linesMax) {
        break;
      }
      lines.add(view.toString());
    }
    return lines;
  }

  public RaftNode node() {
    return node;
  }

  /** The state machine of the metadata group. */
  public MetadataStateMachine metadata() {
    return metadata;
  }

  /** The state machines of the local coordinator replicas. */
  public CoordinatorMachines coordinatorMachines() {
    return coordinatorMachines;
  }

  public LocalPartitions partitions() {
    return partitions;
  }

  ScheduledExecutorService segmentThread() {
    return platform.segmentThread();
  }

  double processorLoad() {
    return platform.processorLoad();
  }

  SharedPolls.Limits sharedPollLimits() {
    return platform.sharedPollLimits();
  }

  MirrorSource openSource(Mirror mirror) {
    return platform.openSource(mirror);
  }

  public PeerNetwork links() {
    return peers.links();
  }

  /** The addresses of the other brokers. */
  public PeerAddresses addresses() {
    return peers.directory();
  }

  public Router router() {
    return router;
  }

  public Forwarder forwarder() {
    return forwarder;
  }

  /** Lets calls wait for the local metadata. */
  public ImageWaits waits() {
    return waits;
  }

  public BrokerTls tls() {
    return platform.tls();
  }

  public Authenticator authenticator() {
    return authenticator;
  }

  public AuditLog audit() {
    return audit;
  }

  /** The principals' use of this broker. */
  public Quotas quotas() {
    return quotas;
  }

  private @Nullable PrincipalQuota quotaOf(String principal) {
    AccessImage rights = image().access();
    return rights.mode() == SecurityMode.SECURITY_MODE_OFF ? null : rights.quotaOf(principal);
  }

  SecurityState securityState() {
    return securityState;
  }

  AccessWatch accessWatch() {
    return accessWatch;
  }

  DiskWatch diskWatch() {
    return diskWatch;
  }

  @Override
  public @Nullable DiskReport diskOf(int brokerId) {
    return diskWatch.reportOf(brokerId);
  }

  public DiskGuard disk() {
    return disk;
  }

  @Override
  public int brokerId() {
    return config.brokerId();
  }

  @Override
  public BrokerIdentity identity() {
    return identity;
  }

  @Override
  public RaftGroups raft() {
    return node;
  }

  LogStore store() {
    return store;
  }

  @Override
  public MetadataImage image() {
    return metadata.image();
  }

  @Override
  public CompletableFuture<Ok> metadataBarrier(@Nullable Deadline deadline) {
    return barrier.await(deadline);
  }

  /** The known leader of each Raft group. */
  public LeaderCache leaders() {
    return leaders;
  }

  @Override
  public boolean isReachable(int brokerId) {
    return brokerId == config.brokerId() || peers.links().isConnected(brokerId);
  }

  @Override
  public boolean isCutOff() {
    return peers.isCutOff() || diskWatch.isStalled();
  }

  @Override
  public ReadPool readPool() {
    return readPool;
  }

  @Override
  public ScheduledExecutorService timers() {
    return platform.timers();
  }

  @Override
  public MeterRegistry meters() {
    return meters;
  }

  @Override
  public Measurements measurements() {
    return measurements;
  }

  @Override
  public long wallMillis() {
    return clocks.appendMillis();
  }

  @Override
  public long machineMillis() {
    return platform.environment().wallMillis();
  }

  @Override
  public long agingMillis(long limitMs) {
    return clocks.agingMillis(limitMs);
  }

  @Override
  public long forgottenRound(int brokerId, String incarnation, DiskRuns disk) {
    return peers.disks().forgottenRound(brokerId, incarnation, disk);
  }

  @Override
  public boolean hasStoreInData() {
    return config.objects().address().isIn(config.data());
  }

  @Override
  public String linkedDisk(int brokerId) {
    return peers.rules().linkedDisk(brokerId);
  }

  @Override
  public @Nullable PeerHello invitation() {
    return peers.rules().invitation();
  }

  @Override
  public HeardEnds heardEnds() {
    return heardEnds;
  }

  @Override
  public WaitingBrokers waiting() {
    return waiting;
  }

  @Override
  public @Nullable Obstacle obstacle() {
    return readiness.obstacle();
  }

  @Override
  public Deadline.Ticker ticker() {
    return platform.ticker();
  }

  @Override
  public MemoryBounds memory() {
    return memory;
  }

  @Override
  public AccessControl access() {
    return access;
  }

  @Override
  public byte[] secureRandom(int bytes) {
    return platform.secureRandom(bytes);
  }

  @Override
  public int random(int bound) {
    return platform.environment().random(bound);
  }

  @Override
  public AutoCloseable onViewChange(long raftGroupId, Consumer<GroupView> listener) {
    return hub.listen(raftGroupId, listener);
  }

  @Override
  public MetadataShares metadataShares() {
    return metadataShares;
  }

  private CompletableFuture<MetadataResult> appendMetadata(MetadataCommand command) {
    return metadataCommands.propose(
        MetadataImage.METADATA_GROUP, command.getSerializedSize(), _ -> command.toByteArray());
  }

  @Override
  public boolean isShuttingDown() {
    return shuttingDown;
  }

  @Override
  public boolean isLeaving() {
    return shuttingDown || membership.isDrained() || diskWatch.isStalled();
  }

  @Override
  public boolean isStopping() {
    return stopping;
  }
}
