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
import dev.almadia.simulation.fault.LinkImpairment;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Faults that leave a broker with old metadata while it can still serve and forward calls. */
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
            .that(Kind.Trait.RESTARTS_BROKERS, Kind.Trait.LOSES_UNSYNCED),
        Kind.of(
                "metadata-lag",
                "a broker hears the metadata leader late",
                AccessFaults::metadataLag)
            .lasting(4_000, 8_000)
            .withBrokers(3));
  }

  private static Fault metadataCut(SimRandom random, FaultShape shape) {
    boolean restarts = random.chance(0.3);
    return Fault.of(
        "cut a broker from the metadata leader" + (restarts ? " and restart it" : ""),
        active -> {
          int leader = metadataLeader(active);
          int victim = anotherThan(leader, active);
          active.reset(leader, victim);
          active.shapeNetwork((from, to) -> !Set.of(leader, victim).containsAll(List.of(from, to)));
          if (restarts) {
            // Without the leader, its replay stops at the commit index that was synced.
            active.losePower(victim);
            active.later(10, () -> active.letStart(victim));
          }
        });
  }

  /** The delay is too short for an election, so the broker keeps serving with older metadata. */
  private static Fault metadataLag(SimRandom random, FaultShape shape) {
    long millis = random.between(50, 300);
    return Fault.of(
        "a broker hears the metadata leader " + millis + " ms late",
        active -> {
          int leader = metadataLeader(active);
          active.trouble(
              leader,
              anotherThan(leader, active),
              LinkImpairment.slow(
                  TimeUnit.MILLISECONDS.toNanos(millis), TimeUnit.MILLISECONDS.toNanos(1)));
        });
  }

  private static int anotherThan(int leader, ActiveFault active) {
    return active.random().pick(active.shape().all().stream().filter(id -> id != leader).toList());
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
