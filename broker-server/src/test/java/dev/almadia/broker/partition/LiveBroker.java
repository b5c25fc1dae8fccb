// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.coordinator.session.ConsumeSessions;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.metrics.Measurements;
import dev.almadia.broker.partition.core.scrub.ScrubPace;
import dev.almadia.broker.partition.core.search.Search;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.LocalSegments;
import dev.almadia.broker.partition.produce.DataLimits;
import dev.almadia.broker.partition.read.SharedPolls;
import dev.almadia.broker.partition.retention.GroupHolds;
import dev.almadia.broker.partition.segment.CompactionCalls;
import dev.almadia.broker.partition.segment.SegmentJobs;
import dev.almadia.broker.partition.segment.SegmentWork;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.TestAccess;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.ChecksumChannel;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.ForwardingChannel;
import dev.almadia.broker.transport.grpc.GrpcLoops;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.link.Leadership;
import dev.almadia.raft.shard.GroupLimits;
import dev.almadia.raft.shard.GroupSpec;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftAgent;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.shard.RaftNode;
import dev.almadia.raft.shard.RaftNodeConfig;
import dev.almadia.raft.shard.RaftNodeServices;
import dev.almadia.raft.shard.RaftTimings;
import dev.almadia.raft.shard.ShardEnvironment;
import dev.almadia.raft.shard.StatePieces;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.storage.RocksLogStore;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.storage.StoreOptions;
import dev.almadia.v1.ConsumeRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The data services on the real thing: a Raft node with its threads, RocksDB in a directory, gRPC
 * on loopback. Only the metadata group and the wire between the nodes are missing: images are
 * handed out, and batches are passed from node to node.
 */
final class LiveBroker implements BrokerContext {
  private final MemoryBounds memory = MemoryBounds.detached();

  private final AccessControl access = new TestAccess().control;

  /** Runs the callbacks of calls to other brokers. It outlives a kill, as the channels do. */
  private static final Executor ANSWERS =
      Executors.newCachedThreadPool(new ThreadFactoryBuilder().setDaemon(true).build());

  private static final RaftTimings TIMINGS = new RaftTimings(20, 75, 5);

  private final Defects defects = Defects.current();
  private final ThreadFactory threadFactory = defects.threads(Executors.defaultThreadFactory());
  private final GrpcLoops loops = new GrpcLoops("live-broker", 2);
  private final LiveCluster cluster;
  private final int brokerId;
  private final RocksLogStore store;
  private final RaftNode node;
  private final Map<String, Thread> threads = new ConcurrentHashMap<>();
  private final Map<Long, List<Consumer<GroupView>>> listeners = new ConcurrentHashMap<>();
  private final Map<Long, LeaderTable.Leader> leaders = new ConcurrentHashMap<>();
  private final ScheduledExecutorService timers =
      Executors.newSingleThreadScheduledExecutor(threadFactory);
  private final ExecutorService readPool = Executors.newFixedThreadPool(2, threadFactory);
  private final MeterRegistry meters = new SimpleMeterRegistry();
  private final Measurements measurements = Measurements.of(this::image);
  private final AtomicInteger readPoolUses = new AtomicInteger();
  private final LocalPartitions partitions;
  private final DataServices services;
  private final @Nullable ConsumeSessions consuming;
  private final Server server;
  private volatile boolean running = true;
  private volatile boolean stopping;
  volatile long agingAheadMs;
  private volatile OptionalLong frozenNanos = OptionalLong.empty();

  /**
   * Starts one, whose threads report to the calling thread's {@link Defects}.
   *
   * @param groups coordinators of consumer groups, null if there are none
   */
  LiveBroker(
      LiveCluster cluster,
      int brokerId,
      Path directory,
      DataLimits limits,
      @Nullable GroupCalls groups)
      throws Exception {
    this.cluster = cluster;
    this.brokerId = brokerId;
    this.store = RocksLogStore.open(directory, StoreOptions.small());
    this.node =
        new RaftNode(
            new RaftNodeConfig(brokerId, 1, TIMINGS, GroupLimits.defaults(), cluster.shardLimits()),
            new RaftNodeServices(
                new Clock(),
                store,
                (to, lane, batch) -> cluster.pass(brokerId, to, batch),
                readPool,
                StatePieces.NEVER,
                new RaftNodeServices.Callbacks(
                    name -> () -> LockSupport.unpark(threads.get(name)),
                    (agent, cause) -> cluster.defects().addFatal(brokerId, cause),
                    (from, news) -> news.forEach(this::heard))));
    for (RaftAgent agent : node.agents()) {
      Thread thread = new Thread(() -> run(agent), agent.name() + "-" + brokerId);
      thread.setUncaughtExceptionHandler(defects);
      threads.put(agent.name(), thread);
    }
    threads.values().forEach(Thread::start);
    Router router = new Router(brokerId, this::image, leaders(), node::view);
    Forwarder forwarder = new Forwarder(brokerId, ticker(), this::channelTo);
    partitions =
        new LocalPartitions(
            this,
            new LocalPartitions.Parts(
                store,
                new LocalSegments(
                    this,
                    new NoSegments(),
                    SegmentLimits.DEFAULT,
                    new Bucket(this, null, ObjectStoreConfig.in(Path.of("unused")))),
                router,
                Decision::ok,
                this::publish,
                () -> false),
            new LocalPartitions.Limits(10_000, 200_000));
    Leaders reach = new Leaders(this, router, forwarder, limits.retryMs());
    var refusing =
        new DataServices.Checks(
            (_, _) -> Async.refused(TransactionErrors.unknownLog()),
            (_, _, _) -> Async.refused(TransactionErrors.unknownLog()),
            (_, _, _, _) -> Async.refused(Errors.internal(0)));
    services =
        new DataServices(
            reach,
            partitions,
            limits,
            SharedPolls.Limits.DEFAULT,
            refusing,
            (_, _, _) -> CompletableFuture.completedFuture(Search.Decoder.NONE));
    var work =
        new SegmentWork(
            reach,
            partitions,
            timers,
            new SegmentWork.Allowance(0, () -> 1, () -> 0, () -> 0, 0, () -> 0));
    var compaction =
        new CompactionCalls(
            reach,
            new SegmentJobs(
                work,
                new GroupHolds(name -> new CompletableFuture<>(), this::nanoTime),
                new ScrubPace(0, 1)));
    consuming = groups == null ? null : new ConsumeSessions(this, services.reads(), groups, null);
    server =
        new GrpcServers(meters, method -> Decision.ok(), 10_000)
            .startInternal(
                new Endpoint("127.0.0.1", 0),
                Stream.concat(
                        services.definitions(this::consume, compaction).stream(),
                        services.forBrokers().stream())
                    .map(service -> ServerInterceptors.intercept(service, cluster.sharedCalls))
                    .toList(),
                InsecureServerCredentials.create(),
                loops);
  }

  @Override
  public AccessControl access() {
    return access;
  }

  /** The image that was handed out is the newest. */
  @Override
  public CompletableFuture<Decision.Ok> metadataBarrier(@Nullable Deadline deadline) {
    return CompletableFuture.completedFuture(Decision.Ok.OK);
  }

  @Override
  public byte[] secureRandom(int bytes) {
    throw new UnsupportedOperationException("there are no secrets here");
  }

  private StreamObserver<ConsumeRequest> consume(
      CallContext call, ServerCallStreamObserver<OpaqueConsumeResponse> out) {
    if (consuming == null) {
      throw new UnsupportedOperationException("there are no groups here");
    }
    return consuming.consume(call, out);
  }

  private void run(RaftAgent agent) {
    while (running) {
      if (agent.doWork() == 0) {
        LockSupport.parkNanos(agent.idleNanos());
      }
    }
  }

  private void heard(Leadership news) {
    leaders.merge(
        news.groupId(),
        new LeaderTable.Leader(news.leaderBrokerId(), news.term()),
        (before, now) -> now.term() >= before.term() ? now : before);
  }

  int port() {
    return server.getPort();
  }

  long storeReadBytes() {
    return store.counters().readBytes();
  }

  LocalPartitions partitions() {
    return partitions;
  }

  RaftNode node() {
    return node;
  }

  void open(MetadataImage.PartitionOfTopic placed) {
    List<Integer> replicas = placed.partition().replicas();
    if (replicas.contains(brokerId)) {
      node.open(
          new GroupSpec(
              placed.partition().raftGroupId(),
              brokerId,
              GroupConfig.ofVoters(replicas),
              TopicConfigs.isSynced(placed.topic().config()),
              replicas.get(0) == brokerId,
              partitions.open(placed.partition().raftGroupId())),
          null);
    }
  }

  /** What its disk has, after a start. */
  void openRestored() {
    for (RestoredGroup group : store.restore()) {
      node.open(
          new GroupSpec(
              group.groupId(),
              group.selfId(),
              GroupConfig.UNKNOWN,
              true,
              false,
              partitions.open(group.groupId())),
          group);
    }
  }

  /** While frozen, the services see no time pass; Raft and the deadlines of calls still do. */
  void freezeTime(boolean isFrozen) {
    frozenNanos = isFrozen ? OptionalLong.of(System.nanoTime()) : OptionalLong.empty();
  }

  void announceStop() {
    stopping = true;
  }

  /** Ends at once, as a killed process does. */
  void kill() {
    defects.beginStop();
    server.shutdownNow();
    running = false;
    threads.values().forEach(LockSupport::unpark);
    try {
      for (Thread thread : threads.values()) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    services.close();
    if (consuming != null) {
      consuming.close();
    }
    loops.close();
    timers.shutdownNow();
    readPool.shutdownNow();
    Uninterruptibles.awaitTerminationUninterruptibly(readPool);
    store.close();
  }

  @Override
  public int brokerId() {
    return brokerId;
  }

  @Override
  public RaftGroups raft() {
    return node;
  }

  @Override
  public MetadataImage image() {
    return cluster.image();
  }

  private LeaderTable leaders() {
    return groupId -> leaders.getOrDefault(groupId, LeaderTable.NONE);
  }

  private ManagedChannel channelTo(int other) {
    Executor answers = task -> ANSWERS.execute(() -> defects.run(task));
    return new ForwardingChannel(new ChecksumChannel(cluster.channelTo(other), () -> {})) {
      @Override
      public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        return channel.newCall(method, options.withExecutor(answers));
      }
    };
  }

  @Override
  public boolean isReachable(int other) {
    return cluster.isUp(other);
  }

  @Override
  public ReadPool readPool() {
    readPoolUses.incrementAndGet();
    return new ReadPool(brokerId, readPool);
  }

  /** How often the services asked for the read pool. */
  int readPoolUses() {
    return readPoolUses.get();
  }

  @Override
  public ScheduledExecutorService timers() {
    return timers;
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
    return System.currentTimeMillis();
  }

  @Override
  public long nanoTime() {
    return frozenNanos.orElseGet(System::nanoTime);
  }

  @Override
  public Deadline.Ticker ticker() {
    return Deadline.getSystemTicker();
  }

  @Override
  public int random(int bound) {
    return ThreadLocalRandom.current().nextInt(bound);
  }

  @Override
  public AutoCloseable onViewChange(long groupId, Consumer<GroupView> listener) {
    List<Consumer<GroupView>> those =
        listeners.computeIfAbsent(groupId, id -> new CopyOnWriteArrayList<>());
    those.add(listener);
    return () -> those.remove(listener);
  }

  int listenerCount(long groupId) {
    return listeners.getOrDefault(groupId, List.of()).size();
  }

  double heldBytes() {
    return meters.get("almadia.produce.held.bytes").gauge().value();
  }

  @Override
  public boolean isCutOff() {
    return false;
  }

  @Override
  public long agingMillis(long limitMs) {
    return wallMillis() + agingAheadMs;
  }

  @Override
  public boolean isShuttingDown() {
    return stopping;
  }

  @Override
  public boolean isLeaving() {
    return stopping || !image().isActive(brokerId);
  }

  private void publish(GroupView view) {
    listeners.getOrDefault(view.groupId(), List.of()).forEach(listener -> listener.accept(view));
  }

  @Override
  public boolean isStopping() {
    return stopping;
  }

  /** The window is fixed. gRPC would widen it by the speed that it measures. */
  static ManagedChannel channel(int port) {
    return NettyChannelBuilder.forAddress("127.0.0.1", port)
        .usePlaintext()
        .flowControlWindow(1 << 20)
        .maxInboundMessageSize(16 << 20)
        .build();
  }

  /** These brokers never roll. */
  private static final class NoSegments implements SegmentFiles {
    @Override
    public Map<Long, Map<String, Long>> restore() {
      return Map.of();
    }

    @Override
    public Output create(long groupId, String name) {
      throw new UnsupportedOperationException();
    }

    @Override
    public byte[] read(long groupId, String name, long position, int length) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void delete(long groupId, String name) {}
  }

  private static final class Clock implements ShardEnvironment {
    @Override
    public long nanoTime() {
      return System.nanoTime();
    }

    @Override
    public long wallMillis() {
      return System.currentTimeMillis();
    }

    @Override
    public int random(int bound) {
      return ThreadLocalRandom.current().nextInt(bound);
    }
  }

  @Override
  public MemoryBounds memory() {
    return memory;
  }
}
