// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.queue;

import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.StoredGroup;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Looks into the leaders of a topic for what drained queues have left behind. */
record QueueLeftovers(SimCluster cluster, String topic, int groups) {
  /** Describes a leftover; null if there is none. */
  @Nullable String first(List<Integer> healthy) {
    for (PartitionImage partition :
        Objects.requireNonNull(cluster.image().topic(topic)).partitions()) {
      long groupId = partition.raftGroupId();
      for (int id : healthy) {
        SimBroker broker = cluster.broker(id);
        RunningBroker running = broker.running();
        if (running == null || !LeaderReads.ledRaftGroups(running).contains(groupId)) {
          continue;
        }
        String where = "Raft group " + groupId + " on broker " + id;
        if (running.partitions().get(groupId).queues().applied().size() > groups) {
          return where + " keeps a queue from before a reset";
        }
        long surplusBytes = surplusBytes(Objects.requireNonNull(broker.disk().find(groupId)));
        if (surplusBytes > 0) {
          return where + " keeps " + surplusBytes + " bytes of control entries too many";
        }
      }
    }
    return null;
  }

  /**
   * A log may keep a segment's size of queue entries, and as many bytes again as it has records.
   */
  private long surplusBytes(StoredGroup log) {
    boolean hasRecords =
        LongStream.rangeClosed(log.firstIndex(), log.lastIndex())
            .anyMatch(index -> log.entry(index).kind() == EntryKind.DATA);
    if (!hasRecords && !TrimPoint.hasTooManyWithoutRecords(log.firstIndex(), log.lastIndex())) {
      return 0;
    }
    return LongStream.rangeClosed(log.firstIndex(), log.lastIndex())
            .mapToObj(log::entry)
            .mapToLong(entry ->
                entry.kind() == EntryKind.CONTROL
                    ? entry.payload().length
                    : -entry.payload().length)
            .sum()
        - cluster.world().options().segments().bytes();
  }
}
