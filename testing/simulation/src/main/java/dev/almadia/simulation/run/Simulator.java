// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.run;

import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.history.History;
import dev.almadia.history.check.Anomaly;
import dev.almadia.history.check.Checks;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.LeaderStability;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.fault.FaultPlan;
import dev.almadia.simulation.fault.FaultRunner;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.scenario.Scenario;
import dev.almadia.simulation.scenario.Scenarios;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.WorkloadOptions;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs one seed. A cluster forms and clients use it under faults. Then the cluster, or a majority
 * of it, is healed and must converge and serve. Finally the history is checked.
 */
public final class Simulator implements SeedRunner {
  private static final long FORM_MILLIS_MAX = 30_000;
  private static final long REST_MILLIS_MAX = 30_000;

  /** Time for new replicas to catch up. With tiny limits each entry takes a round trip. */
  private static final long MOVE_MILLIS_MAX = 120_000;

  private static final long SETTLE_MILLIS = 8_000;
  private static final long QUIET_MILLIS = 10_000;
  private static final long READ_MILLIS_MAX = 30_000;
  private static final long FRESH_MILLIS_MAX = 60_000;
  private static final int ASKED_MAX = 3;

  /** The smallest replication factor that tolerates one failure. */
  private static final int REPLICAS = 3;

  private static final int LINES_MAX = 400;
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final long HOUR_MILLIS = 3_600_000;

  @Override
  public RunResult run(RunSpec spec, @Nullable Consumer<String> traceReader) {
    return new Run(spec, traceReader).result();
  }

  private static final class Run {
    private final RunSpec spec;
    private final SimCluster cluster;
    private final FaultPlan plan;
    private final FaultRunner faults;
    private final WorkloadRun workload;
    private final List<Workload.Kind> workloads;
    private final boolean minorityStaysBroken;
    private final boolean members;
    private final long healMillisMax;
    private final boolean isShort;
    private final String options;

    Run(RunSpec spec, @Nullable Consumer<String> traceReader) {
      this.spec = spec;
      SimRandom random = new SimRandom(spec.seed()).split(spec.scenario());
      Scenario scenario = Scenarios.named(spec.scenario()).variant(random);
      isShort = scenario.isShort();
      ClusterOptions made = scenario.cluster(random);
      members = scenario.hints().members();
      healMillisMax = scenario.fillsReplicas() ? MOVE_MILLIS_MAX : REST_MILLIS_MAX;
      minorityStaysBroken = scenario.ending().breaksMinority(random.split("ending"));
      SimRandom chance = random.split("faults");
      // Where brokers may be lost for good, each group has to be able to do without them.
      boolean mayLose = minorityStaysBroken || random.split("victims").chance(0.5);
      WorkloadOptions load = scenario.load(random, SETTLE_MILLIS + QUIET_MILLIS);
      if (mayLose) {
        load.replicasWanted = REPLICAS;
      }
      int replicasMin = load.replicasMin(made.brokers());
      int clients =
          load.clientCount()
              + scenario.workloads().stream().mapToInt(Workload.Kind::clientCount).sum();
      FaultShape shape =
          members
              ? new FaultShape(made.machines(), clients, List.of())
              : FaultShape.draw(random.split("shape"), made.brokers(), clients, replicasMin);
      plan = scenario.plan(chance, shape, spec.faultKinds());
      workloads = scenario.workloads().stream().map(kind -> kind.under(plan.kinds())).toList();
      load.bufferedShare = scenario.bufferedShare(plan);
      cluster = new SimCluster(random, made, traceReader);
      cluster.brokers().forEach(broker -> broker.limitFeatureLevel(scenario.featureLevel()));
      cluster.brokers().forEach(broker -> broker.setScrub(scenario.scrub()));
      if (scenario.retentionMillis() > 0) {
        setWrong(shape.victims(), random.split("clocks"));
      }
      workload = new WorkloadRun(cluster, load);
      faults = new FaultRunner(cluster, chance, shape, plan, spec.droppedFaults());
      options =
          made
              + (scenario.featureLevel() < FeatureLevels.NEWEST
                  ? " level=" + scenario.featureLevel()
                  : "")
              + " "
              + load
              + workloads.stream().map(Workload.Kind::describe).collect(Collectors.joining())
              + (minorityStaysBroken ? " minority-stays-broken" : " all-healed");
    }

    /** Starts a minority with wrong clocks, like machines without a clock battery. */
    private void setWrong(List<Integer> brokers, SimRandom clocks) {
      for (int broker : brokers) {
        long hours = clocks.pick(List.of(0L, -2L, -200L, -2_000L, 200L));
        cluster.broker(broker).clock().jumpMillis(hours * HOUR_MILLIS);
      }
    }

    RunResult result() {
      live();
      if (cluster.world().violations().first() != null) {
        String missing = Convergence.whileUsed(cluster, faults.healthy()).missing();
        cluster.world().trace().note(0, "at the end", missing == null ? "all serve" : missing);
      }
      return new RunResult(
          spec.seed(),
          options,
          cluster.world().violations().first(),
          cluster.world().trace().hash(),
          cluster.world().trace().count(),
          cluster.world().loop().nowNanos(),
          faults.injected(),
          workload.operations(),
          plan.lines(),
          spec.keepsTrace() ? cluster.world().trace().lastLines(LINES_MAX) : List.of(),
          faults.isAllHealed());
    }

    private void live() {
      cluster.brokers().forEach(SimBroker::start);
      List<Integer> all = cluster.deployed();
      Convergence formed = Convergence.atRest(cluster, all);
      if (!converges(formed, "a cluster forms", FORM_MILLIS_MAX)) {
        return;
      }
      if (!workloads.stream().allMatch(workload::start)) {
        return;
      }
      workload.start();
      faults.start();
      cluster.runFor(plan.lengthNanos() / NANOS_PER_MILLI);
      workload.stopOrders();
      if (minorityStaysBroken) {
        faults.healAllButVictims();
      } else {
        faults.healAll();
      }
      List<Integer> healthy = faults.healthy();
      Convergence healed = Convergence.whileUsed(cluster, healthy);

      if (!converges(healed, "a healed cluster serves", healMillisMax)) {
        return;
      }
      if (members) {
        settles();
        healthy = faults.healthy();
        if (cluster.world().violations().first() != null
            || !converges(
                Convergence.whileUsed(cluster, healthy), "members settle", REST_MILLIS_MAX)) {
          return;
        }
      }
      staysQuiet(healthy);
      History history = workload.finish(healthy, READ_MILLIS_MAX);
      Convergence atRest = Convergence.atRest(cluster, healthy);
      if (!converges(atRest, "logs become equal at rest", REST_MILLIS_MAX)) {
        return;
      }
      cluster
          .world()
          .invariants()
          .rests(group -> cluster.image().partitionsByRaftGroup().containsKey(group));
      givesBack(healthy);
      if (cluster.world().violations().first() == null) {
        judge(history);
      }
      if (cluster.world().violations().first() == null && faults.isAllHealed()) {
        workload.afterVerdict();
      }
    }

    private boolean converges(Convergence convergence, String rule, long millisMax) {
      if (cluster.runUntil(millisMax, () -> convergence.missing() == null)) {
        return true;
      }
      cluster
          .world()
          .violations()
          .add("G11", rule, "not within " + millisMax + " ms: " + convergence.missing());
      return false;
    }

    /** Checks that every admin operation has finished or waits for an operator. */
    private void settles() {
      boolean isAllDone =
          cluster.runUntil(REST_MILLIS_MAX, () -> cluster.image().runningOperations().isEmpty());
      // What goes on by itself may take long: a new replica is filled.
      if (!isAllDone && !cluster.runUntil(MOVE_MILLIS_MAX, workload.askOperations())) {
        String text = workload.unexplainedOperation();
        cluster
            .world()
            .violations()
            .add("G11", "an operation ends, or says why it waits", String.valueOf(text));
      }
    }

    private void staysQuiet(List<Integer> healthy) {
      // Else leaders would move to where they are meant to be.
      boolean _ = cluster.runUntil(REST_MILLIS_MAX, cluster::pauseBalancing);
      if (isShort) {
        // The quiet period would double the cost of this short run; the other scenarios check it.
        // The clients only go on if the faults have left them too little time.
        cluster.runUntil(
            QUIET_MILLIS,
            () -> !Traffic.isTooLittle(workload.operations(), SearchSpec.OPERATIONS_MIN));
        return;
      }
      // What the last faults left behind: connections that nobody knows yet to be gone, votes.
      cluster.runFor(SETTLE_MILLIS);
      LeaderStability stability = new LeaderStability(cluster, healthy);
      BooleanSupplier asked = workload.startProbes(some(healthy));
      cluster.runFor(QUIET_MILLIS);
      String changed = stability.changed(minorityStaysBroken ? 1 : 0);
      if (changed != null) {
        cluster.world().violations().add("G11", "leaders stay when nothing breaks", changed);
      }
      cluster.runUntil(FRESH_MILLIS_MAX, asked);
    }

    /** Selects the healthy brokers to probe; probing all would take too long. */
    private static List<Integer> some(List<Integer> healthy) {
      return healthy.subList(0, Math.min(ASKED_MAX, healthy.size()));
    }

    /** Checks that idle brokers have released all write memory. */
    private void givesBack(List<Integer> healthy) {
      // A client's last write may still be under way.
      boolean _ =
          cluster.runUntil(
              REST_MILLIS_MAX,
              () -> healthy.stream().allMatch(id -> cluster.broker(id).heldBytes() == 0));
      for (int id : healthy) {
        long held = cluster.broker(id).heldBytes();
        if (held != 0) {
          cluster
              .world()
              .violations()
              .add(
                  "G12",
                  "what was held for writes is given back",
                  "broker " + id + " holds " + held + " bytes at rest");
        }
      }
    }

    private void judge(History history) {

      List<Anomaly> anomalies = Checks.all().check(history);
      if (!anomalies.isEmpty()) {
        Anomaly first = anomalies.get(0);
        cluster.world().violations().add(first.guarantee(), first.name(), first.text());
      }
    }
  }
}
