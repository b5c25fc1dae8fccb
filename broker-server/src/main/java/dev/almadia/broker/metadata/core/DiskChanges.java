// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.raft.core.config.ReplicaId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Changes the disk of a broker. Each life of a replica belongs to one disk, so no disk vouches for
 * what another one has acknowledged.
 */
final class DiskChanges {
  private DiskChanges() {}

  /**
   * Gives each replica of the broker a new life on this disk. A former disk takes back the replicas
   * that their Raft groups have not replaced yet: they have lost nothing.
   */
  static Decision<Ok> replace(ImageEdit edit, BrokerImage known, String incarnation) {
    MetadataImage image = edit.before();
    int id = known.brokerId();
    FormerDisk returning = image.formerDisk(id, incarnation);
    Decision<Ok> outcome = BrokerChanges.loseReplicas(edit, id);
    if (outcome.isRefused()) {
      return outcome;
    }
    if (returning != null) {
      takeBack(edit, returning);
    }
    if (image.featureLevel() >= FrozenLevels.RETURNING_DISKS
        && !image.wasGivenUp(id, known.incarnation())) {
      remember(edit, new FormerDisk(id, known.incarnation(), replicasOn(image, id)));
    } else {
      edit.giveUpDisk(id, known.incarnation());
    }
    return Decision.ok();
  }

  /** Gives up the broker's former disks, so that none of them may return. */
  static void giveUpFormer(ImageEdit edit, int brokerId) {
    formerOf(edit, brokerId).forEach(disk -> giveUp(edit, disk));
  }

  /** No former disk brings its replicas of these partitions back. */
  static void dropFormerReplicas(ImageEdit edit, Collection<Long> raftGroupIds) {
    if (!raftGroupIds.isEmpty()) {
      edit.setFormerDisks(
          edit.formerDisks().stream().map(disk -> disk.without(raftGroupIds)).toList());
    }
  }

  private static NavigableMap<Long, Integer> replicasOn(MetadataImage image, int brokerId) {
    NavigableMap<Long, Integer> replicas = new TreeMap<>();
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      int replica = placed.partition().replicaOn(brokerId);
      if (replica != 0) {
        replicas.put(placed.partition().raftGroupId(), replica);
      }
    }
    replicas.put(
        MetadataImage.METADATA_GROUP,
        ReplicaId.of(brokerId, image.metadataGroup().lifeOf(brokerId)));
    return replicas;
  }

  private static void takeBack(ImageEdit edit, FormerDisk disk) {
    forget(edit, disk);
    disk.replicas()
        .forEach((raftGroupId, replica) -> {
          PartitionOfTopic placed = edit.partitionOf(raftGroupId);
          if (raftGroupId == MetadataImage.METADATA_GROUP) {
            MetadataGroupImage group = edit.metadataGroup();
            edit.setMetadataGroup(
                group.with(group.members().takeBack(replica), group.voters().size(), edit.index()));
          } else if (placed != null) {
            PartitionImage partition = placed.partition();
            edit.putPartition(
                placed.topic().name(),
                partition.with(partition.members().takeBack(replica), edit.index()));
          }
        });
  }

  /**
   * A broker that gets a new empty directory at each start must not push its real disk out. So the
   * disk that is given up for room is the one with the fewest replicas that no older disk has.
   */
  private static void remember(ImageEdit edit, FormerDisk disk) {
    List<FormerDisk> disks = new ArrayList<>(edit.formerDisks());
    disks.add(disk);
    edit.setFormerDisks(disks);
    List<FormerDisk> own = formerOf(edit, disk.brokerId());
    if (own.size() > MetadataImage.FORMER_DISKS_MAX) {
      // A later disk's replica of the same Raft group was probably still copying the log.
      Set<Long> older = new HashSet<>();
      FormerDisk least = disk;
      long fewest = Long.MAX_VALUE;
      for (FormerDisk one : own) {
        long first =
            one.replicas().keySet().stream().filter(id -> id > 0 && !older.contains(id)).count();
        older.addAll(one.replicas().keySet());
        if (first < fewest) {
          fewest = first;
          least = one;
        }
      }
      giveUp(edit, least);
    }
  }

  private static List<FormerDisk> formerOf(ImageEdit edit, int brokerId) {
    return edit.formerDisks().stream().filter(disk -> disk.brokerId() == brokerId).toList();
  }

  private static void giveUp(ImageEdit edit, FormerDisk disk) {
    forget(edit, disk);
    edit.giveUpDisk(disk.brokerId(), disk.incarnation());
  }

  private static void forget(ImageEdit edit, FormerDisk disk) {
    edit.setFormerDisks(edit.formerDisks().stream().filter(one -> !one.equals(disk)).toList());
  }
}
