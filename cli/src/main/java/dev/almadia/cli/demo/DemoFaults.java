// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.demo;

import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.HostAndPort;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Carries out the commands that are typed into the demo, and tells their effects. One thread. */
final class DemoFaults {
  private final DemoRun run;
  private final DemoCluster cluster;
  private final LoopbackNetwork network;
  private final Set<Integer> isolated = new HashSet<>();

  DemoFaults(DemoRun run, DemoCluster cluster, LoopbackNetwork network) {
    this.run = run;
    this.cluster = cluster;
    this.network = network;
  }

  void obey(DemoInput.Action action) throws InterruptedException {
    switch (action.verb()) {
      case KILL -> kill(action.brokerId());
      case START -> start(action.brokerId());
      case ISOLATE -> isolate(action.brokerId());
      case HEAL -> heal();
    }
  }

  private void kill(int id) throws InterruptedException {
    if (!cluster.running().contains(id)) {
      run.ok("broker " + id + " is down already");
      return;
    }
    boolean servedConsole = cluster.running().get(0) == id;
    showLoss(
        id,
        () -> {
          cluster.kill(id);
          run.ok("killed broker " + id + "; 'start " + id + "' brings it back");
          if (servedConsole && !cluster.running().isEmpty()) {
            run.sayConsole(cluster.running().get(0));
          }
        });
  }

  private void isolate(int id) throws InterruptedException {
    if (isolated.contains(id)) {
      run.ok("broker " + id + " is isolated already");
      return;
    }
    boolean servedConsole = linked().indexOf(id) == 0;
    showLoss(
        id,
        () -> {
          network.isolate(id);
          isolated.add(id);
          run.ok("isolated broker " + id + " from the other brokers; 'heal' ends the cut");
          if (servedConsole && hasMajority()) {
            run.detail("its console sees only its own side of the cut; the majority has this one:");
            run.sayConsole(linked().get(0));
          }
        });
  }

  private void start(int id) throws InterruptedException {
    if (cluster.running().contains(id)) {
      run.ok("broker " + id + " is running already");
      return;
    }
    cluster.start(id);
    showReturn(
        id, isolated.contains(id) ? "started again, and is still isolated" : "started again");
    if (cluster.running().get(0) == id) {
      run.sayConsole(id);
    }
  }

  private void heal() throws InterruptedException {
    List<Integer> returning = cluster.running().stream().filter(isolated::contains).toList();
    network.heal();
    run.ok(isolated.isEmpty() ? "no broker is isolated" : "healed the network");
    isolated.clear();
    for (int id : returning) {
      showReturn(id, "is connected again");
    }
  }

  private void showLoss(int id, Runnable fault) throws InterruptedException {
    try (AlmadiaClient client = connectBeside(id)) {
      Map<String, Integer> before = isWhole() ? DemoRun.leaders(client.admin()) : Map.of();
      fault.run();
      if (before.containsValue(id)) {
        run.showElection(client.admin(), before, id, System.nanoTime());
      }
    }
    sayMajority();
  }

  private void showReturn(int id, String how) throws InterruptedException {
    if (isWhole()) {
      try (AlmadiaClient client = connectBeside(id)) {
        run.showCatchUp(client.admin(), id, how);
      }
    } else {
      run.ok("broker " + id + " " + how);
      sayMajority();
    }
  }

  /** A broker that is cut off still answers, but learns of no election. So another one is asked. */
  private AlmadiaClient connectBeside(int id) {
    HostAndPort other = HostAndPort.parse(cluster.endpoint(id % DemoCluster.BROKERS + 1));
    return AlmadiaClient.connect(cluster.clientOptions().withServers(List.of(other)));
  }

  /** The brokers that run and are not isolated, in order. */
  private List<Integer> linked() {
    return cluster.running().stream().filter(id -> !isolated.contains(id)).toList();
  }

  private boolean isWhole() {
    return linked().size() == DemoCluster.BROKERS;
  }

  private boolean hasMajority() {
    return linked().size() > DemoCluster.BROKERS / 2;
  }

  private void sayMajority() {
    run.detail(
        hasMajority()
            ? "two of three brokers are a majority: writes go on"
            : "no majority: writes wait until two brokers "
                + (isolated.isEmpty() ? "run" : "reach each other")
                + "; acknowledged records are safe");
  }
}
