// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.simulation.disk.Flaw;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.DamageChoice;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Unreadable entries and segments, in partitions, coordinators and the metadata alike. */
final class DamageFaults {
  private DamageFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "wrong-bytes",
                "entries and segments change on several replicas; one copy of each stays intact",
                (random, shape) -> new Spread(Flaw.WRONG_BYTES))
            .lasting(1, 1),
        Kind.of(
                "bad-sectors",
                "entries and segments become unreadable on several replicas; one copy of each stays intact",
                (random, shape) -> new Spread(Flaw.BAD_SECTOR))
            .lasting(1, 1),
        Kind.of(
                "read-errors",
                "entries and segments are unreadable for a while, even their last copies",
                (random, shape) -> new Spread(Flaw.PASSING_ERROR))
            .lasting(500, 15_000));
  }

  /** Hits half of the Raft groups, each on most of its replicas. */
  private record Spread(Flaw flaw) implements Fault {
    @Override
    public String text() {
      return "on several disks";
    }

    @Override
    public void begin(ActiveFault active) {
      Set<Long> groups = new TreeSet<>(active.cluster().image().partitionsByRaftGroup().keySet());
      groups.add(MetadataImage.METADATA_GROUP);
      groups.removeIf(groupId -> active.random().chance(0.5));
      for (long groupId : groups) {
        DamageChoice choice = new DamageChoice(active, groupId);
        for (int id : active.shape().shuffled(active.random())) {
          if (active.random().chance(0.7)) {
            choice.damageEntries(active.cluster().broker(id), flaw);
            choice.damageSegment(active.cluster().broker(id), flaw);
          }
        }
      }
    }

    @Override
    public void end(ActiveFault active) {
      if (flaw == Flaw.PASSING_ERROR) {
        active
            .cluster()
            .brokers()
            .forEach(broker -> broker.disks().forEach(SimDisk::endPassingErrors));
      }
    }
  }
}
