// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.HttpAccess;
import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.MetadataListener;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.server.BrokerServices;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.simulation.check.BrokerWatch;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.disk.SimLogStore;
import dev.almadia.simulation.disk.SimSegments;
import dev.almadia.simulation.disk.StoredGroup;
import dev.almadia.simulation.kernel.SimClock;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.net.SimServer;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One machine of the cluster: its disk, its clock and, while one runs, a broker process. The broker
 * is production code on a simulated platform.
 */
public final class SimBroker implements BrokerWatch {
  /** The longest timeout of a transaction, and so also the default. */
  public static final int TRANSACTION_MILLIS_MAX = 5_000;

  /** Short, so that runs reach it. */
  public static final int STALL_LIMIT_MILLIS = 20_000;

  /** Frequent, so that runs find their damage. */
  public static final BrokerConfig.Scrub SCRUB = new BrokerConfig.Scrub(20_000, 16 << 20);

  private static final int CALLS_MAX = 10_000;
  private static final long DISK_RESERVE_BYTES = 1 << 20;
  private static final long SEGMENT_BYTES_PER_SECOND = 2 << 20;
  private static final long HAND_OVER_MILLIS = 5_000;
  private static final long CALLS_MILLIS = 2_000;
  private static final long STOP_TURN_MILLIS = 20;
  private static final long DRAIN_MILLIS = 1_000;
  private static final String HELD = "almadia.produce.held.bytes";
  private static final String OLDEST_KAFKA = "almadia.transaction.oldest.kafka.seconds";
  private static final String REPAIRED = "almadia.repaired.entries";

  private final SimWorld world;
  private final int id;
  private final List<SimDisk> disks = new ArrayList<>();
  private final SimClock clock;
  private final MachineSpeed speed;
  private final SimRandom random;
  private SimDisk disk;
  private Deployment deployment;
  private int lives;
  private Map<String, Long> bounds = Map.of();
  private long groupExpiryMillis;
  private int featureLevel = FeatureLevels.NEWEST;
  private BrokerConfig.Scrub scrub = SCRUB;
  private BrokerConfig.Timing timing =
      new BrokerConfig.Timing(50, 1_500, 150, (int) HAND_OVER_MILLIS, STALL_LIMIT_MILLIS, 0);
  private long resumedNanos;
  private @Nullable Life life;
  private boolean isKeptDown;

  private @Nullable String refusal;

  /** The state of one broker process. */
  private record Life(
      SimProcess process,
      SimPlatform platform,
      SimLogStore store,
      RunningBroker running,
      BrokerServices services,
      MeterRegistry meters,
      List<SimServer> servers) {}

  SimBroker(SimWorld world, int id, Deployment deployment, SimDisk disk) {
    this.world = world;
    this.id = id;
    this.deployment = deployment;
    this.disk = disk;
    this.speed = new MachineSpeed(world.options());
    this.random = world.random().split("broker", id);
    int drift = world.options().clockDriftPpmMax();
    this.clock = new SimClock(random.between(-drift, drift), random.below(1L << 40));
    mount(disk);
  }

  /** Gives the broker, which must be down, this disk. The last one keeps its content. */
  public void mount(SimDisk other) {
    if (!disks.contains(other)) {
      disks.add(other);
      other.watch(new DiskChecks(other, world.invariants()));
      other.segments().watch(new SegmentWatcher());
    }
    disk = other;
  }

  /** All disks that it has had, oldest first. */
  public List<SimDisk> disks() {
    return List.copyOf(disks);
  }

  @Override
  public int id() {
    return id;
  }

  public SimDisk disk() {
    return disk;
  }

  public SimClock clock() {
    return clock;
  }

  public MachineSpeed speed() {
    return speed;
  }

  /** Whether a process exists, even if paused. */
  public boolean isUp() {
    return life != null;
  }

  /** Whether it runs and is not paused. */
  public boolean isRunning() {
    return life != null && !life.process().isPaused();
  }

  /** Why the last start was refused, null if it was not. */
  public @Nullable String refusal() {
    return refusal;
  }

  /** The broker; null while no process runs. */
  public @Nullable RunningBroker running() {
    return life == null ? null : life.running();
  }

  /** Whether a broker is deployed on the machine, even if down. */
  public boolean isDeployed() {
    return deployment.isThere();
  }

  /** Sets the peers that the broker uses from its next start. */
  void deploy(Deployment told) {
    deployment = told;
  }

  Set<Integer> toldOf() {
    return deployment.toldOf();
  }

  /** The disk is lost with all that is on it, and the process ends. */
  public void loseDisk() {
    world.trace().add(id, "loses its disk");
    kill(false);
    disk.wipe();
  }

  /** Its operator takes the broker off the machine for good. */
  public void retire() {
    world.trace().add(id, "is taken away");
    kill(false);
    disk.wipe();
    deployment = Deployment.NONE;
  }

  /** Kills the broker, and keeps the fault injector from starting it until {@link #bringUp}. */
  public void keepDown() {
    kill(false);
    isKeptDown = true;
  }

  /** Starts the broker even if it was kept down. */
  public void bringUp() {
    isKeptDown = false;
    start();
  }

  public void keepDownDuring(Runnable steps) {
    keepDown();
    steps.run();
    bringUp();
  }

  /** Starts a process on the disk as it is; does nothing where no broker is deployed. */
  public void start() {
    if (life != null || isKeptDown || !isDeployed()) {
      return;
    }
    SimProcess process =
        new SimProcess(
            id,
            world.loop(),
            random.split("life", ++lives),
            clock,
            thrown -> defect("a task threw", thrown));
    SimLogStore store;
    try {
      store = disk.open();
    } catch (StoreException e) {
      refusal = String.valueOf(e.getMessage());
      world.trace().note(id, "refuses to start:", refusal);
      return;
    }
    refusal = null;
    world.trace().add(id, "starts, life {}", lives);
    world.invariants().started(id);
    world.network().start(process);
    Defects.Scope scope = process.defects().attach();
    try (scope) {
      life = live(process, store);
      life.running().start(registration(), store.restore(), life.services().rewinder());
    } catch (RuntimeException | Error e) {
      defect("the start failed", e);
    }
  }

  private Life live(SimProcess process, SimLogStore store) {
    SimPlatform platform =
        new SimPlatform(
            new SimPlatform.Ground(world, process, speed), new Watcher(), this::agentFailed);
    MeterRegistry meters = meters();
    RunningBroker running =
        new RunningBroker(
            config(),
            new RunningBroker.Base(
                new DiskIdentity(disk), store, disk.segments(), meters, platform),
            this::agentFailed,
            new RunningBroker.Restarts(this::beginAnew, this::restart));
    running.metadata().addListener(new ImageWatcher());
    BrokerServices services = new BrokerServices(config(), running);
    SimKafkaGroups.open(world.network(), process, running, services);
    GrpcServers ports = new GrpcServers(meters, running::checkMethod, CALLS_MAX);
    List<SimServer> servers =
        List.of(
            serve(ports, process, SimKafkaData.besides(running, services, process), Hosts.PUBLIC),
            serve(ports, process, services.forBrokers(), Hosts.INTERNAL));
    return new Life(process, platform, store, running, services, meters, servers);
  }

  /** Only the meters that a check reads; the others cost nothing. */
  private static MeterRegistry meters() {
    SimpleMeterRegistry kept = new SimpleMeterRegistry();
    kept.config()
        .meterFilter(
            MeterFilter.denyUnless(
                meter -> Set.of(HELD, OLDEST_KAFKA, REPAIRED).contains(meter.getName())));
    return kept;
  }

  private SimServer serve(
      GrpcServers ports, SimProcess process, List<ServerServiceDefinition> services, String port) {
    boolean internal = port.equals(Hosts.INTERNAL);
    List<ServerServiceDefinition> guarded =
        services.stream()
            .map(service ->
                internal
                    ? marked(ports.forBrokers(service))
                    : ServerInterceptors.intercept(service, ports.interceptors(false)))
            .map(service ->
                world.options().secure()
                    ? ServerInterceptors.intercept(service, new SimCertificates(internal))
                    : service)
            .toList();
    SimServer server = new SimServer(world.network(), process, port, guarded);
    var _ = server.start();
    return server;
  }

  private static ServerServiceDefinition marked(ServerServiceDefinition service) {
    return ServerInterceptors.intercept(service, new ForwardedMark());
  }

  private BrokerConfig config() {
    return new BrokerConfig(
        id,
        Path.of("/simulated"),
        new BrokerConfig.Network(
            Hosts.open(id),
            Hosts.internal(id),
            null,
            Hosts.open(id),
            Hosts.internal(id),
            HttpAccess.NONE,
            false),
        KafkaConfig.OFF,
        deployment.initialBrokers(),
        deployment.join(),
        "",
        BrokerConfig.LogFormat.TEXT,
        timing,
        new BrokerConfig.Memory(
            1 << 20,
            world.options().limits().budgetBytes(),
            1 << 20,
            1 << 20,
            1 << 20,
            1 << 20,
            2L << 30,
            bounds),
        new BrokerConfig.Threads(world.options().shards(), 2, 64),
        new BrokerConfig.Limits(
            1_000,
            1 << 20,
            CALLS_MAX,
            0,
            DISK_RESERVE_BYTES,
            0,
            1_000,
            1_000,
            TRANSACTION_MILLIS_MAX,
            0,
            0,
            SEGMENT_BYTES_PER_SECOND,
            0,
            groupExpiryMillis),
        world.options().secure() ? SimCertificates.CONFIG : SecurityConfig.NONE,
        List.of(),
        world.bucket().config(),
        scrub,
        null,
        null);
  }

  /** In runs that roll, each broker is a rack, so that followers serve Kafka's readers. */
  private BrokerRegistration registration() {
    boolean hasRack = world.options().rolls();
    return BrokerRegistration.newBuilder()
        .setZone(hasRack ? SimKafkaData.rackOf(id) : "")
        .setKafkaEndpoint(hasRack ? Hosts.open(id).toString() : "")
        .setBrokerId(id)
        .setIncarnation(disk.incarnation())
        .setEndpoint(Hosts.open(id).toString())
        .setInternalEndpoint(Hosts.internal(id).toString())
        .setVersion("simulated")
        .setFeatureLevel(featureLevel)
        .build();
  }

  private void defect(String what, Throwable thrown) {
    world
        .violations()
        .add("G12", "no broker breaks", "broker " + id + ": " + what + ": " + told(thrown));
  }

  private static String told(Throwable thrown) {
    return thrown
        + Arrays.stream(thrown.getStackTrace())
            .filter(frame -> frame.getClassName().startsWith("dev.almadia."))
            .map(frame -> " at " + frame)
            .findFirst()
            .orElse("");
  }

  /** A simulated disk fails only when it was told to, and then the process has to end. */
  private void agentFailed(String agent, Throwable cause) {
    boolean isFalseStall = agent.equals("disk-watch") && !speed.hasDiskHung();
    if (cause instanceof StoreException && !isFalseStall) {
      world.trace().note(id, "stops itself:", agent + ": " + cause.getMessage());
      world.loop().after(0, () -> kill(false));
      return;
    }
    defect(agent + " failed", cause);
  }

  /** Gives the broker the empty disk that it asked for. In production the old data is set aside. */
  private void beginAnew() {
    world.trace().add(id, "sets its data aside");
    world
        .loop()
        .after(
            0,
            () -> {
              kill(false);
              disk.wipe();
              start();
            });
  }

  /** Stops the broker, which asked to start again on its data. Its supervisor starts it. */
  private void restart() {
    world.trace().add(id, "restarts with a new replica of the metadata");

    stop();
  }

  /** Kills the process. A power loss may also discard unsynced writes. */
  public void kill(boolean losesPower) {
    Life ending = life;
    if (ending == null) {
      return;
    }
    world.peers().remove(id);
    world.trace().add(id, losesPower ? "loses power" : "is killed");
    life = null;
    boolean wasWriting = random.chance(0.5);
    ending.process().end();
    if (losesPower) {
      world.network().vanish(ending.process());
    } else {
      world.network().end(ending.process());
    }
    if (wasWriting) {
      writeUnheard(ending);
    }
    if (losesPower) {
      disk.powerLoss();
    } else {
      disk.processEnds();
    }
  }

  private static void writeUnheard(Life ending) {
    try {
      ending.platform().writeUnheard();
    } catch (RuntimeException e) {
      // The disk was to fail: nobody is left to hear of it.
    }
  }

  /** Pauses the process, like SIGSTOP. */
  public void pause() {
    if (life != null && !life.process().isPaused()) {
      world.trace().add(id, "is paused");
      life.process().pause();
    }
  }

  public void resume() {
    if (life != null && life.process().isPaused()) {
      world.trace().add(id, "goes on");
      resumedNanos = world.loop().nowNanos();
      life.process().resume();
    }
  }

  /** When its last pause has ended; 0 if it had none. */
  public long resumedNanos() {
    return resumedNanos;
  }

  /** Gives it a bound from its next start on. */
  public void limitMemory(Bound bound, long bytes) {
    bounds = Map.of(bound.setting().key(), bytes);
  }

  /** Lets idle groups expire from its next start on. */
  public void expireGroupsAfter(long millis) {
    groupExpiryMillis = millis;
  }

  public BrokerConfig.Scrub scrub() {
    return scrub;
  }

  /** Sets its scrub from its next start on. */
  public void setScrub(BrokerConfig.Scrub other) {
    scrub = other;
  }

  /** Sets the times of Raft from its next start on. */
  public void setTiming(BrokerConfig.Timing other) {
    timing = other;
  }

  /** It registers with an older feature level, so a cluster of such brokers stays there. */
  public void limitFeatureLevel(int level) {
    featureLevel = level;
  }

  /** Stops as on SIGTERM, in the steps of {@code Broker.stop}, and is gone. */
  public void stop() {
    Life stopping = life;
    if (stopping == null) {
      return;
    }
    world.trace().add(id, "begins to stop");
    RunningBroker running = stopping.running();
    SimServer forClients = stopping.servers().get(0);
    SimServer forBrokers = stopping.servers().get(1);
    running.beginShutdown();
    var _ = forClients.shutdown();
    advance(
        stopping,
        List.of(
            new Step(running.newHandOver()::turn, HAND_OVER_MILLIS, () -> {}),
            new Step(
                forClients::isTerminated,
                CALLS_MILLIS,
                () -> {
                  running.beginStop();
                  running.beginStopRaft();
                }),
            new Step(
                () -> running.isRaftStopped() && forClients.isTerminated(),
                DRAIN_MILLIS,
                () -> {
                  var unusedToo = forBrokers.shutdown();
                  running.closeLinks();
                }),
            new Step(forBrokers::isTerminated, DRAIN_MILLIS, () -> end(stopping))),
        0);
  }

  /** One shutdown step: a condition, its timeout and the next action. */
  private record Step(BooleanSupplier isDone, long millisMax, Runnable next) {}

  private void advance(Life stopping, List<Step> steps, long waitedMillis) {
    Step step = steps.get(0);
    if (!step.isDone().getAsBoolean() && waitedMillis < step.millisMax()) {
      stopping
          .process()
          .afterMillis(
              STOP_TURN_MILLIS, () -> advance(stopping, steps, waitedMillis + STOP_TURN_MILLIS));
      return;
    }
    step.next().run();
    if (steps.size() > 1) {
      advance(stopping, steps.subList(1, steps.size()), 0);
    }
  }

  private void end(Life stopping) {
    if (stopping.process().isAlive()) {
      world.trace().add(id, "has stopped");
      life = null;
      world.peers().remove(id);
      stopping.process().defects().beginStop();
      stopping.running().close();
      stopping.services().close();
      stopping.process().end();
      world.network().end(stopping.process());
      disk.processEnds();
    }
  }

  // ---- for the checks

  /** Bytes reserved for writes in flight; 0 while no process runs. */
  public long heldBytes() {
    return gauge(HELD);
  }

  /** The age of the oldest open Kafka transaction, as the broker's metrics show it. */
  public long oldestKafkaTransactionSeconds() {
    return gauge(OLDEST_KAFKA);
  }

  private long gauge(String name) {
    Gauge gauge = life == null ? null : life.meters().find(name).gauge();
    return gauge == null ? 0 : (long) gauge.value();
  }

  @Override
  public List<GroupView> views() {
    return life == null ? List.of() : life.running().node().views();
  }

  @Override
  public @Nullable Entry entry(GroupView view, long index) {
    StoredGroup stored = disk.find(view.groupId());
    if (stored != null && index <= view.durableIndex()) {
      return stored.holds(index) ? stored.entry(index) : null;
    }
    if (life == null) {
      return null;
    }
    // What is on the disk behind the durable index may be about to be overwritten.
    List<Entry> cached = life.running().node().cached(view.groupId(), index, 1);
    return cached.isEmpty() ? null : cached.get(0);
  }

  @Override
  public @Nullable QueueChange queues(long groupId) {
    return life == null || !life.running().partitions().isOpen(groupId)
        ? null
        : life.running().partitions().get(groupId).queues().state();
  }

  @Override
  public long diskTerm(long groupId, long index) {
    StoredGroup stored = disk.find(groupId);
    return stored == null || index < 1 || index > stored.lastIndex() ? 0 : stored.termAt(index);
  }

  @Override
  public long diskLastIndex(long groupId) {
    StoredGroup stored = disk.find(groupId);
    return stored == null ? 0 : stored.lastIndex();
  }

  @Override
  public long diskSyncedIndex(long groupId) {
    StoredGroup stored = disk.find(groupId);
    return stored == null ? 0 : stored.syncedIndex();
  }

  @Override
  public int diskReplica(long groupId) {
    StoredGroup stored = disk.find(groupId);
    return stored == null || stored.isDestroyed() ? 0 : stored.selfId();
  }

  @Override
  public @Nullable HardState diskHardState(long groupId) {
    StoredGroup stored = disk.find(groupId);
    return stored == null ? null : stored.syncedHardState();
  }

  private final class Watcher implements SimPlatform.Listener {
    @Override
    public void turned() {
      world.invariants().turned(SimBroker.this);
    }

    @Override
    public void sending(PeerBatch batch) {
      world.invariants().sent(SimBroker.this, batch);
    }
  }

  private final class SegmentWatcher implements SimSegments.Watcher {
    @Override
    public void finished(long groupId, String name, byte[] bytes) {
      world.invariants().segments().of(groupId).finished(id, name, bytes);
    }

    @Override
    public void deleted(long groupId, String name, byte[] bytes) {
      if (life != null && life.running().partitions().isOpen(groupId)) {
        world
            .invariants()
            .segments()
            .of(groupId)
            .deleted(id, name, life.running().partitions().get(groupId).segments().list());
      }
    }
  }

  private final class ImageWatcher implements MetadataListener {
    @Override
    public void imageChanged(ImageDiff diff) {
      MetadataImage before = diff.before();
      MetadataImage after = diff.after();
      if (world.invariants().hasEnded()) {
        return;
      }
      world.invariants().imageApplied(id, after);
      world.invariants().queues().imageApplied(after);
      for (TopicImage topic : after.topics().values()) {
        for (PartitionImage partition : topic.partitions()) {
          world
              .invariants()
              .group(partition.raftGroupId(), true, TopicConfigs.isSynced(topic.config()));
          world
              .invariants()
              .segments()
              .of(partition.raftGroupId())
              .configured(id, after.revision(), topic.config());
          noteSettled(before.partitionOf(partition.raftGroupId()), partition);
        }
      }
      for (long groupId : before.partitionsByRaftGroup().keySet()) {
        if (!after.partitionsByRaftGroup().containsKey(groupId)) {
          world.invariants().deleted(groupId);
        }
      }
      if (after.revision() == before.revision() + 1) {
        noteBrokers(before, after);
      }
    }

    private void noteSettled(@Nullable PartitionOfTopic before, PartitionImage after) {
      if (before != null && after.isSettled() && !before.partition().isSettled()) {
        world.invariants().settled(after.raftGroupId(), after.targetRevision());
      }
    }

    /** Reports added and removed brokers, to check that a removed one does not rejoin by itself. */
    private void noteBrokers(MetadataImage before, MetadataImage after) {
      before
          .brokers()
          .forEach((broker, known) -> {
            if (!after.brokers().containsKey(broker)) {
              world.invariants().removed(after.revision(), broker, known.incarnation());
            }
          });
      after
          .brokers()
          .forEach((broker, known) -> {
            if (!before.brokers().containsKey(broker)) {
              world.invariants().registered(after.revision(), broker, known.incarnation());
            }
          });
    }

    @Override
    public void viewChanged(GroupView view) {}
  }

  public int starts() {
    return lives;
  }
}
