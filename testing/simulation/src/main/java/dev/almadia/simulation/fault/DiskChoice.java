// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.FormerDisk;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.QuorumMath;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.disk.StoredGroup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A disk for each of some brokers. It tells from the disks' content which Raft groups can elect a
 * leader, so it does not depend on what brokers report.
 */
record DiskChoice(MetadataImage image, SortedMap<Integer, SimDisk> disks) {
  private static final Comparator<Replica> BY_LOG =
      Comparator.comparingLong(Replica::lastTerm).thenComparingLong(Replica::lastIndex);

  private record Replica(
      int id, long lastTerm, long lastIndex, GroupConfig config, boolean mayCampaign) {}

  /** The disks that the brokers have now. */
  static DiskChoice mounted(SimCluster cluster) {
    SortedMap<Integer, SimDisk> disks = new TreeMap<>();
    cluster.deployed().forEach(id -> disks.put(id, cluster.broker(id).disk()));
    return new DiskChoice(cluster.image(), disks);
  }

  /** A copy in which the broker has this disk; null for none. */
  DiskChoice with(int broker, @Nullable SimDisk disk) {
    SortedMap<Integer, SimDisk> others = new TreeMap<>(disks);
    others.compute(broker, (id, last) -> disk);
    return new DiskChoice(image, others);
  }

  /** The Raft groups that cannot elect a leader, the metadata's first. */
  List<Long> stuck() {
    List<Long> groups = new ArrayList<>(List.of(MetadataImage.METADATA_GROUP));
    groups.addAll(image.partitionsByRaftGroup().keySet());
    groups.removeIf(this::canElect);
    return groups;
  }

  /** Whether some replica's configuration has a majority whose logs are not newer than its own. */
  boolean canElect(long groupId) {
    Map<Integer, Replica> replicas = new TreeMap<>();
    disks.forEach((broker, disk) -> {
      Replica replica = replicaOn(broker, disk, groupId);
      if (replica != null) {
        replicas.put(replica.id(), replica);
      }
    });
    return replicas.values().stream()
        .filter(Replica::mayCampaign)
        .anyMatch(candidate ->
            new QuorumMath(candidate.config())
                .isQuorum(id ->
                    replicas.containsKey(id) && BY_LOG.compare(replicas.get(id), candidate) <= 0));
  }

  /** Whether the disk has a replica of the Raft group, or will open one of its first members. */
  boolean holds(int broker, SimDisk disk, long groupId) {
    return replicaOn(broker, disk, groupId) != null;
  }

  private @Nullable Replica replicaOn(int broker, SimDisk disk, long groupId) {
    StoredGroup stored = disk.find(groupId);
    if (image.wasGivenUp(broker, disk.incarnation())) {
      return null;
    }
    if (stored == null) {
      return unopened(broker, disk, groupId);
    }
    return stored.isDestroyed() ? null : stored(stored);
  }

  private static Replica stored(StoredGroup stored) {
    long last = stored.lastIndex();
    long index = last;
    while (index > stored.commitIndex() && stored.entry(index).kind() != EntryKind.CONFIG) {
      index--;
    }
    boolean isCommitted = index <= stored.commitIndex();
    GroupConfig config =
        isCommitted ? stored.config() : GroupConfigCodec.decode(stored.entry(index).payload());
    // A leader that has removed itself campaigns until that change is committed.
    boolean mayCampaign = !isCommitted || new QuorumMath(config).isVoter(stored.selfId());
    return new Replica(stored.selfId(), stored.termAt(last), last, config, mayCampaign);
  }

  private @Nullable Replica unopened(int broker, SimDisk disk, long groupId) {
    PartitionOfTopic placed = image.partitionOf(groupId);
    BrokerImage known = image.brokers().get(broker);
    if (placed == null || known == null || !placed.partition().createdWith().contains(broker)) {
      return null;
    }
    int first = ReplicaId.of(broker, 0);
    FormerDisk former = image.formerDisk(broker, disk.incarnation());
    boolean isItsOwn =
        former != null
            ? former.replicas().getOrDefault(groupId, 0) == first
            : known.incarnation().equals(disk.incarnation())
                && placed.partition().replicaOn(broker) == first;
    return isItsOwn
        ? new Replica(first, 0, 0, GroupConfig.ofVoters(placed.partition().createdWith()), true)
        : null;
  }
}
