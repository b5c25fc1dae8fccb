// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/** Wrong clocks and slow CPUs. */
final class MachineFaults {
  private static final List<Long> JUMPS_MILLIS = List.of(50L, 2_000L, 60_000L, 3_600_000L);
  private static final List<Long> CLOCK_STROBE_JUMPS_MILLIS = List.of(5L, 200L, 10_000L);
  private static final int EVERY_MILLIS_MAX = 200;
  private static final long HOUR_MILLIS = 3_600_000;
  private static final List<Long> HOURS = List.of(2L, 30L, 200L, 2_000L);
  private static final List<Long> PAUSES_MILLIS = List.of(1L, 10L, 50L, 200L);

  private MachineFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "clock-jump",
                "a wall clock jumps by up to an hour, and often back again",
                MachineFaults::clockJump)
            .lasting(500, 30_000),
        Kind.of(
                "clock-strobe",
                "a wall clock jumps back and forth many times a second",
                MachineFaults::clockStrobe)
            .lasting(500, 15_000),
        Kind.of(
                "wrong-clock",
                "a wall clock in a fixed minority is wrong by hours or weeks",
                MachineFaults::wrongClock)
            .lasting(500, 60_000)
            .withVictims(),
        Kind.of("slow-shards", "a broker's shards run much slower", MachineFaults::slowShards)
            .lasting(1_000, 20_000));
  }

  /** One wall clock is wrong for a while. */
  private static Fault clockJump(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    long millis = random.pick(JUMPS_MILLIS) * (random.chance(0.5) ? 1 : -1);
    boolean returns = random.chance(0.7);
    return new Jump(broker, millis, returns);
  }

  private record Jump(int broker, long millis, boolean returns) implements Fault {
    @Override
    public String text() {
      return "clock of "
          + FaultShape.text(broker)
          + " jumps by "
          + millis
          + " ms"
          + (returns ? " and back" : "");
    }

    @Override
    public void begin(ActiveFault active) {
      active.jumpClock(broker, millis);
    }

    @Override
    public void end(ActiveFault active) {
      if (returns) {
        active.jumpClock(broker, -millis);
      }
    }
  }

  /** One wall clock cannot be relied on. */
  private static Fault clockStrobe(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    long millis = random.pick(CLOCK_STROBE_JUMPS_MILLIS);
    return Fault.of(
        "clock of " + FaultShape.text(broker) + " jumps to and fro by " + millis + " ms",
        active -> swing(active, broker, millis));
  }

  private static void swing(ActiveFault active, int broker, long millis) {
    active.jumpClock(broker, millis);
    active.later(
        active.random().between(1, EVERY_MILLIS_MAX), () -> swing(active, broker, -millis));
  }

  /**
   * A wall clock is wrong by hours or weeks for a while, as that of a machine without a battery
   * before its time service has answered. Only those of a minority ever are, so the time can be
   * known: nothing may be removed early, and nothing is old enough to be removed at all.
   */
  private static Fault wrongClock(SimRandom random, FaultShape shape) {
    int broker = random.pick(shape.victims());
    long hours = random.pick(HOURS) * (random.chance(0.7) ? -1 : 1);
    return new Wrong(broker, hours);
  }

  private record Wrong(int broker, long hours) implements Fault {
    @Override
    public String text() {
      return "clock of " + FaultShape.text(broker) + " is wrong by " + hours + " h";
    }

    @Override
    public void begin(ActiveFault active) {
      active.jumpClock(broker, hours * HOUR_MILLIS);
    }

    @Override
    public void end(ActiveFault active) {
      active.jumpClock(broker, -hours * HOUR_MILLIS);
    }
  }

  private static Fault slowShards(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    long millis = random.pick(PAUSES_MILLIS);
    return Fault.of(
        "turns of " + FaultShape.text(broker) + " take " + millis + " ms more",
        active -> active.slowTurns(broker, millis));
  }
}
