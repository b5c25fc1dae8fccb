// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.damage;

import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Calls;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Workload;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Watches the copies during a run, expects all damage to heal, and then runs one script. */
public final class DamageWorkload implements Workload {
  static final String HEALS = "damage heals while a copy is intact";
  private static final int COORDINATORS = 2;
  private static final long CREATE_MILLIS = 10_000;

  private final SimCluster cluster;
  private final Caller caller;
  private final CopyChecks copies;

  private DamageWorkload(SimCluster cluster, Caller caller) {
    this.cluster = cluster;
    this.caller = caller;
    this.copies = new CopyChecks(cluster, caller.world().counts());
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static @Nullable Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    DamageWorkload workload =
        new DamageWorkload(Objects.requireNonNull(cluster), world.newCaller());
    workload.copies.start();
    return workload.passes(calls ->
        calls.await(
            "coordinators can be created",
            () -> workload.cluster.createCoordinators(COORDINATORS, CREATE_MILLIS)))
        ? workload
        : null;
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    return passes(calls -> {
      calls.awaitNone(HEALS, () -> copies.unhealed(healthy));
      calls.awaitNone(
          "a rebuilt replica catches up", Convergence.whileUsed(cluster, healthy)::missing);
    });
  }

  @Override
  public void afterVerdict() {
    boolean _ = passes(calls -> new DamageScripts(cluster, caller, calls, copies).runOne());
  }

  private boolean passes(Consumer<Calls> steps) {
    try {
      steps.accept(new Calls(cluster, caller));
      return true;
    } catch (Calls.Violated e) {
      return false;
    }
  }
}
