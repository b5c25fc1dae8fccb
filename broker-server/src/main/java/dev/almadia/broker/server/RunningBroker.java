// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.DiskGuard;
import dev.almadia.broker.cluster.membership.BrokerClocks;
import dev.almadia.broker.cluster.membership.ClusterBootstrap;
import dev.almadia.broker.cluster.membership.ClusterMembership;
import dev.almadia.broker.cluster.membership.DamageReports;
import dev.almadia.broker.cluster.membership.DiskRollbackHandler;
import dev.almadia.broker.cluster.membership.LeaderHandover;
import dev.almadia.broker.cluster.membership.MoveCompletionReports;
import dev.almadia.broker.cluster.membership.PeerDirectory;
import dev.almadia.broker.cluster.membership.PeerDiskPositions;
import dev.almadia.broker.cluster.membership.PeerExchange;
import dev.almadia.broker.cluster.membership.Readiness;
import dev.almadia.broker.cluster.membership.UnsupportedReplicas;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.coordinator.GroupMachines;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataListener;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.metadata.core.MetadataStateMachine;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.routing.ImageWaits;
import dev.almadia.broker.routing.LeaderCache;
import dev.almadia.broker.routing.ReplicatedCommands;
import dev.almadia.broker.routing.ViewHub;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.ChecksumChannel;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.PeerChannels;
import dev.almadia.broker.transport.peer.HelloRules;
import dev.almadia.broker.transport.peer.PeerAddresses;
import dev.almadia.broker.transport.peer.PeerContext;
import dev.almadia.broker.transport.peer.PeerFailureDetector;
import dev.almadia.broker.transport.peer.PeerNetwork;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.DiskPosition;
import dev.almadia.internal.v1.DiskRuns;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.link.Leadership;
import dev.almadia.raft.shard.GroupSpec;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.shard.RaftNode;
import dev.almadia.raft.shard.RaftNodeServices;
import dev.almadia.raft.shard.RaftShard;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.RestoredGroup;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of a broker between its ports and its disk: Raft node and its threads, links, metadata,
 * replicas, timers. Made and started by {@code Broker}, which owns the ports, the store and the
 * order in which all of it ends.
 *
 * <p>Who owns what: the shard thread of group 0 owns metadata and {@link PartitionManager}; the
 * timer thread owns {@link ClusterMembership} and {@link DiskGuard}; everything else is for any
 * thread.
 */
public final class RunningBroker implements BrokerContext {
  private static final Logger LOG = LoggerFactory.getLogger(RunningBroker.class);
  private static final int SEND_BYTES_MAX = 3_670_016; // 3.5 MiB, api.md rule 7

  /** One timer for what is looked at regularly: each wake-up of an idle broker costs. */
  private static final long TURN_MS = 100;

  private static final long DISK_TURN_MS = 1000;

  private final BrokerConfig config;
  private final BrokerIdentity identity;
  private final LogStore store;
  private final MeterRegistry meters;
  private final Platform platform;
  private final LeaderCache leaders = new LeaderCache();
  private final ViewHub hub = new ViewHub();
  private final MetadataStateMachine metadata = new MetadataStateMachine();
  private final ImageWaits waits;
  private final PeerDirectory others;
  private final PeerFailureDetector signs;
  private final BrokerClocks clocks;
  private final PeerDiskPositions disks;
  private final PeerExchange exchange;
  private final DiskRollbackHandler putBack;
  private final PeerChannels channels;
  private final PeerNetwork links;
  private final RaftNode node;
  private final Router router;
  private final Forwarder forwarder;
  private final GroupMachines groupMachines = new GroupMachines(this::onView);
  private final PartitionMachines machines;
  private final PartitionManager partitions;
  private final ReplicatedCommands<MetadataStateMachine, MetadataResult> metadataCommands;
  private final DiskGuard disk;
  private final UnsupportedReplicas newerGroups = new UnsupportedReplicas(this);
  private final Readiness readiness;
  // Set once by start, before anybody asks whether the broker is ready.
  private volatile @Nullable ClusterMembership membership;
  // Likewise.
  private volatile @Nullable ClusterBootstrap entry;
  // Set once each by stop, in this order; read by all calls.
  private volatile boolean shuttingDown;
  private volatile boolean stopping;
  // Set once by the timer thread, read by any.
  private volatile boolean takesPart;

  /** What a broker is made of. */
  public record Base(
      BrokerIdentity identity, LogStore store, MeterRegistry meters, Platform platform) {}

  /**
   * Makes everything; nothing runs.
   *
   * @param onFatal hears that nothing may be answered any more: agent and cause
   * @param beginAnew is to set aside what is on the disk, and to start the broker again
   */
  public RunningBroker(
      BrokerConfig config, Base base, BiConsumer<String, Throwable> onFatal, Runnable beginAnew) {
    this.config = config;
    this.identity = base.identity();
    this.store = base.store();
    this.meters = base.meters();
    this.platform = base.platform();
    waits = new ImageWaits(metadata::image, platform.timers());
    others = new PeerDirectory(config, metadata::image);
    signs = new PeerFailureDetector(silentTurns(config), this::endCalls);
    clocks = new BrokerClocks(config.brokerId(), platform.environment(), this::knownBrokers);
    machines = new PartitionMachines(this::onView, groupMachines, this::mayCorrectLogTime);
    channels =
        new PeerChannels(
            brokerId -> signs.isSilent(brokerId) ? null : others.addressOf(brokerId),
            this::openChannel);
    forwarder = new Forwarder(config.brokerId(), platform.ticker(), channels::channelTo);
    disks = new PeerDiskPositions(config.brokerId(), identity, store, drawRun(), platform.reads());
    exchange = new PeerExchange(clocks, disks, forwarder, platform.ticker(), this::recheckLinks);
    putBack =
        new DiskRollbackHandler(
            beginAnew, (int) (2L * config.timing().electionTimeoutMs() / DISK_TURN_MS) + 1);
    InboxRelay relay = new InboxRelay(channels, signs);
    links = platform.links(world(), relay);
    node = new RaftNode(platform.limits(NodeSettings.of(config)), nodeServices(onFatal));
    relay.bind(node);
    router = new Router(config.brokerId(), metadata::image, leaders, node::view);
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
    partitions = new PartitionManager(identity, config.brokerId(), node, machines, leaders);
    metadata.addListener(partitions);
    metadata.addListener(new MetadataChanges());
    metadata.addListener(new CatchUpThrottle(node, config.limits().catchUpBytesPerSecond()));
    readiness = new Readiness(config.brokerId(), identity, readinessParts());
    BrokerMeters.register(meters, node, hub, disk);
    BrokerMeters.register(meters, machines);
  }

  private Readiness.Parts readinessParts() {
    return new Readiness.Parts(
        metadata::image,
        partitions::isCaughtUp,
        () -> {
          ClusterMembership member = membership;
          return member != null && member.isRegistered();
        },
        () -> {
          BrokerError ofDisk = exchange.ownProblem();
          ClusterBootstrap looking = entry;
          return ofDisk == null && looking != null ? looking.problem() : ofDisk;
        },
        this::isStopping,
        disk::refusal,
        newerGroups::metadataProblem);
  }

  private ChecksumChannel openChannel(Endpoint address) {
    return new ChecksumChannel(
        platform.channel(address), Metric.DAMAGED_MESSAGES.counter(meters)::increment);
  }

  private PeerContext world() {
    HelloRules rules =
        new HelloRules(
            new HelloRules.Self(config.brokerId(), identity.incarnation(), this::clusterId),
            metadata::image,
            others::expected,
            exchange);
    return new PeerContext(
        config.brokerId(),
        rules,
        others,
        platform.linkTimers(),
        platform.environment()::nanoTime,
        config.memory().peerQueueBytes());
  }

  private RaftNodeServices nodeServices(BiConsumer<String, Throwable> onFatal) {
    return new RaftNodeServices(
        clocks.environment(),
        store,
        signs.through(links),
        platform.reads(),
        new RaftNodeServices.Callbacks(platform::waker, onFatal::accept, this::onLeaderships));
  }

  /**
   * Starts threads, restores groups, looks for the cluster. The ports are open by now.
   *
   * @param addresses this broker and where it is found; what its software can do is added
   */
  public void start(BrokerRegistration addresses) {
    BrokerRegistration registration =
        addresses.toBuilder().setFeatureLevel(FeatureLevels.NEWEST).build();
    List<RestoredGroup> restored = store.restore();
    RestoredGroup own = null;
    for (RestoredGroup group : restored) {
      own = group.groupId() == MetadataImage.METADATA_GROUP ? group : own;
    }
    LOG.info("found {} groups on disk", restored.size());
    partitions.openRestored(restored, own == null);
    if (own != null) {
      openMetadata(new ClusterBootstrap.Entered(config.brokerId(), GroupConfig.UNKNOWN), own);
    }
    ClusterBootstrap looking =
        new ClusterBootstrap(
            new ClusterBootstrap.Parts(
                identity, disks.runs(), registration, others::seeds, config.initialBrokers()),
            this::openChannel,
            platform.ticker(),
            own == null ? how -> openMetadata(how, null) : null);
    entry = looking;
    others.learnFrom(looking);
    ClusterMembership member =
        new ClusterMembership(
            new ClusterMembership.Parts(this, identity, router, forwarder),
            registration,
            thrown -> LOG.error("cannot record the cluster: {}", thrown.getMessage()));
    membership = member;
    LeaderHandover draining =
        new LeaderHandover(this, brokerId -> image().isActive(brokerId), true);
    LeaderHandover relieving =
        new LeaderHandover(this, brokerId -> image().isActive(brokerId), false);
    MoveCompletionReports settling = new MoveCompletionReports(this, router, forwarder);
    everyMillis(
        TURN_MS,
        () -> {
          listen();
          disk.look();
          node.setFull(disk.isLow());
          looking.turn(member.isRegistered(), followsMetadataLeader());
          takePart(looking);
          member.turn();
          if (isDrained()) {
            boolean unused = draining.turn();
          } else if (disk.isLow() && !stopping) {
            // Who has room goes on to take records.
            boolean unused = relieving.turn();
          }
          settling.turn();
        });
    DamageReports damage = new DamageReports(this, leaders::leaderOf, forwarder);
    everyMillis(
        DISK_TURN_MS,
        () -> {
          disk.measure();
          exchange.turn(connected());
          judgeDisk(looking);
          damage.learn(store.harmedReplicas());
          damage.turn(partitions.damaged(), partitions::isVoting);
          newerGroups.turn(partitions.newer());
        });
  }

  /**
   * Runs the groups and connects, when the others have been asked. Before that nothing here votes,
   * leads or writes: the disk may have forgotten votes, and that its groups have other members.
   */
  private void takePart(ClusterBootstrap looking) {
    if (!takesPart && looking.mayTakePart()) {
      takesPart = true;
      platform.start(node.agents());
      connect();
    }
  }

  /** All brokers; none as long as metadata may be older than what the disk holds. */
  private Set<Integer> knownBrokers() {
    return partitions.isCaughtUp() ? image().brokers().keySet() : Set.of();
  }

  private Set<Integer> connected() {
    Set<Integer> others = new TreeSet<>(image().brokers().keySet());
    others.removeIf(brokerId -> !links.isConnected(brokerId));
    return others;
  }

  /** Others may have said that the disk was put back to an older state. */
  private void judgeDisk(ClusterBootstrap looking) {
    BrokerError told = looking.problem();
    if (told != null) {
      exchange.refused(told);
    }
    BrokerError problem = exchange.ownProblem();
    if (problem != null) {
      links.recheck();
      putBack.turn(problem, looking.neededFor(), disk.space());
    }
  }

  private void recheckLinks() {
    links.recheck();
  }

  private boolean mayCorrectLogTime() {
    return clocks.isSteady() && Features.isUsed(Feature.LOG_TIME_CORRECTION, image());
  }

  /** Tells this start from all others of the disk. */
  private long drawRun() {
    long bits = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      bits = bits << Byte.SIZE | platform.environment().random(1 << Byte.SIZE);
    }
    return bits;
  }

  /** Half an election timeout more than Raft needs to notice: by then another broker may lead. */
  private static int silentTurns(BrokerConfig config) {
    return (int) (config.timing().electionTimeoutMs() * 3L / 2 / TURN_MS);
  }

  /** Those to a broker that fell silent. */
  private void endCalls(int brokerId) {
    channels.end(brokerId);
  }

  private void listen() {
    List<Integer> known = new ArrayList<>(image().brokers().keySet());
    // Before it is one of them it has nothing to serve.
    boolean isMember = known.remove(Integer.valueOf(config.brokerId()));
    signs.turn(isMember ? known : List.of(), links);
  }

  /** Whether this broker is not to lead. */
  private boolean isDrained() {
    BrokerImage known = image().brokers().get(config.brokerId());
    boolean isLost = newerGroups.metadataProblem() != null;
    return (isLost || (known != null && !known.isActive())) && !shuttingDown;
  }

  private synchronized void connect() {
    if (takesPart) {
      links.connectTo(others.wanted());
    }
  }

  /**
   * Starts this broker's replica of the metadata group.
   *
   * @param restored what its disk has of it; null if it has just come into the cluster
   */
  private void openMetadata(ClusterBootstrap.Entered how, @Nullable RestoredGroup restored) {
    connect();
    List<Integer> voters = how.config().voters();
    node.open(
        new GroupSpec(
            MetadataImage.METADATA_GROUP,
            how.selfId(),
            how.config(),
            true,
            !voters.isEmpty() && voters.get(0) == how.selfId(),
            metadata),
        restored);
  }

  private void everyMillis(long periodMs, Runnable task) {
    var unused =
        platform
            .timers()
            .scheduleWithFixedDelay(
                () -> {
                  try {
                    task.run();
                  } catch (RuntimeException e) {
                    // An executor would silently never run it again.
                    LOG.error("a periodic task failed", e);
                  }
                },
                0,
                periodMs,
                TimeUnit.MILLISECONDS);
  }

  private String clusterId() {
    String recorded = identity.clusterId();
    return recorded.isEmpty() ? metadata.image().clusterId() : recorded;
  }

  /** Shard threads. */
  private void onView(GroupView view) {
    leaders.learn(view);
    hub.publish(view);
  }

  /** Threads of links. */
  private void onLeaderships(int fromBroker, List<Leadership> news) {
    news.forEach(leadership -> leaders.learn(fromBroker, leadership));
  }

  /** What else follows the metadata. Shard thread of group 0. */
  private final class MetadataChanges implements MetadataListener {
    @Override
    public void imageChanged(MetadataImage before, MetadataImage after) {
      if (!before.brokers().equals(after.brokers())) {
        connect();
        links.recheck();
      }
      waits.changed(after);
    }

    @Override
    public void viewChanged(GroupView view) {
      onView(view);
      waits.changed(metadata.image());
    }
  }

  @Override
  public Decision<Ok> checkServing() {
    BrokerError refusal = readiness.refusal();
    return refusal == null ? Decision.ok() : Decision.refuse(refusal);
  }

  /** Why a method of the public API is refused at the moment; null if it is not. */
  public @Nullable BrokerError refusalOf(String method) {
    return readiness.refusalOf(method);
  }

  /** Whether the broker is a member of the cluster and may serve. */
  public boolean isReady() {
    return !shuttingDown && readiness.isReady();
  }

  /** Whether the own replica of the metadata group has a leader: what others tell may be old. */
  private boolean followsMetadataLeader() {
    GroupView view = node.view(MetadataImage.METADATA_GROUP);
    return view != null && view.leaderId() != 0;
  }

  /** Whether the metadata group has a leader, as far as known here. */
  public boolean hasMetadataLeader() {
    return router.leaderOf(MetadataImage.METADATA_GROUP).brokerId() != 0;
  }

  /** Sends clients elsewhere from now on, and still serves them. */
  public void beginShutdown() {
    shuttingDown = true;
  }

  /** Refuses new calls from now on. */
  public void beginStop() {
    shuttingDown = true;
    stopping = true;
  }

  /** Hands leaders to the best followers; blocks until done, at most so long. */
  public void handOver(long millisMax) {
    if (!StopWait.until(newHandOver()::turn, millisMax)) {
      LOG.warn("not all groups could be handed over in time");
    }
  }

  /** The same in steps, for one who must not block. */
  public LeaderHandover newHandOver() {
    return new LeaderHandover(this, brokerId -> true, true);
  }

  /** Ends groups in order: proposals hear of it. Blocks until the shards are through. */
  public void stopGroups() {
    beginStopGroups();
    boolean unused = StopWait.until(this::groupsStopped, config.timing().stopMs());
  }

  /** The same without waiting. */
  public void beginStopGroups() {
    node.stop();
  }

  /** Whether all groups have ended. */
  public boolean groupsStopped() {
    return !takesPart || node.shards().stream().allMatch(RaftShard::isStopped);
  }

  /** Ends the links to other brokers; calls that they forward are still served. */
  public void closeLinks() {
    links.close();
  }

  /** Ends links, threads and timers. Nothing runs afterwards; the store may be closed. */
  public void close() {
    ClusterBootstrap looking = entry;
    if (looking != null) {
      looking.close();
    }
    links.close();
    channels.close();
    platform.close();
  }

  /** One line per group, for the log of a broker that has to die. */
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

  /** Raft itself, for those who watch it. */
  public RaftNode node() {
    return node;
  }

  /** The metadata as this broker has applied them, with revision. */
  public MetadataStateMachine metadata() {
    return metadata;
  }

  /** What replicas of coordinators know of consumer groups. */
  public GroupMachines groupMachines() {
    return groupMachines;
  }

  /** Links, for the internal port. */
  public PeerNetwork links() {
    return links;
  }

  /** Where the other brokers are. */
  public PeerAddresses addresses() {
    return others;
  }

  /** Decides where calls go. */
  public Router router() {
    return router;
  }

  /** Sends calls on. */
  public Forwarder forwarder() {
    return forwarder;
  }

  /** Waits for own metadata. */
  public ImageWaits waits() {
    return waits;
  }

  /** Free space. */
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
  public RaftGroups groups() {
    return node;
  }

  @Override
  public LogStore store() {
    return store;
  }

  @Override
  public MetadataImage image() {
    return metadata.image();
  }

  @Override
  public LeaderTable leaders() {
    return leaders;
  }

  @Override
  public @Nullable ManagedChannel channelTo(int brokerId) {
    return channels.channelTo(brokerId);
  }

  @Override
  public boolean isReachable(int brokerId) {
    return brokerId == config.brokerId() || links.isConnected(brokerId);
  }

  @Override
  public boolean isCutOff() {
    return signs.isCutOff();
  }

  @Override
  public Executor readPool() {
    return platform.reads();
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
    return disks.forgottenRound(brokerId, incarnation, disk);
  }

  @Override
  public boolean isPutBack(int brokerId) {
    return exchange.isPutBack(brokerId);
  }

  @Override
  public CompletableFuture<Void> rememberDisk(DiskPosition position) {
    return disks.remember(position);
  }

  @Override
  public Deadline.Ticker ticker() {
    return platform.ticker();
  }

  @Override
  public int random(int bound) {
    return platform.environment().random(bound);
  }

  @Override
  public AutoCloseable onViewChange(long groupId, Consumer<GroupView> listener) {
    return hub.listen(groupId, listener);
  }

  @Override
  public CompletableFuture<MetadataResult> proposeMetadata(MetadataCommand command) {
    return metadataCommands.propose(
        MetadataImage.METADATA_GROUP, command.getSerializedSize(), unused -> command.toByteArray());
  }

  @Override
  public int maxSendBytes() {
    return SEND_BYTES_MAX;
  }

  @Override
  public int producersPerPartitionMax() {
    return config.limits().maxProducersPerPartition();
  }

  @Override
  public int recordIdsPerPartitionMax() {
    return config.limits().maxRecordIdsPerPartition();
  }

  @Override
  public long loggedBytes(long groupId) {
    return machines.loggedBytes(groupId);
  }

  @Override
  public Decision<Ok> checkWritable() {
    BrokerError refusal = disk.refusal();
    return refusal == null ? Decision.ok() : Decision.refuse(refusal);
  }

  @Override
  public boolean isShuttingDown() {
    return shuttingDown;
  }

  @Override
  public boolean isLeaving() {
    return shuttingDown || isDrained();
  }

  @Override
  public boolean isStopping() {
    return stopping;
  }
}
