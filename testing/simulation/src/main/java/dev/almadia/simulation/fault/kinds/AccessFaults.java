// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;
import java.util.Set;

/** Faults that leave a broker with old rights while it can still serve and forward calls. */
final class AccessFaults {
  private AccessFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "metadata-cut",
                "a broker reaches all but the metadata leader; sometimes it restarts too",
                AccessFaults::metadataCut)
            .lasting(4_000, 8_000)
            .withBrokers(3)
            .that(Kind.Trait.RESTARTS_BROKERS, Kind.Trait.LOSES_UNSYNCED));
  }

  private static Fault metadataCut(SimRandom random, FaultShape shape) {
    boolean restarts = random.chance(0.3);
    return Fault.of(
        "cut a broker from the metadata leader" + (restarts ? " and restart it" : ""),
        active -> {
          int leader = metadataLeader(active);
          int victim =
              active.random().pick(shape.all().stream().filter(id -> id != leader).toList());
          active.reset(leader, victim);
          active.shapeNetwork((from, to) -> !Set.of(leader, victim).containsAll(List.of(from, to)));
          if (restarts) {
            // Without the leader, its replay stops at the commit index that was synced.
            active.losePower(victim);
            active.later(10, () -> active.letStart(victim));
          }
        });
  }

  private static int metadataLeader(ActiveFault active) {
    for (SimBroker broker : active.cluster().brokers()) {
      RunningBroker running = broker.running();
      if (running != null
          && LeaderReads.ledRaftGroups(running).contains(MetadataImage.METADATA_GROUP)) {
        return broker.id();
      }
    }
    return active.someLeader();
  }
}
