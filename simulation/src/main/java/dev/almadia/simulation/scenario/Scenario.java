// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultPlan;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.fault.Intensity;
import dev.almadia.simulation.fault.kinds.FaultKinds;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Consumers;
import dev.almadia.simulation.workload.Resenders;
import dev.almadia.simulation.workload.TransactionOptions;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The faults, cluster and clients of a simulation. Immutable. Add new ones to {@link Scenarios}.
 *
 * @param name for the command line: small letters and hyphens
 * @param text what it is, one line
 * @param kinds of fault that may be in it
 * @param intensity how many faults
 * @param hints requirements on the cluster
 * @param faultMillis how long there are faults, in virtual time
 * @param ending what is healed after them
 * @param cuts whether logs are trimmed
 * @param resendersMax maximum numbers of clients that rely on deduplication
 * @param consumersMax consumer groups and members of each, at most
 * @param retentionMillis retention of topics; 0 for the default
 */
public record Scenario(
    String name,
    String text,
    List<FaultKind> kinds,
    Intensity intensity,
    ClusterHints hints,
    long faultMillis,
    Ending ending,
    boolean cuts,
    Resenders resendersMax,
    Consumers consumersMax,
    long retentionMillis) {
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final double SOME_BUFFERED = 0.2;
  private static final long FAULT_MILLIS = 60_000;

  /** Copies. */
  public Scenario {
    kinds = List.copyOf(kinds);
  }

  /** A minute of these faults on a cluster as drawn, then one of the two endings. */
  static Scenario of(String name, String text, List<FaultKind> kinds) {
    return new Scenario(
        name,
        text,
        kinds,
        Intensity.USUAL,
        ClusterHints.NONE,
        FAULT_MILLIS,
        Ending.EITHER,
        false,
        Resenders.NONE,
        Consumers.NONE,
        0);
  }

  Scenario with(Intensity other) {
    return new Scenario(
        name,
        text,
        kinds,
        other,
        hints,
        faultMillis,
        ending,
        cuts,
        resendersMax,
        consumersMax,
        retentionMillis);
  }

  Scenario with(ClusterHints other) {
    return new Scenario(
        name,
        text,
        kinds,
        intensity,
        other,
        faultMillis,
        ending,
        cuts,
        resendersMax,
        consumersMax,
        retentionMillis);
  }

  Scenario with(Ending other) {
    return new Scenario(
        name,
        text,
        kinds,
        intensity,
        hints,
        faultMillis,
        other,
        cuts,
        resendersMax,
        consumersMax,
        retentionMillis);
  }

  Scenario withCuts() {
    return new Scenario(
        name,
        text,
        kinds,
        intensity,
        hints,
        faultMillis,
        ending,
        true,
        resendersMax,
        consumersMax,
        retentionMillis);
  }

  Scenario withResenders(Resenders max) {
    return new Scenario(
        name,
        text,
        kinds,
        intensity,
        hints,
        faultMillis,
        ending,
        cuts,
        max,
        consumersMax,
        retentionMillis);
  }

  Scenario withConsumers(Consumers max) {
    return new Scenario(
        name,
        text,
        kinds,
        intensity,
        hints,
        faultMillis,
        ending,
        cuts,
        resendersMax,
        max,
        retentionMillis);
  }

  Scenario withRetention(long millis) {
    return new Scenario(
        name,
        text,
        kinds,
        intensity,
        hints,
        faultMillis,
        ending,
        cuts,
        resendersMax,
        consumersMax,
        millis);
  }

  /** Whether transactional clients run with every seed. */
  public boolean hasTransactions() {
    return name.equals(TransactionScenario.NAME);
  }

  /** The transactional clients of a seed; null if it has none. */
  public @Nullable TransactionOptions transactions(SimRandom random) {
    return hasTransactions() || (isSecure() && random.chance(SecureScenario.WITH_TRANSACTIONS))
        ? TransactionOptions.draw(random)
        : null;
  }

  /** Whether runs are short: they have a light plain load, and no quiet period. */
  public boolean isShort() {
    return hasTransactions() || isSecure() || hasGrowth();
  }

  /** Whether a topic grows. */
  public boolean hasGrowth() {
    return name.equals(GrowthScenario.NAME);
  }

  /** Whether the cluster enforces security. */
  private boolean isSecure() {
    return name.equals(SecureScenario.NAME);
  }

  /**
   * The variant that a seed runs. Only the scenarios with transactions, security or growth have
   * several.
   */
  public Scenario variant(SimRandom random) {
    if (hasGrowth()) {
      return GrowthScenario.draw(this, random);
    }
    if (isSecure()) {
      return SecureScenario.draw(this, random);
    }
    return hasTransactions() ? TransactionScenario.draw(this, random) : this;
  }

  /** Its cluster for a seed. */
  public ClusterOptions cluster(SimRandom random) {
    return isSecure() ? hints.draw(random).secured() : hints.draw(random);
  }

  /**
   * Draws the fault plan for a seed.
   *
   * @param named kinds that must all occur, even if the scenario lacks them; empty to draw from the
   *     scenario's
   * @throws IllegalArgumentException if there is no such kind
   */
  public FaultPlan plan(SimRandom random, FaultShape shape, Set<String> named) {
    long nanos = faultMillis * NANOS_PER_MILLI;
    if (named.isEmpty()) {
      return FaultPlan.draw(random, shape, kinds, intensity, nanos);
    }
    List<FaultKind> wanted = FaultKinds.named(named);
    return FaultPlan.drawAllOf(random, shape, wanted, intensity, nanos);
  }

  /**
   * Share of topics whose acknowledgements do not wait for a sync: such topics promise nothing when
   * machines lose power, so there are none if something in the plan loses what was not synced.
   */
  public double bufferedShare(FaultPlan plan) {
    if (FaultKinds.named(plan.kinds()).stream().anyMatch(FaultKind::losesUnsynced)) {
      return 0;
    }
    return hints.buffered() ? 1 : SOME_BUFFERED;
  }
}
