// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.SetClusterConfig;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.check.Invariants;
import dev.almadia.simulation.check.Violations;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.kernel.EventLoop;
import dev.almadia.simulation.kernel.SimClock;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.kernel.Trace;
import dev.almadia.simulation.net.NetworkOptions;
import dev.almadia.simulation.net.SimChannel;
import dev.almadia.simulation.net.SimNetwork;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A simulated cluster: broker machines, network and clients, all on one thread. */
public final class SimCluster {
  private static final int LINES_KEPT = 400;
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final long DISK_BYTES = 1L << 30;

  private final EventLoop loop = new EventLoop();
  private final SimWorld world;
  private final List<SimBroker> brokers = new ArrayList<>();
  private int clients;
  private long faults;
  private MetadataImage newest = MetadataImage.EMPTY;

  /**
   * Creates the machines without starting them.
   *
   * @param random the seed's generator
   * @param traceReader gets each line of the trace; null for speed
   */
  public SimCluster(
      SimRandom random, ClusterOptions options, @Nullable Consumer<String> traceReader) {
    Trace trace = new Trace(loop, LINES_KEPT, traceReader);
    Violations violations = new Violations(loop, trace);
    SimNetwork network =
        new SimNetwork(loop, random.split("network"), trace, networkOptions(options));
    Invariants invariants = new Invariants(violations, options.limits().areTiny(), options.rolls());
    world =
        new SimWorld(
            loop,
            trace,
            random,
            options,
            network,
            violations,
            invariants,
            new TreeMap<>(),
            new SimBucket(loop, random.split("bucket"), violations, invariants.segments()),
            new SimSources());
    SortedMap<Integer, Endpoint> addresses = new TreeMap<>();
    for (int id = 1; id <= options.brokers(); id++) {
      addresses.put(id, Hosts.internal(id));
    }
    world.invariants().group(MetadataImage.METADATA_GROUP, false, true);
    for (int id = 1; id <= options.machines(); id++) {
      SimDisk disk = newDisk(random.split("disk", id));
      Deployment deployment =
          id <= options.brokers() ? Deployment.forming(addresses) : Deployment.NONE;
      brokers.add(new SimBroker(world, id, deployment, disk));
    }
    new StepDownCheck(this).watch();
  }

  private static NetworkOptions networkOptions(ClusterOptions options) {
    return options.linkMillisMean() == 0
        ? NetworkOptions.calm()
        : NetworkOptions.distant(options.linkMillisMean());
  }

  /** An empty disk that no broker has yet. */
  public static SimDisk newDisk(SimRandom random) {
    return new SimDisk(random, DISK_BYTES);
  }

  EventLoop loop() {
    return loop;
  }

  /** The shared state of the simulation. */
  public SimWorld world() {
    return world;
  }

  /** All machines, by id from 1. */
  public List<SimBroker> brokers() {
    return brokers;
  }

  /** Ids of the machines with a deployed broker, running or not; ascending. */
  public List<Integer> deployed() {
    return brokers.stream().filter(SimBroker::isDeployed).map(SimBroker::id).toList();
  }

  /**
   * Deploys a broker, configured to join all other deployed brokers, without starting it. An
   * existing broker only gets the new peer list.
   */
  public void deploy(int id) {
    List<Endpoint> others = new ArrayList<>();
    for (int other : deployed()) {
      if (other != id) {
        others.add(Hosts.internal(other));
      }
    }
    broker(id).deploy(Deployment.joining(others));
  }

  /** Whether other brokers exist, but none of this broker's configured peers. */
  public boolean isLeftAlone(int id) {
    List<Integer> there = deployed();
    return there.size() > 1
        && broker(id).toldOf().stream().noneMatch(other -> other != id && there.contains(other));
  }

  public SimBroker broker(int id) {
    return brokers.get(id - 1);
  }

  /** A planned fault begins. */
  public void noteFault() {
    faults++;
  }

  /** How many planned faults have begun. */
  public long faults() {
    return faults;
  }

  /** A new client process, on a machine of its own that never fails. */
  public SimProcess newClient() {
    clients++;
    int id = -clients;
    SimProcess process =
        new SimProcess(
            id,
            loop,
            world.random().split("client", clients),
            new SimClock(0, 0),
            thrown ->
                world
                    .violations()
                    .add("G12", "no client breaks", "client " + -id + ": " + told(thrown)));
    var _ = world.network().start(process);
    return process;
  }

  private static String told(Throwable thrown) {
    StackTraceElement[] stack = thrown.getStackTrace();
    return thrown + (stack.length == 0 ? "" : " at " + stack[0]);
  }

  /** A channel of a client to a broker's public port. */
  public ManagedChannel channel(SimProcess client, int brokerId) {
    return new SimChannel(world.network(), client, brokerId, Hosts.PUBLIC);
  }

  /** Advances virtual time, stopping early at a violation. */
  public void runFor(long millis) {
    long end = loop.nowNanos() + millis * NANOS_PER_MILLI;
    boolean more = true;
    while (more && world.violations().first() == null) {
      more = loop.runNext(end);
    }
  }

  /**
   * Advances virtual time until the condition holds, polling every 10 ms. Returns false on timeout.
   */
  public boolean runUntil(long millisMax, BooleanSupplier holds) {
    long end = loop.nowNanos() + millisMax * NANOS_PER_MILLI;
    while (!holds.getAsBoolean()) {
      if (loop.nowNanos() >= end || world.violations().first() != null) {
        return false;
      }
      runFor(10);
    }
    return true;
  }

  /** The newest metadata that any broker has ever applied. */
  public MetadataImage image() {
    for (SimBroker broker : brokers) {
      RunningBroker running = broker.running();
      if (running != null && running.image().revision() > newest.revision()) {
        newest = running.image();
      }
    }
    return newest;
  }

  /**
   * Puts the disks of all brokers back to copies of one moment, and starts the brokers. {@link
   * Invariants} knows one history only, so its checks end.
   */
  public void putBack(Map<Integer, SimDisk.Backup> disks) {
    world.invariants().end();
    disks.keySet().forEach(id -> broker(id).kill(false));
    disks.forEach((id, copy) -> broker(id).disk().putBack(copy));
    world.bucket().beginHistory();
    newest = MetadataImage.EMPTY;
    disks.keySet().forEach(id -> broker(id).bringUp());
  }

  /** Asks the metadata leader to pause leader balancing. Returns whether it is paused. */
  public boolean pauseBalancing() {
    if (!image().leaderBalancing()) {
      return true;
    }
    propose(
        MetadataCommand.newBuilder()
            .setSetClusterConfig(SetClusterConfig.newBuilder().setLeaderBalancing(false)));
    return false;
  }

  /** Has each broker that believes to lead the metadata propose a command. */
  public void propose(MetadataCommand.Builder command) {
    for (SimBroker broker : brokers) {
      RunningBroker running = broker.running();
      GroupView view = running == null ? null : running.node().view(MetadataImage.METADATA_GROUP);
      if (running != null && view != null && view.role() == Role.LEADER) {
        var _ = running.proposeMetadata(command.setTimeMs(running.wallMillis()).build());
      }
    }
  }

  /** Creates fewer coordinators than a broker would. Returns false on timeout. */
  public boolean createCoordinators(int count, long millisMax) {
    if (image().topic(TopicNames.GROUPS) == null) {
      MetadataCommand.Builder command =
          TopicCommands.createCoordinators(image(), broker -> true, 0).value().toBuilder();
      List<Assignment> first =
          List.copyOf(command.getCreateTopic().getAssignmentsList().subList(0, count));
      command
          .getCreateTopicBuilder()
          .clearAssignments()
          .addAllAssignments(first)
          .getTopicBuilder()
          .setPartitions(count);
      propose(command);
    }
    return runUntil(millisMax, () -> image().topic(TopicNames.GROUPS) != null);
  }
}
