// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.health.BrokerReading;
import dev.almadia.broker.cluster.core.history.Shares;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.v1.Partition;
import dev.almadia.v1.TopicStats;
import dev.almadia.v1.Traffic;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Sums up topics with two calls per broker, whatever their number. Any thread; nothing blocks. */
final class TopicSums {
  /** An upper bound on the encoded size of one topic's sums with its name. */
  static final int ENTRY_BYTES_MAX = 100 + TopicNames.CHARS_MAX;

  private final BrokerContext context;
  private final ReplicaReports reports;
  private final BrokerStatuses statuses;

  TopicSums(ControlParts parts) {
    this.context = parts.context();
    this.reports = new ReplicaReports(parts);
    this.statuses = new BrokerStatuses(parts);
  }

  /** The sums by topic name. Never fails. */
  CompletableFuture<Map<String, TopicStats>> of(List<TopicImage> topics) {
    List<PartitionOfTopic> partitions =
        topics.stream().flatMap(topic -> partitionsOf(topic).stream()).toList();
    List<Long> raftGroups = partitions.stream().map(one -> one.partition().raftGroupId()).toList();
    return statuses
        .read(topics.stream().map(TopicImage::topicId).toList())
        .thenCombineAsync(
            reports.askSizes(Partitions.brokersOf(partitions), raftGroups),
            (readings, found) -> {
              Map<String, TopicStats> sums = new LinkedHashMap<>();
              for (TopicImage topic : topics) {
                sums.put(
                    topic.name(), sum(topic, found).setTraffic(traffic(topic, readings)).build());
              }
              return sums;
            },
            PartitionScans.executor(context, raftGroups.size()));
  }

  private static List<PartitionOfTopic> partitionsOf(TopicImage topic) {
    return topic.partitions().stream().map(one -> new PartitionOfTopic(topic, one)).toList();
  }

  private static TopicStats.Builder sum(TopicImage topic, ReplicaReports.Reports found) {
    TopicStats.Builder sum = TopicStats.newBuilder();
    for (PartitionOfTopic partition : partitionsOf(topic)) {
      Partition state = Partitions.toProto(partition, found);
      sum.setRecords(sum.getRecords() + state.getHighWatermark() - state.getLogStartOffset());
      sum.setBytes(sum.getBytes() + state.getLogBytes());
      ReplicaReport leader = Partitions.leaderOf(partition, found);
      if (leader == null) {
        sum.setPartitionsWithoutLeader(sum.getPartitionsWithoutLeader() + 1);
      }
      if (!Partitions.shortfall(partition, leader, found).isEmpty()) {
        sum.setPartitionsUnderReplicated(sum.getPartitionsUnderReplicated() + 1);
      }
    }
    return sum;
  }

  private static Traffic traffic(TopicImage topic, Map<Integer, BrokerReading> readings) {
    Traffic none = Traffic.getDefaultInstance();
    return readings.values().stream()
        .map(reading -> reading.status().getLoad().getTopicsOrDefault(topic.topicId(), none))
        .reduce(none, Shares::sum);
  }
}
