// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.Ranking;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.ListPartitionsResponse;
import dev.almadia.v1.Partition;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Answers ListPartitions with order_by. Any thread. */
final class PartitionRanking {
  private static final Map<String, Comparator<Partition>> COLUMNS =
      Map.of(
          "name",
              Comparator.comparing(Partition::getTopic).thenComparingInt(Partition::getPartition),
          "term", Comparator.comparingLong(Partition::getTerm),
          "log_start_offset", Comparator.comparingLong(Partition::getLogStartOffset),
          "high_watermark", Comparator.comparingLong(Partition::getHighWatermark),
          "records",
              Comparator.comparingLong(one -> one.getHighWatermark() - one.getLogStartOffset()),
          "bytes", Comparator.comparingLong(Partition::getLogBytes));

  private PartitionRanking() {}

  static ListPartitionsResponse list(
      ListPartitionsRequest request,
      List<PartitionOfTopic> matching,
      ReplicaReports.Reports reports) {
    Ranking<Partition> ranking =
        Ranking.of(request.getOrderBy(), COLUMNS, request.getPageToken(), request.getPageSize())
            .value();
    ListPartitionsResponse.Builder answer = ListPartitionsResponse.newBuilder();
    PageBytes bytes = new PageBytes(GrpcServers.SEND_BYTES_MAX);
    ranking.page(matching.stream().map(one -> Partitions.toProto(one, reports)).toList()).stream()
        .takeWhile(bytes::fits)
        .forEach(answer::addPartitions);
    return answer
        .setNextPageToken(ranking.nextToken(answer.getPartitionsCount(), matching.size()))
        .build();
  }
}
