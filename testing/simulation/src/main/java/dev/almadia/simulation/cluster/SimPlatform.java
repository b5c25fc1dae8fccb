// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.read.SharedPolls;
import dev.almadia.broker.partition.tier.ObjectRequests;
import dev.almadia.broker.server.Platform;
import dev.almadia.broker.transport.peer.PeerContext;
import dev.almadia.broker.transport.peer.PeerNetwork;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.link.PeerInbox;
import dev.almadia.raft.shard.RaftAgent;
import dev.almadia.raft.shard.RaftNodeConfig;
import dev.almadia.raft.shard.ShardEnvironment;
import dev.almadia.raft.shard.Waker;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimTimers;
import dev.almadia.simulation.net.LinkOptions;
import dev.almadia.simulation.net.SimChannel;
import dev.almadia.simulation.net.SimLinks;
import dev.almadia.v1.Mirror;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The platform of a simulated broker, for the lifetime of one process. */
final class SimPlatform implements Platform {
  private static final long NANOS_PER_MICRO = 1_000;
  private static final long TIMER_LATENCY_NANOS = 200 * NANOS_PER_MICRO;
  private static final int READS_MAX = 64;
  private static final long LISTEN_MILLIS = 1_500;

  /** Frames that really go through the codec; all would cost too much. */
  private static final double CODEC_SHARE = 0.02;

  record Ground(SimWorld world, SimProcess process, MachineSpeed speed) {}

  /** Hears of what the broker does with its machine. */
  interface Listener {
    void turned();

    /** The broker sends this to another one. */
    void sending(PeerBatch batch);
  }

  private final Ground ground;
  private final Listener listener;
  private final BiConsumer<String, Throwable> onFailure;
  private final SimTimers timers;
  private final SimTimers linkTimers;
  private final SimTimers segmentThread;
  private final Map<String, AgentRunner> runners = new TreeMap<>();
  private final Environment environment = new Environment();
  private final Deadline.Ticker ticker;
  private int readsWaiting;
  private @Nullable RaftAgent writer;

  SimPlatform(Ground ground, Listener listener, BiConsumer<String, Throwable> onFailure) {
    this.ground = ground;
    this.listener = listener;
    this.onFailure = onFailure;
    timers = new SimTimers(ground.process(), TIMER_LATENCY_NANOS);
    linkTimers = new SimTimers(ground.process(), TIMER_LATENCY_NANOS);
    // Its steps are paced by the rate of the segments.
    segmentThread = new SimTimers(ground.process(), 0);
    ticker = ground.world().network().hostOf(ground.process()).ticker();
  }

  @Override
  public MirrorSource openSource(Mirror mirror) {
    return ground.world().sources().open(ground.process());
  }

  @Override
  public ShardEnvironment environment() {
    return environment;
  }

  @Override
  public byte[] secureRandom(int bytes) {
    byte[] secret = new byte[bytes];
    for (int i = 0; i < bytes; i++) {
      secret[i] = (byte) ground.process().random().below(1 << Byte.SIZE);
    }
    return secret;
  }

  @Override
  public Deadline.Ticker ticker() {
    return ticker;
  }

  @Override
  public Executor reads() {
    return this::read;
  }

  private void read(Runnable work) {
    if (readsWaiting >= READS_MAX) {
      throw new RejectedExecutionException("too many reads wait");
    }
    readsWaiting++;
    ground
        .process()
        .after(
            ground.speed().readNanos(ground.process().random()),
            () ->
                onDisk(() -> {
                  readsWaiting--;
                  work.run();
                }));
  }

  private void onDisk(Runnable work) {
    ground.speed().onDisk(ground.process(), work);
  }

  /** The simulated disk tells its space at once. */
  @Override
  public ScheduledExecutorService spaceThread() {
    return timers;
  }

  @Override
  public Executor noteThread() {
    return work ->
        ground
            .process()
            .after(ground.speed().writeNanos(ground.process().random()), () -> onDisk(work));
  }

  /** The note thread has waited for the disk. */
  @Override
  public void probeDisk() {}

  @Override
  public ScheduledExecutorService timers() {
    return timers;
  }

  @Override
  public ScheduledExecutorService linkTimers() {
    return linkTimers;
  }

  @Override
  public ScheduledExecutorService segmentThread() {
    return segmentThread;
  }

  @Override
  public ObjectRequests objects() {
    return ground.world().bucket().requestsOf(ground.process());
  }

  @Override
  public SegmentLimits segmentLimits() {
    return ground.world().options().segments();
  }

  @Override
  public Waker waker(String agent) {
    return () -> {
      AgentRunner runner = runners.get(agent);
      if (runner != null) {
        runner.wake();
      }
    };
  }

  @Override
  public void start(List<RaftAgent> agents) {
    for (RaftAgent agent : agents) {
      boolean isWriter = agent.name().equals("log-writer");
      if (isWriter) {
        writer = agent;
      }
      AgentRunner runner =
          new AgentRunner(
              ground.process(),
              agent,
              () ->
                  isWriter
                      ? ground.speed().writeNanos(ground.process().random())
                      : ground.speed().turnNanos(ground.process().random()),
              isWriter ? this::onDisk : Runnable::run,
              isWriter ? () -> {} : listener::turned,
              onFailure);
      runners.put(agent.name(), runner);
      runner.wake();
    }
  }

  /** Pending writes reach the disk, and the process dies before it learns that. */
  void writeUnheard() {
    if (writer != null) {
      int _ = writer.doWork();
    }
  }

  @Override
  public RaftNodeConfig limits(RaftNodeConfig configured) {
    return ground.world().options().limits().applyTo(configured);
  }

  @Override
  public int statePieceBytes() {
    return ground.world().options().statePieceBytes();
  }

  @Override
  public SharedPolls.Limits sharedPollLimits() {
    return ground.world().options().limits().sharedPolls();
  }

  @Override
  public int metadataEntriesKept() {
    return ground.world().options().limits().areTiny() ? 2 : Platform.super.metadataEntriesKept();
  }

  @Override
  public long listensBeforeFormingMs() {
    return LISTEN_MILLIS;
  }

  @Override
  public ManagedChannel channel(Endpoint address) {
    return new OneHopChannel(
        new SimChannel(
            ground.world().network(), ground.process(), Hosts.of(address), Hosts.INTERNAL),
        ground.world().violations());
  }

  @Override
  public PeerNetwork links(PeerContext peers, PeerInbox inbox) {
    ground.world().peers().put(peers.self(), peers);
    LinkOptions options =
        ground.world().options().datagrams() ? LinkOptions.datagrams() : LinkOptions.streams();
    return new WatchedLinks(
        new SimLinks(
            ground.world().network(),
            ground.process(),
            inbox,
            options.withCodec(CODEC_SHARE),
            other -> mayLink(peers, other)),
        listener::sending);
  }

  /** Checks the hellos of both brokers. A peer that is down refuses nothing. */
  private boolean mayLink(PeerContext own, int other) {
    PeerContext peer = ground.world().peers().get(other);
    if (peer == null) {
      return true;
    }
    PeerHello hello = peer.rules().helloTo(own.self());
    if (hello.getClusterId().isEmpty() && !ground.world().network().isOpen(own.self(), other)) {
      // A broker without a cluster would take the hello as an invitation.
      return false;
    }
    Decision<Ok> checked = peer.rules().check(own.rules().helloTo(other));
    if (checked.isRefused()) {
      own.rules().refused(checked.error());
      return false;
    }
    if (own.rules().check(hello).isRefused()) {
      return false;
    }
    // News of permissions must not cross a cut.
    boolean arrives = ground.world().network().isOpen(other, own.self());
    own.rules().met(arrives ? hello : hello.toBuilder().clearAccessRevision().build());
    return true;
  }

  @Override
  public void close() {
    timers.shutdown();
    linkTimers.shutdown();
    segmentThread.shutdown();
    runners.values().forEach(AgentRunner::end);
  }

  private final class Environment implements ShardEnvironment {
    @Override
    public long nanoTime() {
      return ground.process().nanoTime();
    }

    @Override
    public long wallMillis() {
      return ground.process().wallMillis();
    }

    @Override
    public int random(int bound) {
      return ground.process().random().below(bound);
    }
  }
}
