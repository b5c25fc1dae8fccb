// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.fault.FaultKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Draws the faults of each episode from a plan and a seed. One thread. */
final class Schedule {
  /** Odd, with bits all over: numbers of episodes become seeds that have nothing in common. */
  private static final long GAMMA = 0x9E3779B97F4A7C15L;

  /**
   * What an episode does.
   *
   * @param number from 1
   * @param seed of all that is drawn in it
   * @param faults that happen together, again and again; none: a calm episode
   */
  record Next(int number, long seed, List<FaultKind> faults) {
    String text() {
      return faults.isEmpty()
          ? "calm"
          : String.join(" + ", faults.stream().map(FaultKind::name).toList());
    }
  }

  private final ChaosPlan plan;
  private final long seed;
  private final List<FaultKind> kinds;
  private int number;

  /**
   * A schedule.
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
    return plan.minutes() == 0
        ? kinds.size()
        : Math.max(1, (int) Math.round(plan.minutes() * 60 / (plan.episodeSeconds() + 15)));
  }

  /** The next one; empty if the plan is done. */
  Optional<Next> next(double minutesSoFar) {
    boolean isOver = plan.minutes() == 0 ? number == kinds.size() : minutesSoFar >= plan.minutes();
    if (isOver) {
      return Optional.empty();
    }
    number++;
    SplittableRandom random = new SplittableRandom(seed + number * GAMMA);
    long episodeSeed = random.nextLong() >>> 1;
    List<FaultKind> faults = plan.minutes() == 0 ? List.of(kinds.get(number - 1)) : draw(random);
    return Optional.of(new Next(number, episodeSeed, faults));
  }

  private List<FaultKind> draw(SplittableRandom random) {
    List<FaultKind> drawn = new ArrayList<>();
    if (random.nextDouble() < plan.calmShare()) {
      return drawn;
    }
    List<FaultKind> left = new ArrayList<>(kinds);
    int wanted = Math.min(left.size(), 1 + random.nextInt(plan.faultsAtOnce()));
    while (drawn.size() < wanted && !left.isEmpty()) {
      FaultKind next = left.remove(random.nextInt(left.size()));
      drawn.add(next);
      if (next.mayCostDisk()) {
        left.removeIf(FaultKind::mayCostDisk);
      }
    }
    return drawn;
  }
}
