// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.fault.FaultKind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;

/** Draws the faults of each episode from a plan and a seed. One thread. */
final class Schedule {
  /** Odd, with bits all over: numbers of episodes become seeds that have nothing in common. */
  private static final long GAMMA = 0x9E3779B97F4A7C15L;

  /** Faults in turn always include so many from the start of the plan's list. */
  private static final int CERTAIN_FAULTS = 2;

  /**
   * Describes the next episode.
   *
   * @param number from 1
   * @param seed of all that is drawn in it
   * @param faults that happen together, again and again; none: a calm episode
   * @param isInTurn whether the faults instead happen once each, one after the other
   */
  record Next(int number, long seed, List<FaultKind> faults, boolean isInTurn) {
    String text() {
      return faults.isEmpty()
          ? "calm"
          : String.join(isInTurn ? ", " : " + ", faults.stream().map(FaultKind::name).toList());
    }
  }

  private final ChaosPlan plan;
  private final long seed;
  private final List<FaultKind> kinds;
  private int number;

  /**
   * Creates a schedule.
   *
   * @param kinds that can be done here; at least one
   */
  Schedule(ChaosPlan plan, long seed, List<FaultKind> kinds) {
    this.plan = plan;
    this.seed = seed;
    this.kinds = List.copyOf(kinds);
  }

  /** Episodes in all; about, if time decides. */
  int count() {
    if (isInTurn()) {
      return 1;
    }
    return plan.minutes() == 0
        ? kinds.size()
        : Math.max(1, (int) Math.round(plan.minutes() * 60 / (plan.episodeSeconds() + 15)));
  }

  /** The next one; empty if the plan is done. */
  Optional<Next> next(double minutesSoFar) {
    boolean isOver = plan.minutes() == 0 ? number == count() : minutesSoFar >= plan.minutes();
    if (isOver) {
      return Optional.empty();
    }
    number++;
    SplittableRandom random = new SplittableRandom(seed + number * GAMMA);
    long episodeSeed = random.nextLong() >>> 1;
    if (isInTurn()) {
      return Optional.of(new Next(number, episodeSeed, drawTurns(random), true));
    }
    List<FaultKind> faults = plan.minutes() == 0 ? List.of(kinds.get(number - 1)) : draw(random);
    return Optional.of(new Next(number, episodeSeed, faults, false));
  }

  private boolean isInTurn() {
    return plan.minutes() == 0 && plan.faultsInTurn() > 0;
  }

  private List<FaultKind> drawTurns(SplittableRandom random) {
    Random order = new Random(random.nextLong());
    List<FaultKind> drawn = new ArrayList<>(kinds);
    Collections.shuffle(drawn.subList(Math.min(CERTAIN_FAULTS, drawn.size()), drawn.size()), order);
    drawn = drawn.subList(0, Math.min(plan.faultsInTurn(), drawn.size()));
    Collections.shuffle(drawn, order);
    return List.copyOf(drawn);
  }

  private List<FaultKind> draw(SplittableRandom random) {
    if (random.nextDouble() < plan.calmShare()) {
      return List.of();
    }
    List<FaultKind> drawn = new ArrayList<>();
    List<FaultKind> left = new ArrayList<>(kinds);
    int wanted = Math.min(left.size(), 1 + random.nextInt(plan.faultsAtOnce()));
    while (drawn.size() < wanted && !left.isEmpty()) {
      FaultKind next = left.remove(random.nextInt(left.size()));
      if (next.length().isPresent()) {
        return List.of(next);
      }
      drawn.add(next);
      if (next.mayCostDisk()) {
        left.removeIf(FaultKind::mayCostDisk);
      }
    }
    return List.copyOf(drawn);
  }
}
