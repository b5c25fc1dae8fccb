// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.Intensity;
import dev.almadia.simulation.fault.kinds.FaultKinds;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Consumers;
import dev.almadia.simulation.workload.Resenders;
import dev.almadia.simulation.workload.access.AccessWorkload;
import dev.almadia.simulation.workload.admin.IdleWorkload;
import dev.almadia.simulation.workload.admin.NewNamesWorkload;
import dev.almadia.simulation.workload.admin.ReplicationGoalsWorkload;
import dev.almadia.simulation.workload.cost.OrdinaryDays;
import dev.almadia.simulation.workload.group.ExpiringGroupsWorkload;
import dev.almadia.simulation.workload.group.FullGroupsWorkload;
import dev.almadia.simulation.workload.produce.GrowthWorkload;
import dev.almadia.simulation.workload.produce.PrunedProducersWorkload;
import dev.almadia.simulation.workload.race.RaceWorkload;
import dev.almadia.simulation.workload.recovery.LostDiskWorkload;
import java.util.List;

/** The table of all scenarios. */
public final class Scenarios {
  /** Tests of what happens at a moment need many such moments. */
  private static final Intensity OFTEN = new Intensity(4, 10, 60, false);

  /** More of these, and clients would hardly get anything done. */
  private static final Intensity RARELY = new Intensity(4, 2, 12, false);

  private static final List<FaultKind> MIX =
      FaultKinds.general().stream()
          .filter(kind -> !kind.needsLastingProcesses() && !kind.changesMembers())
          .toList();

  private static final List<FaultKind> MEMBERS =
      FaultKinds.general().stream()
          .filter(kind -> !kind.needsLastingProcesses())
          .filter(kind -> !List.of("bit-flip", "disk-put-back").contains(kind.name()))
          .toList();

  private static final List<Scenario> ALL =
      List.of(
          Scenario.of("mix", "everything: each seed draws its cluster, load and faults", MIX),
          Scenario.of("calm", "no faults at all", List.of())
              .with(Intensity.NONE)
              .with(Ending.HEAL_ALL),
          Scenario.of(
                  "crashes",
                  "brokers are killed, alone, together and while they start",
                  kinds("crash", "crash-some", "crash-all", "crash-leader", "crash-loop"))
              .with(RARELY),
          Scenario.of(
                  "power",
                  "machines lose power and their unsynced writes",
                  kinds("power-one", "power-some", "power-all", "crash", "slow-disk"))
              .with(RARELY),
          Scenario.of(
                  "partitions",
                  "network partitions of every shape",
                  kinds(
                      "isolate",
                      "halves",
                      "majority-split",
                      "bridge",
                      "ring",
                      "star",
                      "client-cut",
                      "client-lost"))
              .with(ClusterHints.sizes(3, 4, 5, 5, 7)),
          Scenario.of(
                  "one-way",
                  "brokers can only send or only receive",
                  kinds("deaf", "mute", "one-way", "client-cut"))
              .with(ClusterHints.sizes(3, 5)),
          Scenario.of(
                  "bridge-and-ring",
                  "majorities that overlap in one broker",
                  kinds("bridge", "ring", "star"))
              .with(ClusterHints.sizes(5, 5, 7)),
          Scenario.of(
              "pauses",
              "brokers are paused and resumed",
              kinds("pause", "pause-leader", "pause-all", "stale-leader", "disk-stall")),
          Scenario.of(
                  "clocks",
                  "clocks drift and jump",
                  kinds("clock-jump", "clock-strobe", "pause", "crash"))
              .with(new ClusterHints(List.of(), false, 20_000, false, false)),
          Scenario.of(
                  "wrong-clocks",
                  "clocks of a minority are wrong by hours or weeks; topics keep their records for"
                      + " one hour",
                  kinds("wrong-clock", "crash-leader", "isolate", "stop"))
              .with(ClusterHints.sizes(3, 3, 5))
              .withRetention(3_600_000),
          Scenario.of(
              "disks",
              "disks fail, fill up, stall and corrupt data",
              kinds(
                  "slow-disk",
                  "disk-stall",
                  "overtaken-disk",
                  "write-fails",
                  "sync-fails",
                  "sync-power",
                  "disk-full",
                  "bit-flip",
                  "power-one")),
          Scenario.of(
                  "lost-disk",
                  "a minority of the disks is lost; no crashes or restarts otherwise",
                  kinds("lost-disk", "isolate", "one-way", "pause", "slow-disk", "lossy"))
              .with(ClusterHints.sizes(3, 5)),
          Scenario.of(
              "slow",
              "slow disks, slow links, slow computing",
              kinds("slow-disk", "slow-shards", "slow-link", "clog", "lossy", "disk-stall")),
          Scenario.of(
                  "stalls",
                  "one disk stalls or crawls, or all stall together; service must move, or stay",
                  kinds("disk-stall", "all-disks-stall", "disk-crawl"))
              .withWorkload(IdleWorkload::start)
              .with(new Intensity(1, 1, 3, false))
              .with(ClusterHints.sizes(3, 3, 3, 5))
              .withVariants(Scenarios::drawStall),
          Scenario.of(
                  "rolling-restarts",
                  "brokers restart gracefully, one at a time",
                  kinds("rolling-restart", "stop"))
              .with(RARELY),
          Scenario.of(
                  "elections",
                  "faults coincide with leader changes",
                  kinds(
                      "crash-leader",
                      "pause-leader",
                      "crash",
                      "power-one",
                      "isolate",
                      "deaf",
                      "mute",
                      "stop"))
              .with(new Intensity(4, 5, 30, true)),
          Scenario.of(
                  "successors",
                  "new leaders are killed at once, and deposed ones return with longer logs",
                  kinds("successor-lost"))
              .with(new Intensity(1, 6, 12, false))
              .with(ClusterHints.sizes(3, 3, 5)),
          Scenario.of(
                  "left-behind",
                  "deposed leaders keep running, unaware of their successors",
                  kinds("stale-leader", "overtaken-disk"))
              .with(new Intensity(2, 6, 20, false))
              .with(ClusterHints.sizes(3, 3, 5)),
          Scenario.of(
                  "flapping",
                  "links go down and up constantly",
                  kinds("flapping", "resets", "client-resets"))
              .with(OFTEN),
          Scenario.of("minority-for-ever", "the mix; at the end a minority stays broken", MIX)
              .with(ClusterHints.sizes(3, 3, 5))
              .with(Ending.BROKEN_MINORITY),
          Scenario.of(
                  "buffered",
                  "topics do not wait for syncs; brokers are killed, but keep power",
                  kinds("crash", "crash-some", "crash-all", "crash-leader", "crash-loop"))
              .with(RARELY)
              .with(new ClusterHints(List.of(), false, 0, true, false)),
          Scenario.of(
                  "members",
                  "the mix with admin operations; brokers join, leave and lose disks",
                  MEMBERS)
              .with(ClusterHints.members(3, 3, 3, 4, 5))
              .with(Ending.HEAL_ALL),
          Scenario.of(
                  "replica-goals",
                  "topics take the default replication factor, while brokers join and are drained",
                  MEMBERS)
              .withWorkload(ReplicationGoalsWorkload::start)
              .with(ClusterHints.members(3, 3, 4))
              .with(Ending.HEAL_ALL),
          Scenario.of(
                  "moves",
                  "replicas move all the time, while leaders are cut off or killed",
                  kinds("mute", "isolate", "crash-leader"))
              .withMoves()
              .with(new Intensity(3, 10, 25, false))
              .with(ClusterHints.members(4, 5))
              .with(Ending.HEAL_ALL),
          Scenario.of(
                  "backups",
                  "disks are restored from backups that are a few seconds old",
                  kinds("disk-put-back", "slow-disk", "slow-link"))
              .with(RARELY)
              .with(ClusterHints.members(3, 3, 5))
              .with(Ending.HEAL_ALL),
          SwapScenario.create(),
          DamageScenario.create(),
          Scenario.of(
                  "journals",
                  "journals and metadata are damaged; they are set aside, repaired or rebuilt",
                  kinds(
                      "journal-damaged",
                      "journal-repaired",
                      "metadata-damaged",
                      "crash",
                      "slow-disk",
                      "slow-link"))
              .with(RARELY)
              .with(ClusterHints.members(3, 3, 5))
              .with(Ending.HEAL_ALL),
          Scenario.of("cut-logs", "the mix with trimmed logs; lagging replicas are reset", MIX)
              .withTrims()
              .withRolls(0.5),
          Scenario.of(
                  "catch-up",
                  "replicas lag behind trimmed logs, while brokers are slow and messages come twice",
                  kinds("isolate", "slow-disk", "slow-shards", "duplicates"))
              .withTrimsEvery(100L)
              .withRolls(0.5)
              .with(new Intensity(4, 12, 30, false))
              .with(new ClusterHints(List.of(3, 5), true, 0, false, false)),
          Scenario.of(
                  "producers",
                  "the mix with trimmed logs and idempotent producers that resend",
                  MIX)
              .withTrims()
              .with(new Resenders(4, 0)),
          Scenario.of("record-ids", "the mix with trimmed logs and deduplication by record id", MIX)
              .withTrims()
              .with(new Resenders(0, 4)),
          Scenario.of(
                  "groups",
                  "the mix with trimmed logs and consumer groups with changing members",
                  MIX)
              .withTrims()
              .with(new Consumers(3, 4)),
          Scenario.of(
                  "full-groups",
                  "groups fill small bounds of memory that differ between brokers",
                  MIX)
              .withTrims()
              .withWorkload(FullGroupsWorkload::start)
              .withVariants(Scenarios::shortAndHealed),
          Scenario.of("idle-names", "idle groups expire, and producer names are pruned", MIX)
              .withTrims()
              .withWorkload(ExpiringGroupsWorkload::start)
              .withWorkload(PrunedProducersWorkload::start)
              .lasting(30_000)
              .with(ClusterHints.sizes(3, 3, 5))
              .with(Ending.HEAL_ALL),
          Scenario.of(
                  "coordinators",
                  "consumer groups lose touch with their coordinators, which may be deposed",
                  kinds("lost-watches", "lost-commits", "stale-leader"))
              .with(new Intensity(2, 6, 20, false))
              .with(ClusterHints.sizes(3))
              .with(new Consumers(3, 3)),
          Scenario.of(
                  TransactionScenario.NAME,
                  "transactions, a bank and an exactly-once pipeline under all kinds of fault",
                  FaultKinds.forTransactions())
              .withRolls(0.5)
              .withVariants(TransactionScenario::draw),
          Scenario.of(
                  "secure",
                  "security is enforced; API keys and roles are granted and revoked under faults",
                  kinds("metadata-cut"))
              .withSecurity()
              .withWorkload(AccessWorkload::start)
              .withVariants(SecureScenario::draw),
          Scenario.of(
                  "growth",
                  "a topic gains partitions while producers resend by sequence and by record id",
                  kinds("metadata-cut"))
              .withWorkload(GrowthWorkload::start)
              .withWorkload(NewNamesWorkload::start)
              .withVariants(GrowthScenario::draw),
          Scenario.of(
                  "numbered-ids",
                  "idempotent producers repeat record ids, and their topic may gain partitions",
                  kinds("metadata-cut"))
              .withWorkload(GrowthWorkload::startWithRepeats)
              .withVariants(GrowthScenario::draw),
          Scenario.of(
                  "compaction",
                  "a compacted topic has writers, slow readers and look-ups, and all topics roll",
                  MIX)
              .withRolls(1)
              .withVariants(CompactionScenario::draw),
          Scenario.of(
                  "tiering",
                  "a topic is kept in an object store that fails, loses objects and is swapped; it is restored, and disks are put back",
                  MIX)
              .withRolls(1)
              .withVariants(CompactionScenario::drawTiered),
          Scenario.of(
                  "costs",
                  "compacted and tiered topics have ordinary days and then idle ones, whose costs are bounded",
                  kinds("crash"))
              .withWorkload(OrdinaryDays::start)
              .withVariants(Scenarios::drawCosts),
          Scenario.of(
                  "kafka-transactions",
                  "Kafka's transactional producers and readers of committed records share a topic that rolls",
                  MIX)
              .withRolls(1)
              .withVariants(CompactionScenario::drawTransactional),
          Scenario.of(
                  "schemas",
                  "clients register, import, delete and read schemas, whose topic is compacted",
                  MIX)
              .withRolls(1)
              .withVariants(CompactionScenario::drawSchemas),
          Scenario.of(
                  "mirror",
                  "a mirror follows a source that compacts, trims and truncates; topics fail over and back",
                  MIX)
              .withRolls(1)
              .withVariants(CompactionScenario::drawMirror),
          Scenario.of(
                  QueueScenario.NAME,
                  "workers of queue groups stall, crash, repeat calls and use transactions",
                  MIX)
              .withRolls(0.5)
              .withVariants(QueueScenario::draw),
          Scenario.of(
                  "lost-disks",
                  "disks are lost with partitions of one and two replicas, and an operator confirms the loss",
                  kinds("crash"))
              .withWorkload(LostDiskWorkload::start)
              .withVariants(Scenarios::shortAndHealed),
          Scenario.of(
                  "races",
                  "faults are timed to hit a vote, an unsynced tail, a long poll, a retry or a roll",
                  kinds("crash"))
              .withRolls(0.5)
              .withWorkload(RaceWorkload::start)
              .withVariants(Scenarios::shortAndHealed),
          Scenario.of(
                  "idle",
                  "unused partitions sleep, while the metadata changes often and its log is trimmed",
                  MIX)
              .withWorkload(IdleWorkload::start)
              .withVariants(IdleScenario::draw),
          CombinedScenario.create(),
          Scenario.of("tiny", "the mix with tiny limits everywhere", MIX)
              .with(new ClusterHints(List.of(), true, 0, false, false)));

  private Scenarios() {}

  /** The run before a workload that begins after the verdict. */
  private static Scenario shortAndHealed(Scenario scenario, SimRandom unused) {
    return scenario
        .shortVariant(scenario.kinds())
        .with(ClusterHints.sizes(3, 3, 5))
        .with(Ending.HEAL_ALL);
  }

  private static Scenario drawCosts(Scenario scenario, SimRandom seed) {
    return shortAndHealed(scenario, seed)
        .with(ClusterHints.sizes(1, 3, 3, 3))
        .withSegments(OrdinaryDays.LIMITS)
        .withScrubEvery(OrdinaryDays.SCRUB_MILLIS);
  }

  /** Most seeds are short and have a single stall, whose check no other fault can call off. */
  private static Scenario drawStall(Scenario scenario, SimRandom seed) {
    return seed.split("variant").chance(0.4)
        ? scenario
        : scenario
            .shortVariant(kinds("disk-stall"))
            .with(new Intensity(1, 1, 1, false))
            .with(scenario.hints());
  }

  private static List<FaultKind> kinds(String... names) {
    return FaultKinds.named(List.of(names));
  }

  /** All, the default first. */
  public static List<Scenario> all() {
    return ALL;
  }

  /**
   * The one with this name.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Scenario named(String name) {
    return ALL.stream()
        .filter(scenario -> scenario.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no scenario '" + name + "'"));
  }
}
