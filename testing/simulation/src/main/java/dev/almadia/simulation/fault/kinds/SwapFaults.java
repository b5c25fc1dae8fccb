// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import static dev.almadia.simulation.fault.kinds.Kind.Trait.CHANGES_MEMBERS;
import static dev.almadia.simulation.fault.kinds.Kind.Trait.LOSES_UNSYNCED;
import static dev.almadia.simulation.fault.kinds.Kind.Trait.RESTARTS_BROKERS;

import dev.almadia.broker.server.RunningBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.DiskCopy;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;
import java.util.stream.IntStream;

/** Brokers that start on another disk, while the last one stays intact. */
final class SwapFaults {
  private static final List<Long> DOWN_MILLIS_MAX = List.of(10L, 300L, 2_000L);
  private static final List<Long> RUN_MILLIS_MAX = List.of(300L, 1_000L, 4_000L);
  private static final int SWAPS_MAX = 4;
  private static final long LOOK_MILLIS = 50;

  private SwapFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "disk-swapped",
                "a broker starts on an empty disk or a former one, up to four times in a row",
                SwapFaults::swapped)
            .lasting(3_000, 15_000)
            .that(RESTARTS_BROKERS, CHANGES_MEMBERS),
        Kind.of(
                "disks-rolled",
                "brokers get an empty disk, each when the last one is ready; then the old ones return",
                SwapFaults::rolled)
            .lasting(3_000, 20_000)
            .that(RESTARTS_BROKERS, CHANGES_MEMBERS),
        Kind.of(
                "former-disk-put-back",
                "a broker starts on an empty disk, and then on an old copy of its last one",
                SwapFaults::formerPutBack)
            .lasting(3_000, 15_000)
            .that(RESTARTS_BROKERS, LOSES_UNSYNCED, CHANGES_MEMBERS),
        Kind.of(
                "empty-founders",
                "all founders start on empty disks beside a broker that has joined",
                (random, shape) -> Fault.of("the founders' disks are away", SwapFaults::founders))
            .lasting(10_000, 15_000)
            .that(RESTARTS_BROKERS, CHANGES_MEMBERS));
  }

  private static Fault swapped(SimRandom random, FaultShape shape) {
    int swaps = random.between(1, SWAPS_MAX);
    return Fault.of(
        "a disk is swapped " + swaps + " times", active -> swap(active, anyBroker(active), swaps));
  }

  private static int anyBroker(ActiveFault active) {
    return active.random().pick(active.cluster().deployed());
  }

  /** The pauses are so short that a swap meets each step of the replacement before it. */
  private static void swap(ActiveFault active, int broker, int left) {
    SimRandom random = active.random();
    Runnable next = left == 1 ? () -> {} : () -> swap(active, broker, left - 1);
    restart(
        active,
        broker,
        () -> active.swaps().mountOther(broker, random),
        () -> active.later(random.below(random.pick(RUN_MILLIS_MAX)), next));
  }

  private static void restart(ActiveFault active, int broker, Runnable meanwhile, Runnable then) {
    active.kill(broker);
    meanwhile.run();
    active.later(
        active.random().below(active.random().pick(DOWN_MILLIS_MAX)),
        () -> {
          active.letStart(broker);
          then.run();
        });
  }

  private static Fault rolled(SimRandom random, FaultShape shape) {
    List<Integer> order = shape.shuffled(random);
    return Fault.of(
        "empty disks roll over " + FaultShape.text(order),
        active ->
            roll(active, order.stream().filter(active.cluster().deployed()::contains).toList()));
  }

  private static void roll(ActiveFault active, List<Integer> left) {
    if (left.isEmpty()) {
      return;
    }
    int broker = left.get(0);
    SimDisk last = active.cluster().broker(broker).disk();
    long backMillis = active.leftMillis() * active.random().between(70, 95) / 100;
    active.later(
        backMillis,
        () -> restart(active, broker, () -> active.swaps().mount(broker, last), () -> {}));
    restart(
        active,
        broker,
        () -> active.swaps().mountEmpty(broker, active.random()),
        () -> whenReady(active, broker, () -> roll(active, left.subList(1, left.size()))));
  }

  private static void whenReady(ActiveFault active, int broker, Runnable then) {
    RunningBroker running = active.cluster().broker(broker).running();
    if (running != null && running.isReady()) {
      then.run();
    } else {
      active.later(LOOK_MILLIS, () -> whenReady(active, broker, then));
    }
  }

  private static Fault formerPutBack(SimRandom random, FaultShape shape) {
    return Fault.of("a former disk is put back", active -> backUp(active, anyBroker(active)));
  }

  private static void backUp(ActiveFault active, int broker) {
    DiskCopy copy = DiskCopy.of(active.cluster(), broker);
    active.later(
        active.leftMillis() / 3,
        () -> {
          Runnable putBack = active.swaps().preparePutBack(copy);
          restart(
              active,
              broker,
              () -> active.swaps().mountEmpty(broker, active.random()),
              () ->
                  active.later(
                      active.random().below(1 + active.leftMillis() / 2),
                      () -> restart(active, broker, putBack, () -> {})));
        });
  }

  private static void founders(ActiveFault active) {
    SimCluster cluster = active.cluster();
    int founders = cluster.world().options().brokers();
    active.join();
    cluster.deployed().stream()
        .filter(id -> id > founders)
        .findFirst()
        .ifPresent(joined -> whenReady(active, joined, () -> emptyFounders(active, founders)));
  }

  /** The founders start at different times, and the other brokers reach only some of them. */
  private static void emptyFounders(ActiveFault active, int count) {
    SimRandom random = active.random();
    List<Integer> founders = IntStream.rangeClosed(1, count).boxed().toList();
    int reached = random.pick(founders);
    List<Integer> unreached =
        founders.stream().filter(id -> id != reached && random.chance(0.5)).toList();
    if (!active.swaps().emptyFounders(random)) {
      return;
    }
    founders.forEach(active::kill);
    active.shapeNetwork((from, to) ->
        !(from > count && unreached.contains(to)) && !(to > count && unreached.contains(from)));
    founders.forEach(id -> active.later(random.below(3_000), () -> active.letStart(id)));
  }
}
