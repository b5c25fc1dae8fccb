// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import com.google.common.util.concurrent.RateLimiter;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.partition.kafka.KafkaOffsets;
import dev.almadia.internal.v1.KafkaOffsetQuery;
import dev.almadia.internal.v1.KafkaOffsetResult;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers ListOffsets, OffsetForLeaderEpoch and DeleteRecords. Each is one query per partition at
 * its leader.
 */
final class OffsetHandlers {
  private static final Logger LOG = LoggerFactory.getLogger(OffsetHandlers.class);

  private static final double WARNINGS_PER_SECOND = 0.1;
  private static final short LEADER_EPOCH_VERSION = 4;

  /** The first version of ListOffsets for each timestamp with a special meaning. */
  private static final Map<Long, Integer> SPECIAL_TIMESTAMPS =
      Map.of(
          ListOffsetsRequest.LATEST_TIMESTAMP,
          1,
          ListOffsetsRequest.EARLIEST_TIMESTAMP,
          1,
          ListOffsetsRequest.MAX_TIMESTAMP,
          7,
          ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP,
          8,
          ListOffsetsRequest.LATEST_TIERED_TIMESTAMP,
          9,
          ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP,
          11);

  private final ClusterView cluster;
  private final KafkaOffsets offsets;
  private final RateLimiter warnings = RateLimiter.create(WARNINGS_PER_SECOND);

  OffsetHandlers(ClusterView cluster, KafkaOffsets offsets) {
    this.cluster = cluster;
    this.offsets = offsets;
  }

  CompletableFuture<ListOffsetsResponseData> listOffsets(
      RequestContext context, ListOffsetsRequestData request) {
    var response = new ListOffsetsResponseData();
    Queries queries = new Queries(request.isolationLevel() == IsolationLevel.READ_COMMITTED.id());
    boolean isReset = isResetAfterLoss(context, request);
    for (ListOffsetsTopic sent : request.topics()) {
      var topic =
          RequestedTopic.byName(
              cluster, context, Permission.PERMISSION_TOPIC_DESCRIBE, sent.name());
      var answers = new ListOffsetsTopicResponse().setName(sent.name());
      response.topics().add(answers);
      for (ListOffsetsPartition one : sent.partitions()) {
        answers.partitions().add(listOffset(context, topic, one, isReset, queries));
      }
    }
    return queries.run(context, response);
  }

  /**
   * Whether a request asks only for the ends of {@link OvertakenPartitions}. One that also names
   * other partitions or times is no reset, and gets the true ends.
   */
  private boolean isResetAfterLoss(RequestContext context, ListOffsetsRequestData request) {
    OvertakenPartitions overtaken = OvertakenPartitions.of(context);
    for (ListOffsetsTopic sent : request.topics()) {
      TopicImage topic = cluster.topic(sent.name());
      for (ListOffsetsPartition one : sent.partitions()) {
        if (topic == null
            || one.timestamp() != KafkaOffsets.LATEST
            || !overtaken.contains(topic.topicId(), one.partitionIndex())) {
          return false;
        }
      }
    }
    return true;
  }

  private void warnOfLoss(RequestContext context, TopicImage topic, int partition, long start) {
    if (warnings.tryAcquire()) {
      LOG.warn(
          "the Kafka client '{}' at {} asked for records of {}/{} that were removed; it continues at the log start {}",
          SafeText.of(context.clientId()),
          context.clientHost(),
          topic.name(),
          partition,
          start);
    }
  }

  private ListOffsetsPartitionResponse listOffset(
      RequestContext context,
      RequestedTopic topic,
      ListOffsetsPartition sent,
      boolean isReset,
      Queries queries) {
    short version = context.version();
    var answer = new ListOffsetsPartitionResponse().setPartitionIndex(sent.partitionIndex());
    Errors error = topic.check(sent.partitionIndex(), sent.currentLeaderEpoch());
    if (error == Errors.NONE
        && sent.timestamp() < 0
        && version < SPECIAL_TIMESTAMPS.getOrDefault(sent.timestamp(), Integer.MAX_VALUE)) {
      error = Errors.UNSUPPORTED_VERSION;
    }
    if (error != Errors.NONE) {
      return answer.setErrorCode(error.code());
    }
    boolean hasEpoch = version >= LEADER_EPOCH_VERSION && !cluster.isProxy();
    long timeMs = isReset ? KafkaOffsets.EARLIEST : sent.timestamp();
    queries.add(
        KafkaOffsets.at(about(topic, sent.partitionIndex()), timeMs),
        answer::setErrorCode,
        found -> {
          if (timeMs != KafkaOffsets.LATEST) {
            OvertakenPartitions.of(context).remove(topic.image().topicId(), sent.partitionIndex());
          }
          if (isReset) {
            warnOfLoss(context, topic.image(), sent.partitionIndex(), found.getOffset());
          }
          answer
              .setOffset(found.getOffset())
              .setTimestamp(found.getTimestampMs())
              .setLeaderEpoch(hasEpoch ? found.getLeaderEpoch() : ClusterView.UNKNOWN);
        });
    return answer;
  }

  /**
   * Consumers ask this to detect truncation, which they see when a topic was created again. An
   * epoch ends at the first offset of a higher one. Epoch 0 ends at the high watermark, because
   * some clients commit it in place of an unknown epoch.
   */
  CompletableFuture<OffsetForLeaderEpochResponseData> offsetForLeaderEpoch(
      RequestContext context, OffsetForLeaderEpochRequestData request) {
    var response = new OffsetForLeaderEpochResponseData();
    Queries queries = new Queries(false);
    List<OffsetForLeaderTopicResult> topics = new ArrayList<>();
    for (OffsetForLeaderTopic sent : request.topics()) {
      var topic =
          RequestedTopic.byName(
              cluster, context, Permission.PERMISSION_TOPIC_DESCRIBE, sent.topic());
      var answers = new OffsetForLeaderTopicResult().setTopic(sent.topic());
      topics.add(answers);
      for (OffsetForLeaderPartition one : sent.partitions()) {
        Errors error = topic.check(one.partition(), one.currentLeaderEpoch());
        var answer = new EpochEndOffset().setPartition(one.partition()).setErrorCode(error.code());
        answers.partitions().add(answer);
        if (error == Errors.NONE) {
          queries.add(
              about(topic, one.partition())
                  .setTimestampMs(KafkaOffsets.LATEST)
                  .setEndOfEpoch(Math.max(0, one.leaderEpoch())),
              answer::setErrorCode,
              end -> {
                if (one.leaderEpoch() >= 0 && one.leaderEpoch() <= end.getLeaderEpoch()) {
                  answer.setLeaderEpoch(one.leaderEpoch()).setEndOffset(end.getOffset());
                }
              });
        }
      }
    }
    KeyedRows.fillByName(
        response.topics(),
        topics,
        OffsetForLeaderTopicResult::topic,
        OffsetForLeaderTopicResult::setTopic);
    return queries.run(context, response);
  }

  CompletableFuture<DeleteRecordsResponseData> deleteRecords(
      RequestContext context, DeleteRecordsRequestData request) {
    var response = new DeleteRecordsResponseData();
    Queries queries = new Queries(false);
    List<DeleteRecordsTopicResult> topics = new ArrayList<>();
    for (DeleteRecordsTopic sent : request.topics()) {
      var topic =
          RequestedTopic.byName(cluster, context, Permission.PERMISSION_TOPIC_MANAGE, sent.name());
      var answers = new DeleteRecordsTopicResult().setName(sent.name());
      topics.add(answers);
      List<DeleteRecordsPartitionResult> partitions = new ArrayList<>();
      for (DeleteRecordsPartition one : sent.partitions()) {
        Errors error = topic.check(one.partitionIndex());
        if (error == Errors.NONE
            && !TopicCompaction.cleanupPolicy(topic.image().config(), topic.image().labels())
                .contains("delete")) {
          error = Errors.POLICY_VIOLATION;
        }
        var answer =
            new DeleteRecordsPartitionResult()
                .setPartitionIndex(one.partitionIndex())
                .setLowWatermark(-1)
                .setErrorCode(error.code());
        partitions.add(answer);
        if (error == Errors.NONE) {
          queries.add(
              about(topic, one.partitionIndex()).setTrimBefore(one.offset()),
              answer::setErrorCode,
              start -> {
                context.auditChange(sent.name());
                answer.setLowWatermark(start.getOffset());
              });
        }
      }
      KeyedRows.fillByNumber(
          answers.partitions(),
          partitions,
          DeleteRecordsPartitionResult::partitionIndex,
          DeleteRecordsPartitionResult::setPartitionIndex);
    }
    KeyedRows.fillByName(
        response.topics(),
        topics,
        DeleteRecordsTopicResult::name,
        DeleteRecordsTopicResult::setName);
    return queries.run(context, response);
  }

  private static KafkaOffsetQuery.Builder about(RequestedTopic topic, int partition) {
    return KafkaOffsetQuery.newBuilder().setGroupId(topic.groupId(partition));
  }

  private record Query(
      KafkaOffsetQuery message, Consumer<Short> failed, Consumer<KafkaOffsetResult> found) {}

  /** The queries of one request. Event loop only. */
  private final class Queries {
    private final Map<Long, Query> byPartition = new LinkedHashMap<>();
    private final boolean readsCommitted;

    private Queries(boolean readsCommitted) {
      this.readsCommitted = readsCommitted;
    }

    /** Refuses a partition's second query, which bounds the work of a request. */
    private void add(
        KafkaOffsetQuery.Builder query, Consumer<Short> failed, Consumer<KafkaOffsetResult> found) {
      if (byPartition.putIfAbsent(
              query.getGroupId(),
              new Query(query.setReadCommitted(readsCommitted).build(), failed, found))
          != null) {
        failed.accept(Errors.INVALID_REQUEST.code());
      }
    }

    private <R> CompletableFuture<R> run(RequestContext context, R response) {
      List<Query> all = List.copyOf(byPartition.values());
      return offsets
          .resolve(all.stream().map(Query::message).toList(), context.call())
          .thenApplyAsync(
              results -> {
                for (int i = 0; i < all.size(); i++) {
                  Decision<KafkaOffsetResult> result = results.get(i);
                  if (result.isRefused()) {
                    all.get(i).failed().accept(KafkaErrors.of(result.error()).code());
                  } else {
                    all.get(i).found().accept(result.value());
                  }
                }
                return response;
              },
              context.executor());
    }
  }
}
