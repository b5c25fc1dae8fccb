// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.simulation.fault.Intensity;
import dev.almadia.simulation.fault.kinds.FaultKinds;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Trait;
import dev.almadia.simulation.workload.access.AccessWorkload;
import dev.almadia.simulation.workload.combined.CombinedOptions;
import java.util.List;

/**
 * Draws the variants of the scenario whose topics have several features. Each takes the faults of
 * another one.
 */
final class CombinedScenario {
  private static final Intensity SOME = new Intensity(3, 8, 24, false);

  /** A topic needs the time to be uploaded and restored, and to be used afterwards. */
  private static final long FAULT_MILLIS = 18_000;

  private static final List<String> BASES =
      List.of(
          "mix",
          "mix",
          "mix",
          "members",
          "members",
          "elections",
          "left-behind",
          "power",
          "disks",
          "backups",
          "calm");

  private CombinedScenario() {}

  /** It lists only the faults that every long search must meet. */
  static Scenario create() {
    return Scenario.of(
            "combined",
            "each topic has a random set of features, which change while all their clients use it",
            FaultKinds.named(List.of("crash")))
        .withRolls(1)
        .withVariants(CombinedScenario::draw);
  }

  private static Scenario draw(Scenario scenario, SimRandom seed) {
    SimRandom random = seed.split("variant");
    Scenario base = Scenarios.named(random.pick(BASES));
    boolean losesDisks = base.hints().members();
    CombinedOptions options = CombinedOptions.draw(seed.split("features"), !losesDisks);
    boolean isSecure = options.has(Trait.SECURITY);
    Scenario variant =
        scenario
            .shortVariant(isSecure ? SecureScenario.overTls(base.kinds()) : base.kinds())
            .lasting(FAULT_MILLIS)
            .with(base.kinds().isEmpty() ? Intensity.NONE : SOME)
            .with(
                losesDisks
                    ? ClusterHints.members(3, 3, 4)
                    : ClusterHints.sizes(1, 3, 3, 3, 3, 3, 5))
            .with(base.ending())
            .withFeatureLevel(FeatureLevels.NEWEST - (options.has(Trait.UPGRADE) ? 1 : 0));
    return (isSecure ? variant.withSecurity().withWorkload(AccessWorkload::start) : variant)
        .withWorkload(options);
  }
}
