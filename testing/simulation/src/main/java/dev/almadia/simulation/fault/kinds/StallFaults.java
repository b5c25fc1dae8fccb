// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.broker.server.RunningBroker;
import dev.almadia.raft.core.DiskState;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.QuorumMath;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/**
 * Disks that hang or crawl. While no other fault interferes, each also checks what the cluster does
 * about it.
 */
final class StallFaults {
  private static final long MOVE_MILLIS = 5_000;
  private static final long CRAWL_PAUSE_MILLIS = 700;
  private static final long SHED_MILLIS = 20_000;
  private static final long LOOK_MILLIS = 500;
  private static final long LAG_ENTRIES_MAX = 10;

  private StallFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of("all-disks-stall", "all disks stall together", StallFaults::allDisks)
            .lasting(3_000, 30_000),
        Kind.of("disk-crawl", "a leader's disk is very slow for long", StallFaults::crawl)
            .lasting(SHED_MILLIS, 2 * SHED_MILLIS)
            .withBrokers(2));
  }

  static Fault oneDisk(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    return Fault.of(
        "disk of " + FaultShape.text(broker) + " stalls", active -> stall(active, broker));
  }

  private static void stall(ActiveFault active, int id) {
    SimBroker broker = active.cluster().broker(id);
    boolean wasWhole = isWhole(active.cluster(), 0) && broker.isUp();
    List<GroupView> led = led(active.cluster(), id);
    active.hangDisk(id);
    active.later(
        MOVE_MILLIS, () -> checkMoved(active, id, led, "service leaves a stalled disk within 5 s"));
    active.later(
        SimBroker.STALL_LIMIT_MILLIS + MOVE_MILLIS,
        () -> {
          boolean hasPeers = active.cluster().deployed().size() > 1;
          if (active.isAlone()
              && wasWhole
              && isWhole(active.cluster(), id)
              && broker.isUp() == hasPeers) {
            fail(active, "a stalled broker exits, unless it is alone", "broker " + id);
          }
        });
  }

  private static Fault crawl(SimRandom random, FaultShape shape) {
    return Fault.of(
        "a leader's disk takes " + CRAWL_PAUSE_MILLIS + " ms more",
        active -> {
          int id = active.someLeader();
          List<GroupView> led = led(active.cluster(), id);
          active.slowDisk(id, CRAWL_PAUSE_MILLIS);
          active.later(
              SHED_MILLIS, () -> checkMoved(active, id, led, "service leaves a slow disk"));
        });
  }

  /** Whether the deployed brokers are the members, and all but this one are ready. */
  private static boolean isWhole(SimCluster cluster, int exceptId) {
    return List.copyOf(cluster.image().brokers().keySet()).equals(cluster.deployed())
        && cluster.deployed().stream()
            .filter(id -> id != exceptId)
            .map(id -> cluster.broker(id).running())
            .allMatch(running -> running != null && running.isReady());
  }

  /** The groups that a broker leads, except those whose next leader must first fill a replica. */
  private static List<GroupView> led(SimCluster cluster, int id) {
    return cluster.broker(id).views().stream()
        .filter(view -> view.role() == Role.LEADER && isWhole(cluster, 0))
        .filter(view ->
            othersOf(cluster, id, view).stream()
                .allMatch(other -> other.lastIndex() + LAG_ENTRIES_MAX >= view.commitIndex()))
        .toList();
  }

  private static List<GroupView> othersOf(SimCluster cluster, int id, GroupView own) {
    return cluster.brokers().stream()
        .filter(other -> other.id() != id)
        .flatMap(other -> other.views().stream())
        .filter(view -> view.groupId() == own.groupId())
        .toList();
  }

  private static void checkMoved(ActiveFault active, int id, List<GroupView> led, String rule) {
    SimCluster cluster = active.cluster();
    for (GroupView before : active.isAlone() ? led : List.<GroupView>of()) {
      List<GroupView> others = othersOf(cluster, id, before);
      boolean couldMove =
          others.stream().allMatch(view -> view.config().equals(before.config()))
              && new QuorumMath(before.config())
                  .isQuorum(replica -> others.stream().anyMatch(view -> view.selfId() == replica));

      boolean hasMoved =
          others.stream()
              .anyMatch(view ->
                  view.commitIndex() > before.lastIndex()
                      && view.term() > before.term()
                      && view.leaderId() != id);
      if (couldMove && !hasMoved) {
        fail(active, rule, "broker " + id + " had " + before + ", the others have " + others);
      }
    }
  }

  private static Fault allDisks(SimRandom random, FaultShape shape) {
    return Fault.of(
        "all disks stall",
        active -> {
          List<SimBroker> up = active.cluster().brokers().stream().filter(SimBroker::isUp).toList();
          shape.all().forEach(active::hangDisk);
          checkAllStay(active, up);
        });
  }

  private static void checkAllStay(ActiveFault active, List<SimBroker> brokers) {
    for (SimBroker broker : active.isAlone() ? brokers : List.<SimBroker>of()) {
      RunningBroker running = broker.running();
      if (running == null || running.diskStateOf(broker.id()) == DiskState.STALLED) {
        fail(active, "no broker gives up if all disks stall", "broker " + broker.id());
      }
    }
    active.later(LOOK_MILLIS, () -> checkAllStay(active, brokers));
  }

  private static void fail(ActiveFault active, String rule, String text) {
    active.cluster().world().violations().add("G11", rule, text);
  }
}
