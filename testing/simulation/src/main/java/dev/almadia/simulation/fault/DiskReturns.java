// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.v1.ChangeReplicationFactorRequest;
import dev.almadia.v1.ClusterServiceGrpc;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Brings back the disks without which a Raft group cannot elect a leader, as an operator would. All
 * other brokers stay on the disk that they have, so the cluster must heal those by itself.
 */
final class DiskReturns {
  private static final int REPLICAS = 3;
  private static final long PAUSE_NANOS = 2_000_000_000L;

  /** So long the Raft groups get to become independent of a disk that must make way. */
  private static final long COPY_NANOS = 12_000_000_000L;

  private final SimCluster cluster;
  private final DiskSwaps swaps;
  private @Nullable SimProcess client;
  private long nextNanos;
  private long swappedNanos;

  private record Swap(int broker, SimDisk disk) {}

  DiskReturns(SimCluster cluster, DiskSwaps swaps) {
    this.cluster = cluster;
    this.swaps = swaps;
  }

  /** A member whose disk was given up for room gets its registered one. */
  void replaceGivenUp() {
    MetadataImage image = cluster.image();
    for (BrokerImage known : image.brokers().values()) {
      SimBroker broker = cluster.broker(known.brokerId());
      if (image.wasGivenUp(broker.id(), broker.disk().incarnation())) {
        broker.disks().stream()
            .filter(disk -> disk.incarnation().equals(known.incarnation()))
            .forEach(disk -> swaps.mount(broker.id(), disk));
      }
    }
  }

  /** Swaps at most one disk. Different partitions may need different disks of one broker. */
  void turn() {
    long now = cluster.world().loop().nowNanos();
    if (now < nextNanos) {
      return;
    }
    nextNanos = now + PAUSE_NANOS;
    DiskChoice mounted = DiskChoice.mounted(cluster);
    List<Long> stuck = mounted.stuck();
    boolean isMetadata = stuck.contains(MetadataImage.METADATA_GROUP);
    List<Swap> useful = new ArrayList<>();
    for (long groupId : isMetadata ? stuck.subList(0, 1) : stuck) {
      fewestSwaps(mounted, groupId, cluster.deployed()).ifPresent(useful::addAll);
    }
    Optional<Swap> harmless =
        useful.stream()
            .filter(swap -> stuck.containsAll(mounted.with(swap.broker(), swap.disk()).stuck()))
            .findFirst()
            .or(() -> improvement(mounted, stuck));
    if (useful.isEmpty()) {
      swappedNanos = now;
    } else if (harmless.isPresent() || isMetadata || now - swappedNanos > COPY_NANOS) {
      Swap swap = harmless.orElse(useful.get(0));
      swaps.mount(swap.broker(), swap.disk());
      swappedNanos = now;
    } else {
      addReplicas();
    }
  }

  /**
   * A swap that lets some stuck Raft group elect, and stops no other. Without it, two groups could
   * take one broker's disks in turn for ever, while another broker's disk would serve one of them.
   */
  private Optional<Swap> improvement(DiskChoice mounted, List<Long> stuck) {
    if (stuck.isEmpty()) {
      return Optional.empty();
    }
    for (int broker : cluster.deployed()) {
      for (SimDisk disk : cluster.broker(broker).disks()) {
        List<Long> left = mounted.with(broker, disk).stuck();
        if (!disk.isPutBack() && left.size() < stuck.size() && stuck.containsAll(left)) {
          return Optional.of(new Swap(broker, disk));
        }
      }
    }
    return Optional.empty();
  }

  /** The fewest swaps on these brokers that let the Raft group elect; empty if none do. */
  private Optional<List<Swap>> fewestSwaps(DiskChoice choice, long groupId, List<Integer> brokers) {
    if (choice.canElect(groupId)) {
      return Optional.of(List.of());
    }
    if (brokers.isEmpty()) {
      return Optional.empty();
    }
    SimBroker broker = cluster.broker(brokers.get(0));
    List<Integer> rest = brokers.subList(1, brokers.size());
    List<List<Swap>> found = new ArrayList<>();
    fewestSwaps(choice, groupId, rest).ifPresent(found::add);
    for (SimDisk disk : broker.disks()) {
      if (!disk.equals(broker.disk())
          && !disk.isPutBack()
          && choice.holds(broker.id(), disk, groupId)) {
        fewestSwaps(choice.with(broker.id(), disk), groupId, rest)
            .ifPresent(more -> {
              List<Swap> all = new ArrayList<>(more);
              all.add(new Swap(broker.id(), disk));
              found.add(all);
            });
      }
    }
    return found.stream().min(Comparator.comparingInt(List::size));
  }

  /** The metadata shows the result, and the next turn asks again. */
  private void addReplicas() {
    SimProcess caller = client == null ? cluster.newClient() : client;
    client = caller;
    int broker = caller.random().pick(cluster.deployed());
    for (TopicImage topic : cluster.image().topics().values()) {
      if (topic.replicationFactor() < REPLICAS) {
        var _ =
            ClusterServiceGrpc.newFutureStub(cluster.channel(caller, broker))
                .changeReplicationFactor(
                    ChangeReplicationFactorRequest.newBuilder()
                        .setTopic(topic.name())
                        .setReplicationFactor(REPLICAS)
                        .build());
      }
    }
  }
}
