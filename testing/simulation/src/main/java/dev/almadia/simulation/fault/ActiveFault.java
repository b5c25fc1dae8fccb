// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.simulation.cluster.DamagedStart;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.net.LateCalls;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongFunction;

/**
 * The effects of one active fault, which are reverted when it ends. Simulation thread only.
 *
 * <p>Faults may overlap. A broker runs only when no fault keeps it down or paused, the longest
 * delay wins, and a link has the impairments of all faults. Calls after the end have no effect.
 */
public final class ActiveFault {
  /** Chooses directions between brokers. */
  @FunctionalInterface
  public interface Directions {
    boolean test(int from, int to);
  }

  /** How a broker is kept down. */
  enum Down {
    /** It was killed, or its machine lost power. */
    DEAD,
    /** The broker is asked to stop, as by SIGTERM. */
    STOPPING
  }

  /** The disk operation that fails. */
  enum Refusal {
    /** The next write. */
    WRITE,
    /** The next sync. */
    SYNC
  }

  private static final long NANOS_PER_MILLI = 1_000_000;

  private final FaultInjector injector;
  private final SimRandom random;
  private final long endNanos;
  private boolean ended;

  /** Whether the cluster had recovered from all other faults, and none has begun since. */
  boolean isAlone;

  final Map<Integer, Down> down = new TreeMap<>();
  final Set<Integer> paused = new TreeSet<>();
  final Set<Integer> hungDisks = new TreeSet<>();
  final Map<Integer, Long> diskPauseMillis = new TreeMap<>();
  final Map<Integer, Long> turnPauseMillis = new TreeMap<>();
  final Map<Integer, Long> diskRoomBytes = new TreeMap<>();
  final Map<Integer, Set<Refusal>> refusals = new TreeMap<>();
  final Map<Direction, LinkImpairment> ways = new TreeMap<>();

  ActiveFault(FaultInjector injector, SimRandom random, long endNanos) {
    this.injector = injector;
    this.random = random;
    this.endNanos = endNanos;
  }

  /** The generator for choices made while the fault is active. */
  public SimRandom random() {
    return random;
  }

  public FaultShape shape() {
    return injector.shape();
  }

  /** The cluster, for inspection only. */
  public SimCluster cluster() {
    return injector.cluster();
  }

  /** How long the fault still lasts, in milliseconds; at least 0. */
  public long leftMillis() {
    return Math.max(0, endNanos - injector.loop().nowNanos()) / NANOS_PER_MILLI;
  }

  /** Runs a step after a delay, unless the fault has ended by then. */
  public void later(long millis, Runnable step) {
    var _ =
        injector
            .loop()
            .after(
                millis * NANOS_PER_MILLI,
                () -> {
                  if (!ended) {
                    step.run();
                  }
                });
  }

  /** A broker that claims to lead a Raft group; any broker if none does. */
  public int someLeader() {
    List<Integer> leaders = Leaders.of(cluster());
    return leaders.isEmpty() ? shape().one(random) : random.pick(leaders);
  }

  /** Kills the broker and keeps it down until {@link #letStart} or the end. */
  public void kill(int broker) {
    if (!ended) {
      down.put(broker, Down.DEAD);
      injector.broker(broker).kill(false);
      injector.settle(broker);
    }
  }

  /** The machine loses power, and is off until {@link #letStart} or the end. */
  public void losePower(int broker) {
    if (!ended) {
      down.put(broker, Down.DEAD);
      SimBroker machine = injector.broker(broker);
      if (machine.isUp()) {
        machine.kill(true);
      } else {
        // Its process had ended; what that had not synced is lost now.
        machine.disk().powerLoss();
      }
      injector.settle(broker);
    }
  }

  /** Stops as on SIGTERM, and is down until {@link #letStart} or the end. */
  public void stop(int broker) {
    if (!ended) {
      down.put(broker, Down.STOPPING);
      injector.settle(broker);
    }
  }

  /** Allows the broker to start, unless another fault keeps it down. */
  public void letStart(int broker) {
    if (!ended) {
      down.remove(broker);
      injector.settle(broker);
    }
  }

  /** Pauses the broker, like SIGSTOP, until {@link #resume} or the end. */
  public void pause(int broker) {
    if (!ended && paused.add(broker)) {
      injector.settle(broker);
    }
  }

  /** Resumes the broker, unless another fault pauses it. */
  public void resume(int broker) {
    if (!ended && paused.remove(broker)) {
      injector.settle(broker);
    }
  }

  /** Adds a delay to each disk read and write. */
  public void slowDisk(int broker, long pauseMillis) {
    if (!ended) {
      diskPauseMillis.put(broker, pauseMillis);
      injector.settle(broker);
    }
  }

  /** The disk answers no write or read until the end. A broker cannot start on it. */
  public void hangDisk(int broker) {
    if (!ended && hungDisks.add(broker)) {
      injector.settle(broker);
    }
  }

  /** Whether this fault explains all that is wrong with the cluster. */
  public boolean isAlone() {
    return isAlone;
  }

  /** Adds a delay to each turn of a shard. */
  public void slowTurns(int broker, long pauseMillis) {
    if (!ended) {
      turnPauseMillis.put(broker, pauseMillis);
      injector.settle(broker);
    }
  }

  /** Fills the disk, leaving this many bytes free. */
  public void fillDisk(int broker, long roomBytes) {
    if (!ended) {
      diskRoomBytes.put(broker, roomBytes);
      injector.settleDisk(broker);
    }
  }

  /** The next write of the disk fails; its process stops itself and is down until the end. */
  public void failWrite(int broker) {
    refuse(broker, Refusal.WRITE);
  }

  /** The next sync of the disk fails; its process stops itself and is down until the end. */
  public void failSync(int broker) {
    refuse(broker, Refusal.SYNC);
  }

  /** Withdraws this fault's disk failure and allows the broker to start. */
  public void acceptSyncs(int broker) {
    if (!ended && refusals.remove(broker) != null) {
      injector.settleDisk(broker);
      injector.settle(broker);
    }
  }

  private void refuse(int broker, Refusal what) {
    if (!ended) {
      refusals.computeIfAbsent(broker, id -> EnumSet.noneOf(Refusal.class)).add(what);
      injector.settleDisk(broker);
    }
  }

  /**
   * Flips a bit in a stored entry that a majority of other replicas has intact and synced. The
   * broker counts as unhealthy for the rest of the run.
   *
   * @param broker a victim of the shape
   * @return whether there was such an entry
   */
  public boolean flipBit(int broker) {
    return !ended && injector.flipBit(broker);
  }

  /**
   * Restarts the broker on an empty disk. Its peers reject it, because a broker that lost its votes
   * must not rejoin under the same identity.
   *
   * @param broker a victim of the shape
   */
  public void loseDisk(int broker) {
    if (!ended) {
      injector.loseDisk(broker);
    }
  }

  /** Deploys a broker on a free machine, if any. The broker joins and stays after the fault. */
  public void join() {
    int id = ended ? 0 : injector.operator().deploy(random);
    if (id != 0) {
      injector.settle(id);
    }
  }

  /**
   * Kills the broker and wipes its disk, unless a Raft group would lose its majority. It returns
   * with the same id after {@link #letStart} or the end.
   */
  public void replaceDisk(int broker) {
    if (!ended && injector.operator().canLoseDisk(broker)) {
      down.put(broker, Down.DEAD);
      injector.broker(broker).kill(false);
      injector.replaceAtStart(broker, random);
      injector.settle(broker);
    }
  }

  /**
   * Kills the broker and restores its disk from a backup, unless a Raft group would lose its
   * majority. It is down until {@link #letStart} or the end.
   */
  public void putBackDisk(int broker, DiskCopy backup) {
    if (!ended && injector.operator().canLoseDisk(broker)) {
      down.put(broker, Down.DEAD);
      injector.broker(broker).kill(false);
      injector.putBackAtStart(broker, backup);
      injector.settle(broker);
    }
  }

  /** Changes the disks of brokers. They stay so after the fault. */
  public DiskSwaps swaps() {
    return injector.swaps();
  }

  /** Kills the broker and damages its journal. The broker decides by itself what follows. */
  public void damageJournal(int broker) {
    SimBroker machine = injector.broker(broker);
    if (!ended && machine.isUp()) {
      machine.kill(false);
      DamagedStart.ask(cluster(), broker);
    }
  }

  /**
   * Kills the broker and repairs its journal, which loses all since the backup, unless a Raft group
   * would lose its majority. It is down until {@link #letStart} or the end.
   */
  public void repairJournal(int broker, DiskCopy intact) {
    if (!ended && injector.operator().canLoseDisk(broker)) {
      down.put(broker, Down.DEAD);
      injector.broker(broker).kill(false);
      injector.repairAtStart(broker, intact.content());
      injector.settle(broker);
    }
  }

  /**
   * Kills the broker and damages its replica of the metadata beyond repair. It spares a broker
   * whose replica was rebuilt before, because brokers limit their rebuilds.
   */
  public void damageMetadata(int broker) {
    SimBroker machine = injector.broker(broker);
    boolean isFirstLife =
        machine.diskReplica(MetadataImage.METADATA_GROUP) == ReplicaId.of(broker, 0);
    if (!ended && machine.isUp() && isFirstLife && injector.operator().canLoseDisk(broker)) {
      cluster().world().trace().add(broker, "finds its metadata damaged");
      machine.kill(false);
      machine.disk().damageState(MetadataImage.METADATA_GROUP);
    }
  }

  /** Decommissions the broker and undeploys it once the cluster has removed it. */
  public void decommission(int broker) {
    if (!ended) {
      injector.operator().decommission(broker);
    }
  }

  /** The wall clock jumps; does not go back at the end. */
  public void jumpClock(int broker, long millis) {
    if (!ended) {
      injector.cluster().world().trace().add(broker, "clock jumps by {} ms", millis);
      injector.broker(broker).clock().jumpMillis(millis);
    }
  }

  /** All connections between two hosts are reset, once. */
  public void reset(int one, int other) {
    if (!ended) {
      injector.cluster().world().network().reset(one, other);
    }
  }

  /** Holds back unary calls that begin before the end; see {@link LateCalls.Rule}. */
  public void holdCalls(ToLongFunction<String> delayMillis) {
    cluster()
        .world()
        .network()
        .lateCalls()
        .add(
            new LateCalls.Rule(
                cluster().newClient(), method -> ended ? 0 : delayMillis.applyAsLong(method)));
  }

  /** Stalls a direction once, until the end of the fault. */
  public void clog(int from, int to) {
    if (!ended) {
      long nanos = Math.max(0, endNanos - injector.loop().nowNanos());
      injector.cluster().world().network().clog(from, to, nanos);
    }
  }

  /** Impairs a direction until the end, replacing this fault's previous impairment of it. */
  public void trouble(int from, int to, LinkImpairment trouble) {
    if (!ended) {
      ways.put(new Direction(from, to), trouble);
      injector.settleWays();
    }
  }

  /** Impairs both directions of a link. */
  public void troubleBoth(int one, int other, LinkImpairment trouble) {
    if (!ended) {
      ways.put(new Direction(one, other), trouble);
      ways.put(new Direction(other, one), trouble);
      injector.settleWays();
    }
  }

  /** Impairs all links between brokers. */
  public void troubleAll(LinkImpairment trouble) {
    between((from, to) -> true, trouble);
  }

  /** Cuts each direction between brokers of which the predicate of (from, to) is false. */
  public void shapeNetwork(Directions isOpen) {
    between((from, to) -> !isOpen.test(from, to), LinkImpairment.CUT);
  }

  /** Withdraws this fault's impairments of links. */
  public void healNetwork() {
    ways.clear();
    injector.settleWays();
  }

  private void between(Directions isMeant, LinkImpairment trouble) {
    if (ended) {
      return;
    }
    for (int from : shape().all()) {
      for (int to : shape().all()) {
        if (from != to && isMeant.test(from, to)) {
          ways.put(new Direction(from, to), trouble);
        }
      }
    }
    injector.settleWays();
  }

  void end() {
    ended = true;
  }
}
