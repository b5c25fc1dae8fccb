// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.sun.management.OperatingSystemMXBean;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.loopback.PeerDoors;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.tier.ObjectRequests;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.security.tls.GrpcSecurity;
import dev.almadia.broker.transport.grpc.GrpcLoops;
import dev.almadia.broker.transport.grpc.PeerChannels;
import dev.almadia.broker.transport.peer.GrpcPeerLinks;
import dev.almadia.broker.transport.peer.PeerContext;
import dev.almadia.broker.transport.peer.PeerNetwork;
import dev.almadia.raft.link.PeerInbox;
import dev.almadia.raft.shard.RaftAgent;
import dev.almadia.raft.shard.ShardEnvironment;
import dev.almadia.raft.shard.Waker;
import dev.almadia.v1.Mirror;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;

/** The real machine: system clocks, threads and sockets. Any thread. */
public final class SystemPlatform implements Platform {
  /**
   * Forwarded calls use the clients' loops, so that an answer is often passed on by the thread that
   * has read it.
   */
  public record Loops(GrpcLoops peers, GrpcLoops clients) {}

  private static final SecureRandom SECRETS = new SecureRandom();

  private final SystemEnvironment environment = new SystemEnvironment();
  private final MachineLoad machineLoad = new MachineLoad(Path.of("/proc/stat"));
  private final BrokerConfig config;
  private final MeterRegistry meters;
  private final GrpcSecurity security;
  private final Loops loops;
  private final StartOptions options;
  private final Pools pools;
  private final ObjectPools objects;
  private final AgentThreads threads;
  private final ProbeFile probe;

  /**
   * Creates the thread pools of one broker.
   *
   * @param onFailure called with thread name and cause if an agent throws
   */
  SystemPlatform(
      BrokerConfig config,
      MeterRegistry meters,
      GrpcSecurity security,
      Loops loops,
      StartOptions options,
      BiConsumer<String, Throwable> onFailure) {
    this.options = options;
    String prefix = "almadia-" + config.brokerId() + "-";
    this.config = config;
    this.meters = meters;
    this.security = security;
    this.loops = loops;
    pools = new Pools(prefix, config.threads(), meters, Defects.current());
    objects = new ObjectPools(prefix, config.objects().address(), config.data());
    probe = new ProbeFile(config.data());
    threads = new AgentThreads(prefix, loops.peers().onlyLoop(), onFailure);
  }

  @Override
  public long listensBeforeFormingMs() {
    return options.listenMs();
  }

  @Override
  public SegmentLimits segmentLimits() {
    return options.segments();
  }

  @Override
  public ShardEnvironment environment() {
    return environment;
  }

  @Override
  public byte[] secureRandom(int bytes) {
    byte[] secret = new byte[bytes];
    SECRETS.nextBytes(secret);
    return secret;
  }

  @Override
  public Deadline.Ticker ticker() {
    return Deadline.getSystemTicker();
  }

  @Override
  public Executor reads() {
    return pools.reads();
  }

  @Override
  public ScheduledExecutorService timers() {
    return pools.timers();
  }

  @Override
  public ScheduledExecutorService linkTimers() {
    return pools.links();
  }

  @Override
  public ScheduledExecutorService segmentThread() {
    return pools.segments();
  }

  @Override
  public double processorLoad() {
    double ownLoad =
        ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
            ? system.getCpuLoad()
            : 0;
    return Math.max(ownLoad, machineLoad.next());
  }

  @Override
  public MirrorSource openSource(Mirror mirror) {
    return ServiceLoader.load(KafkaModule.class)
        .findFirst()
        .orElseThrow(
            () -> MirrorErrors.ofSource(MirrorCode.SOURCE_REFUSED.note(KafkaModule.MISSING)))
        .openSource(mirror, config);
  }

  @Override
  public ScheduledExecutorService spaceThread() {
    return pools.space();
  }

  @Override
  public Executor noteThread() {
    return pools.notes();
  }

  @Override
  public void probeDisk() throws IOException {
    probe.writeAndSync();
  }

  @Override
  public ObjectRequests objects() {
    return objects;
  }

  @Override
  public Waker waker(String agent) {
    return threads.waker(agent);
  }

  @Override
  public void start(List<RaftAgent> agents) {
    threads.start(agents);
  }

  @Override
  public BrokerTls tls() {
    return security.tls();
  }

  @Override
  public ManagedChannel channel(Endpoint address) {
    return PeerChannels.open(
        PeerDoors.route(config.brokerId(), address), security.toBrokers(), loops.clients());
  }

  @Override
  public PeerNetwork links(PeerContext peerContext, PeerInbox inbox) {
    return new GrpcPeerLinks(peerContext, inbox, meters, security.toBrokers(), loops.peers());
  }

  @Override
  public void close() {
    threads.stop();
    pools.close();
    objects.close();
  }

  /** The system's clocks and random numbers. */
  private static final class SystemEnvironment implements ShardEnvironment {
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
}
