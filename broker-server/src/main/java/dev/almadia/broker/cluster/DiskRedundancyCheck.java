// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import java.util.List;

/**
 * Whether the cluster can do without what is on the disk of a broker that everybody has shut out:
 * whoever leads then has a quorum without it, and so all that was ever acknowledged. Where replicas
 * are to be does not matter for that: a group may wait for the very broker that is shut out. To be
 * asked on the metadata leader, and for longer than a leader goes on without a quorum.
 */
final class DiskRedundancyCheck {
  private final ControlParts parts;

  DiskRedundancyCheck(ControlParts parts) {
    this.parts = parts;
  }

  /** What the disk is needed for, as the end of a sentence; empty if for nothing. */
  String neededFor(int brokerId) {
    GroupView metadata = parts.context().groups().view(MetadataImage.METADATA_GROUP);
    if (metadata == null || metadata.role() != Role.LEADER || !metadata.confirmed()) {
      return "the metadata, which have no leader here";
    }
    MetadataImage image = parts.context().image();
    List<Integer> voters = image.metadataGroup().voterBrokers();
    long others =
        voters.stream()
            .filter(voter -> voter != brokerId && parts.context().isReachable(voter))
            .count();
    if (others * 2 <= voters.size()) {
      return "the metadata, of which the others have no majority";
    }
    int count = 0;
    String first = "";
    for (PartitionOfTopic placed : image.partitionsByGroup().values()) {
      if (placed.partition().touches(brokerId) && !isLedWithout(placed, brokerId)) {
        first =
            first.isEmpty()
                ? "partition " + placed.partition().partition() + " of " + placed.topic().name()
                : first;
        count++;
      }
    }
    return count < 2 ? first : first + " and " + (count - 1) + " more partitions";
  }

  private boolean isLedWithout(PartitionOfTopic placed, int brokerId) {
    int leader = parts.router().leaderOf(placed.partition().groupId()).brokerId();
    return leader != 0 && leader != brokerId && parts.context().isReachable(leader);
  }
}
