// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.simulation.fault.Intensity;
import dev.almadia.simulation.fault.kinds.FaultKinds;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Consumers;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.compaction.CompactionWorkload;
import dev.almadia.simulation.workload.kafka.KafkaTransactionWorkload;
import dev.almadia.simulation.workload.mirror.FailoverWorkload;
import dev.almadia.simulation.workload.mirror.MirrorWorkload;
import dev.almadia.simulation.workload.schema.SchemaWorkload;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Draws the variants of the scenarios that may compact a topic. Each takes the faults of another
 * one.
 */
final class CompactionScenario {
  private static final Intensity SOME = new Intensity(3, 2, 10, false);
  private static final List<String> BASES =
      List.of(
          "mix",
          "mix",
          "mix",
          "members",
          "members",
          "members",
          "elections",
          "left-behind",
          "power",
          "disks",
          "buffered",
          "backups",
          "calm");

  private static final List<String> TIERED_BASES =
      Stream.concat(BASES.stream(), Stream.of("clocks", "wrong-clocks", "slow", "calm")).toList();

  private CompactionScenario() {}

  static Scenario draw(Scenario scenario, SimRandom seed) {
    return draw(
        scenario,
        seed,
        BASES,
        losesDisks ->
            (world, cluster) -> CompactionWorkload.start(world, cluster, !losesDisks, false));
  }

  /** The same variants with an object store, and some more. Some run at the previous level. */
  static Scenario drawTiered(Scenario scenario, SimRandom seed) {
    Scenario variant =
        draw(
            scenario,
            seed,
            TIERED_BASES,
            losesDisks ->
                (world, cluster) -> CompactionWorkload.start(world, cluster, !losesDisks, true));
    return seed.split("level").chance(0.25)
        ? variant.withFeatureLevel(FeatureLevels.NEWEST - 1)
        : variant;
  }

  /** The same variants with Kafka's transactions. */
  static Scenario drawTransactional(Scenario scenario, SimRandom seed) {
    return draw(scenario, seed, BASES, losesDisks -> KafkaTransactionWorkload::start);
  }

  /** The same variants with a mirror. Half of them fail over and back, again and again. */
  static Scenario drawMirror(Scenario scenario, SimRandom seed) {
    return seed.split("failovers").chance(0.5)
        ? draw(scenario, seed, BASES, losesDisks -> FailoverWorkload::start).with(Ending.HEAL_ALL)
        : draw(scenario, seed, BASES, losesDisks -> MirrorWorkload::startAlone);
  }

  /** The same variants with the schema registry. In some, many changes lose their answers. */
  static Scenario drawSchemas(Scenario scenario, SimRandom seed) {
    return seed.split("resets").chance(0.25)
        ? scenario
            .shortVariant(FaultKinds.named(List.of("schema-resets", "crash-leader")))
            .with(SOME)
            .with(ClusterHints.sizes(3, 3, 5))
            .withWorkload(SchemaWorkload::start)
        : draw(scenario, seed, BASES, losesDisks -> SchemaWorkload::start);
  }

  private static Scenario draw(
      Scenario scenario,
      SimRandom seed,
      List<String> bases,
      Function<Boolean, Workload.Kind> workload) {
    SimRandom random = seed.split("variant");
    Scenario base = Scenarios.named(random.pick(bases));
    ClusterHints hints = base.hints();
    boolean losesDisks = hints.members();
    Scenario variant =
        scenario
            .shortVariant(base.kinds())
            .with(base.kinds().isEmpty() ? Intensity.NONE : SOME)
            .with(
                new ClusterHints(
                    losesDisks ? List.of(3, 3, 4) : List.of(1, 3, 3, 3, 3, 3, 5),
                    false,
                    0,
                    hints.buffered(),
                    hints.members()))
            .with(base.ending())
            .with(random.chance(0.15) ? new Consumers(1, 2) : Consumers.NONE)
            .withWorkload(workload.apply(losesDisks));
    return random.chance(0.3) ? variant.withTrims() : variant;
  }
}
