// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.raft.shard.GroupView;
import java.util.List;

/**
 * Checks whether the cluster can do without the disk of a broker that all peers refuse. Any leader
 * then has a quorum without that broker, and therefore all acknowledged entries. Target placement
 * does not matter: a Raft group may be waiting for the very broker that is refused. Run the check
 * on the metadata leader, for longer than a leader survives without a quorum.
 */
final class DiskRedundancyCheck {
  private final BrokerContext context;
  private final Router router;

  DiskRedundancyCheck(ControlParts parts) {
    this.context = parts.context();
    this.router = parts.router();
  }

  /** Why the disk is still needed, as the end of a sentence; empty if it is not. */
  String neededFor(int brokerId) {
    GroupView metadata = context.raft().view(MetadataImage.METADATA_GROUP);
    if (metadata == null || !metadata.leads()) {
      return "the metadata, which has no known leader";
    }
    MetadataImage image = context.image();
    List<Integer> voters = image.metadataGroup().voterBrokers();
    long others =
        voters.stream().filter(voter -> voter != brokerId && context.isReachable(voter)).count();
    if (others * 2 <= voters.size()) {
      return "the metadata, which has no majority without it";
    }
    int count = 0;
    String first = "";
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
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
    int leader = router.leaderOf(placed.partition().raftGroupId()).brokerId();
    return leader != 0 && leader != brokerId && context.isReachable(leader);
  }
}
