// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.history.Shares;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.Ranking;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicStats;
import dev.almadia.v1.Traffic;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToDoubleFunction;

/** Answers ListTopics with order_by. Any thread; nothing blocks. */
final class TopicRanking {
  private record Row(TopicImage topic, TopicStats stats) {}

  private static final Comparator<Row> RECORDS =
      Comparator.comparingLong(row -> row.stats.getRecords());
  private static final Map<String, Comparator<Row>> COLUMNS =
      Map.of(
          "name", Comparator.comparing(row -> row.topic.name()),
          "partitions", Comparator.comparingInt(row -> row.topic.partitions().size()),
          "replication_factor", Comparator.comparingInt(row -> row.topic.replicationFactor()),
          "records", RECORDS,
          "bytes", Comparator.comparingLong(row -> row.stats.getBytes()),
          "records_in", byRate(Traffic::getRecordsInPerSecond),
          "records_out", byRate(Traffic::getRecordsOutPerSecond));

  private TopicRanking() {}

  private static Comparator<Row> byRate(ToDoubleFunction<Traffic> rate) {
    return Comparator.<Row>comparingDouble(row -> rate.applyAsDouble(row.stats.getTraffic()))
        .thenComparing(RECORDS);
  }

  static CompletableFuture<ListTopicsResponse> list(
      ListTopicsRequest request, List<TopicImage> matching, TopicSums sums) {
    Ranking<Row> ranking =
        Ranking.of(request.getOrderBy(), COLUMNS, request.getPageToken(), request.getPageSize())
            .value();
    return sums.of(matching)
        .thenApply(stats ->
            answer(
                ranking,
                matching.stream()
                    .map(topic -> new Row(topic, Objects.requireNonNull(stats.get(topic.name()))))
                    .toList()));
  }

  private static ListTopicsResponse answer(Ranking<Row> ranking, List<Row> rows) {
    ListTopicsResponse.Builder answer = ListTopicsResponse.newBuilder().setTotalTopics(rows.size());
    PageBytes bytes = new PageBytes(GrpcServers.SEND_BYTES_MAX);
    for (Row row : ranking.page(rows)) {
      Topic listed = Topics.toProto(row.topic);
      if (!bytes.fits(listed, TopicSums.ENTRY_BYTES_MAX)) {
        break;
      }
      answer.addTopics(listed).putStats(row.topic.name(), row.stats);
    }
    TopicStats.Builder total = answer.getTotalStatsBuilder();
    for (Row row : rows) {
      answer.setTotalPartitions(answer.getTotalPartitions() + row.topic.partitions().size());
      total
          .setRecords(total.getRecords() + row.stats.getRecords())
          .setBytes(total.getBytes() + row.stats.getBytes())
          .setPartitionsWithoutLeader(
              total.getPartitionsWithoutLeader() + row.stats.getPartitionsWithoutLeader())
          .setPartitionsUnderReplicated(
              total.getPartitionsUnderReplicated() + row.stats.getPartitionsUnderReplicated())
          .setTraffic(Shares.sum(total.getTraffic(), row.stats.getTraffic()));
    }
    return answer.setNextPageToken(ranking.nextToken(answer.getTopicsCount(), rows.size())).build();
  }
}
