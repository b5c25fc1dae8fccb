// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimDisk;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Checks which disks the cluster admits and gives up. It looks before each swap, and between. */
final class SwapChecks {
  private final SimCluster cluster;

  /** The incarnations that the metadata has named. */
  private final Set<String> admitted = new TreeSet<>();

  private final Set<Integer> decommissioned = new TreeSet<>();
  private final Map<Integer, DiskCopy> putBack = new TreeMap<>();

  /** By new disk: the Raft groups that have had no majority without its broker ever since. */
  private final Map<String, List<Long>> needing = new TreeMap<>();

  SwapChecks(SimCluster cluster) {
    this.cluster = cluster;
  }

  /** The broker is about to get a copy of a former disk, of which all peers know that it is old. */
  void putBack(DiskCopy copy) {
    putBack.put(copy.broker(), copy);
  }

  void look() {
    DiskChoice mounted = DiskChoice.mounted(cluster);
    MetadataImage image = mounted.image();
    image.operations().values().stream()
        .filter(operation -> operation.kind() == OperationKind.DECOMMISSION)
        .forEach(operation -> decommissioned.add(operation.brokerId()));
    image.formerDisks().forEach(disk -> admitted.add(disk.incarnation()));
    for (BrokerImage known : image.brokers().values()) {
      admitted.add(known.incarnation());
      if (decommissioned.contains(known.brokerId())) {
        continue;
      }
      SimBroker broker = cluster.broker(known.brokerId());
      checkWait(broker, known, mounted.with(broker.id(), null));
      checkKept(broker, image);
      checkRefused(broker, known);
    }
  }

  /** The metadata leader may judge at any moment of the wait, and commit much later. */
  private void checkWait(SimBroker broker, BrokerImage known, DiskChoice others) {
    if (!admitted.contains(broker.disk().incarnation())) {
      needing.computeIfAbsent(broker.disk().incarnation(), _ -> needing(broker.id(), others));
    }
    for (SimDisk disk : broker.disks()) {
      List<Long> groups = needing.getOrDefault(disk.incarnation(), List.of());
      if (groups.isEmpty()) {
        continue;
      }
      groups.retainAll(needing(broker.id(), others));
      if (known.incarnation().equals(disk.incarnation()) && !groups.isEmpty()) {
        broken(
            "a new disk waits while the last one is needed",
            broker,
            "was admitted, although groups " + groups + " have no majority without it");
      }
    }
  }

  private static List<Long> needing(int broker, DiskChoice others) {
    List<Long> groups = others.stuck();
    groups.removeIf(groupId -> {
      PartitionOfTopic placed = others.image().partitionOf(groupId);
      return placed != null && !placed.partition().touches(broker);
    });
    return groups;
  }

  /** The metadata has room for few former disks. The end of the run shows if a needed one went. */
  private void checkKept(SimBroker broker, MetadataImage image) {
    long former = image.formerDisks().stream().filter(one -> one.brokerId() == broker.id()).count();
    if (image.givenUp().containsKey(broker.id()) && former < MetadataImage.FORMER_DISKS_MAX) {
      broken("only an operator gives up a disk", broker, "has a disk that was given up");
    }
  }

  private void checkRefused(SimBroker broker, BrokerImage known) {
    DiskCopy copy = putBack.get(broker.id());
    if (copy != null
        && copy.peersRanThrough(cluster)
        && known.incarnation().equals(copy.content().incarnation())) {
      broken("an old copy of a former disk is refused", broker, "has registered with it");
    }
  }

  private void broken(String rule, SimBroker broker, String what) {
    cluster.world().violations().add("G1", rule, "broker " + broker.id() + " " + what);
  }
}
