// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.EventLoop;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Executes a fault plan in virtual time, then heals the cluster or all but a minority of it. Faults
 * may overlap freely, see {@link ActiveFault}. The runner also acts as supervisor: it restarts a
 * broker that exited unless a fault keeps it down. Simulation thread only.
 */
public final class FaultRunner {
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final long SUPERVISE_NANOS = 250 * NANOS_PER_MILLI;
  private static final long WATCH_NANOS = 5 * NANOS_PER_MILLI;

  /** A fault that waits for an election does not wait longer. */
  private static final long WAIT_NANOS_MAX = 5_000 * NANOS_PER_MILLI;

  private static final long FOR_EVER = Long.MAX_VALUE / 2;

  private record Active(PlannedFault planned, ActiveFault effects) {}

  private final SimCluster cluster;
  private final EventLoop loop;
  private final SimRandom random;
  private final FaultInjector injector;
  private final FaultPlan plan;
  private final Set<Integer> dropped;
  private final List<Active> active = new ArrayList<>();
  private final SortedMap<String, Long> injected = new TreeMap<>();
  private final Deque<PlannedFault> waiting = new ArrayDeque<>();
  private final Set<Integer> brokenForEver = new TreeSet<>();
  private long leadersSeen;
  private boolean healed;

  /**
   * A runner; nothing happens before {@link #start}.
   *
   * @param random the one that the plan was drawn from
   * @param dropped numbers of faults that are left out
   */
  public FaultRunner(
      SimCluster cluster,
      SimRandom random,
      FaultShape shape,
      FaultPlan plan,
      Set<Integer> dropped) {
    this.cluster = cluster;
    this.loop = cluster.world().loop();
    this.random = random;
    this.injector = new FaultInjector(cluster, shape);
    this.plan = plan;
    this.dropped = dropped;
  }

  /** The plan starts now, on a cluster whose brokers run. */
  public void start() {
    for (PlannedFault planned : plan.without(dropped)) {
      var _ = loop.after(planned.atNanos(), () -> due(planned));
    }
    supervise();
    if (plan.atElections()) {
      leadersSeen = Leaders.fingerprint(cluster);
      watchLeaders();
    }
  }

  private void due(PlannedFault planned) {
    if (healed) {
      return;
    }
    if (!plan.atElections()) {
      begin(planned);
      return;
    }
    waiting.add(planned);
    var _ =
        loop.after(
            WAIT_NANOS_MAX,
            () -> {
              if (!healed && waiting.remove(planned)) {
                begin(planned);
              }
            });
  }

  private void watchLeaders() {
    if (healed) {
      return;
    }
    if (!waiting.isEmpty()) {
      long leaders = Leaders.fingerprint(cluster);
      if (leaders != leadersSeen) {
        PlannedFault planned = waiting.remove();
        begin(planned);
        leaders = Leaders.fingerprint(cluster);
      }
      leadersSeen = leaders;
    }
    var _ = loop.after(WATCH_NANOS, this::watchLeaders);
  }

  private void supervise() {
    injector.supervise();
    var _ = loop.after(SUPERVISE_NANOS, this::supervise);
  }

  private void begin(PlannedFault planned) {
    cluster.world().trace().note(0, "fault begins:", planned.kind() + " " + planned.fault().text());
    injected.merge(planned.kind(), 1L, Long::sum);
    cluster.noteFault();
    long endNanos = loop.nowNanos() + planned.lastsNanos();
    ActiveFault effects = injector.open(random.split("hold", planned.number()), endNanos);
    Active one = new Active(planned, effects);
    active.add(one);
    var _ = loop.at(endNanos, () -> end(one));
    planned.fault().begin(effects);
  }

  private void end(Active one) {
    if (active.remove(one)) {
      PlannedFault planned = one.planned();
      cluster.world().trace().note(0, "fault ends:", planned.kind() + " " + planned.fault().text());
      planned.fault().end(one.effects());
      injector.release(one.effects());
    }
  }

  /** Ends all faults and injects no more. Brokers with damaged data stay down. */
  public void healAll() {
    heal(List.of());
  }

  /** Heals all faults, and then gives each victim a permanent failure. */
  public void healAllButVictims() {
    heal(injector.shape().victims());
  }

  private void heal(List<Integer> broken) {
    healed = true;
    waiting.clear();
    for (Active one : List.copyOf(active)) {
      end(one);
    }
    cluster.world().network().heal();
    injector.swaps().heal();
    for (int id : injector.shape().all()) {
      boolean harmed = injector.writtenOff().contains(id);
      if (harmed || broken.contains(id)) {
        SimRandom own = random.split("for ever", id);
        LastingFault lasting =
            harmed ? LastingFault.DOWN : own.pick(List.of(LastingFault.values()));
        brokenForEver.add(id);
        Fault fault = lasting.of(id);
        cluster.world().trace().note(0, "broken:", fault.text());
        fault.begin(injector.open(own.split("hold"), FOR_EVER));
      }
    }
  }

  /** Brokers that have to be healthy after the heal; ascending. */
  public List<Integer> healthy() {
    return injector.shape().all().stream()
        .filter(id -> !brokenForEver.contains(id) && cluster.broker(id).isDeployed())
        .toList();
  }

  /** How many faults began, by kind. */
  public SortedMap<String, Long> injected() {
    return Collections.unmodifiableSortedMap(new TreeMap<>(injected));
  }

  public int active() {
    return active.size();
  }

  /** Whether the faults have ended and no broker stays broken. */
  public boolean isAllHealed() {
    return healed && brokenForEver.isEmpty();
  }
}
