// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import static dev.almadia.simulation.fault.kinds.Kind.Trait.LOSES_UNSYNCED;
import static dev.almadia.simulation.fault.kinds.Kind.Trait.RESTARTS_BROKERS;

import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/** Broker crashes, restarts and pauses. */
final class ProcessFaults {
  private static final List<Integer> LIVES_MILLIS_MAX = List.of(1, 10, 200, 2_000);
  private static final int DOWN_MILLIS_MAX = 300;

  private ProcessFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "crash",
                "a broker is killed, as by kill -9, and starts again later",
                ProcessFaults::crash)
            .lasting(50, 20_000)
            .that(RESTARTS_BROKERS),
        Kind.of(
                "crash-some",
                "several brokers, often a majority, are killed at once",
                ProcessFaults::crashSome)
            .lasting(50, 5_000)
            .withBrokers(2)
            .that(RESTARTS_BROKERS),
        Kind.of("crash-all", "all brokers are killed at once", ProcessFaults::crashAll)
            .lasting(50, 3_000)
            .that(RESTARTS_BROKERS),
        Kind.of("crash-leader", "the leader of a Raft group is killed", ProcessFaults::crashLeader)
            .lasting(50, 10_000)
            .that(RESTARTS_BROKERS),
        Kind.of(
                "crash-loop",
                "a broker is killed again and again right after its start",
                ProcessFaults::crashLoop)
            .lasting(500, 15_000)
            .that(RESTARTS_BROKERS),
        Kind.of(
                "power-one",
                "a machine loses power; unsynced writes may be lost",
                ProcessFaults::powerOne)
            .lasting(200, 20_000)
            .that(RESTARTS_BROKERS, LOSES_UNSYNCED),
        Kind.of("power-some", "several machines lose power at once", ProcessFaults::powerSome)
            .lasting(200, 5_000)
            .withBrokers(2)
            .that(RESTARTS_BROKERS, LOSES_UNSYNCED),
        Kind.of("power-all", "all machines lose power at once", ProcessFaults::powerAll)
            .lasting(200, 3_000)
            .that(RESTARTS_BROKERS, LOSES_UNSYNCED),
        Kind.of("stop", "a broker stops as on SIGTERM and starts again later", ProcessFaults::stop)
            .lasting(500, 15_000)
            .that(RESTARTS_BROKERS),
        Kind.of(
                "rolling-restart",
                "all brokers stop and start, one after the other",
                ProcessFaults::rollingRestart)
            .lasting(5_000, 40_000)
            .that(RESTARTS_BROKERS),
        Kind.of("pause", "a broker is paused, as by SIGSTOP", ProcessFaults::pause)
            .lasting(100, 30_000),
        Kind.of("pause-leader", "the leader of a Raft group is paused", ProcessFaults::pauseLeader)
            .lasting(100, 15_000),
        Kind.of("pause-all", "all brokers are paused briefly", ProcessFaults::pauseAll)
            .lasting(50, 3_000),
        Kind.of(
                "stale-leader",
                "a leader is paused and resumes before it learns of its successor",
                ProcessFaults::staleLeader)
            .lasting(2_000, 10_000)
            .withBrokers(2));
  }

  private static Fault crash(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    return Fault.of("kill " + FaultShape.text(broker), active -> active.kill(broker));
  }

  private static Fault crashSome(SimRandom random, FaultShape shape) {
    List<Integer> some = shape.some(random, random.between(2, shape.brokers()));
    return Fault.of("kill " + FaultShape.text(some), active -> some.forEach(active::kill));
  }

  private static Fault crashAll(SimRandom random, FaultShape shape) {
    return Fault.of("kill all", active -> shape.all().forEach(active::kill));
  }

  private static Fault crashLeader(SimRandom random, FaultShape shape) {
    return Fault.of("kill a leader", active -> active.kill(active.someLeader()));
  }

  /** A process dies in its recovery, again and again. */
  private static Fault crashLoop(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    int lifeMillisMax = random.pick(LIVES_MILLIS_MAX);
    return Fault.of(
        "kill " + FaultShape.text(broker) + " within " + lifeMillisMax + " ms of each start",
        active -> turn(active, broker, lifeMillisMax));
  }

  private static void turn(ActiveFault active, int broker, int lifeMillisMax) {
    active.kill(broker);
    active.later(
        active.random().between(1, DOWN_MILLIS_MAX),
        () -> {
          active.letStart(broker);
          active.later(
              active.random().between(0, lifeMillisMax), () -> turn(active, broker, lifeMillisMax));
        });
  }

  private static Fault powerOne(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    return Fault.of("power loss " + FaultShape.text(broker), active -> active.losePower(broker));
  }

  private static Fault powerSome(SimRandom random, FaultShape shape) {
    List<Integer> some = shape.some(random, random.between(2, shape.brokers()));
    return Fault.of(
        "power loss " + FaultShape.text(some), active -> some.forEach(active::losePower));
  }

  private static Fault powerAll(SimRandom random, FaultShape shape) {
    return Fault.of("power loss of all", active -> shape.all().forEach(active::losePower));
  }

  /** One broker stops in good order. */
  private static Fault stop(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    return Fault.of("stop " + FaultShape.text(broker), active -> active.stop(broker));
  }

  private static Fault rollingRestart(SimRandom random, FaultShape shape) {
    List<Integer> order = shape.shuffled(random);
    double downShare = random.between(2, 8) / 10.0;
    return Fault.of(
        "restart " + FaultShape.text(order) + " in this order",
        active -> roll(active, order, downShare));
  }

  private static void roll(ActiveFault active, List<Integer> order, double downShare) {
    long turnMillis = active.leftMillis() / order.size();
    for (int i = 0; i < order.size(); i++) {
      int broker = order.get(i);
      long stopMillis = i * turnMillis;
      active.later(stopMillis, () -> active.stop(broker));
      active.later(stopMillis + (long) (turnMillis * downShare), () -> active.letStart(broker));
    }
  }

  private static Fault pause(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    return Fault.of("pause " + FaultShape.text(broker), active -> active.pause(broker));
  }

  /** A process stands still that leads. */
  private static Fault pauseLeader(SimRandom random, FaultShape shape) {
    return Fault.of("pause a leader", active -> active.pause(active.someLeader()));
  }

  private static Fault pauseAll(SimRandom random, FaultShape shape) {
    return Fault.of("pause all", active -> shape.all().forEach(active::pause));
  }

  /** A leader misses that it was replaced, and clients reach it. */
  private static Fault staleLeader(SimRandom random, FaultShape shape) {
    int pausedPercent = random.between(40, 80);
    return Fault.of("a leader is left behind", active -> leaveBehind(active, pausedPercent));
  }

  private static void leaveBehind(ActiveFault active, int pausedPercent) {
    int broker = active.someLeader();
    active.shapeNetwork((from, to) -> from != broker && to != broker);
    active.pause(broker);
    active.later(active.leftMillis() * pausedPercent / 100, () -> active.resume(broker));
  }
}
