// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_READ;

import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.queue.QueueSums;
import dev.almadia.kafka.admin.AdminRequests;
import dev.almadia.kafka.admin.ShareConfigs;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.GetQueueGroupResponse;
import dev.almadia.v1.Position;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ResetQueueRequest;
import dev.almadia.v1.ResetQueueResponse;
import dev.almadia.v1.UpdateQueueGroupRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongBinaryOperator;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Answers the three APIs for a share group's offsets with the public calls of queues. Any thread.
 */
record ShareOffsets(ClusterView cluster, ShareGroups groups) {
  /** In place of an offset: the group starts where share.auto.offset.reset says. */
  private static final long UNSET = -1;

  CompletableFuture<DescribeShareGroupOffsetsResponseData> describe(
      RequestContext context, DescribeShareGroupOffsetsRequestData request) {
    Map<String, DescribeShareGroupOffsetsRequestGroup> asked = new LinkedHashMap<>();
    request.groups().forEach(group -> asked.putIfAbsent(group.groupId(), group));
    return GroupGate.forEach(
            context,
            asked.keySet(),
            name -> describeOne(context, Objects.requireNonNull(asked.get(name))))
        .thenApply(new DescribeShareGroupOffsetsResponseData()::setGroups);
  }

  /** As in Kafka, a missing group has no offsets and no error. */
  private CompletableFuture<DescribeShareGroupOffsetsResponseGroup> describeOne(
      RequestContext context, DescribeShareGroupOffsetsRequestGroup asked) {
    String name = asked.groupId();
    var row = new DescribeShareGroupOffsetsResponseGroup().setGroupId(name);
    return groups
        .enter(context, PERMISSION_GROUP_DESCRIBE, name)
        .thenCompose(entered ->
            groups.exists(name)
                ? context.invoke(
                    QueueServiceGrpc.getGetQueueGroupMethod(),
                    GetQueueGroupRequest.newBuilder().setGroup(name).build())
                : CompletableFuture.completedFuture(GetQueueGroupResponse.getDefaultInstance()))
        .thenApply(answer -> {
          List<QueueInfo> queues = answer.getGroup().getQueuesList();
          var topics =
              asked.topics() == null
                  ? queues.stream().map(ShareOffsets::whole)
                  : asked.topics().stream();
          return row.setTopics(topics.map(topic -> described(context, topic, queues)).toList());
        })
        .exceptionally(thrown -> {
          ApiError error = ShareGroups.errorOf(thrown);
          return row.setErrorCode(error.error().code()).setErrorMessage(error.message());
        });
  }

  private static DescribeShareGroupOffsetsRequestTopic whole(QueueInfo queue) {
    return new DescribeShareGroupOffsetsRequestTopic()
        .setTopicName(queue.getTopic())
        .setPartitions(IntStream.range(0, queue.getPartitionsCount()).boxed().toList());
  }

  private DescribeShareGroupOffsetsResponseTopic described(
      RequestContext context, DescribeShareGroupOffsetsRequestTopic asked, List<QueueInfo> queues) {
    String name = asked.topicName();
    boolean isAllowed = context.allows(PERMISSION_TOPIC_DESCRIBE, name);
    QueueInfo queue =
        queues.stream()
            .filter(one -> one.getTopic().equals(name))
            .findAny()
            .orElse(QueueInfo.getDefaultInstance());
    var topic = new DescribeShareGroupOffsetsResponseTopic().setTopicName(name);
    for (int number : asked.partitions()) {
      var row = new DescribeShareGroupOffsetsResponsePartition().setPartitionIndex(number);
      topic.partitions().add(row.setStartOffset(-1).setLeaderEpoch(ClusterView.UNKNOWN));
      if (!isAllowed) {
        row.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
      } else if (number >= 0 && number < queue.getPartitionsCount()) {
        QueuePartition partition = queue.getPartitions(number);
        if (partition.hasFailure()) {
          row.setErrorCode(KafkaErrors.of(Failures.errorOf(partition.getFailure())).code());
        } else {
          row.setStartOffset(QueueSums.backlogOffset(partition))
              .setLag(partition.getStats().getBacklog());
        }
      }
    }
    return topic.setTopicId(idOf(context, name));
  }

  CompletableFuture<AlterShareGroupOffsetsResponseData> alter(
      RequestContext context, AlterShareGroupOffsetsRequestData request) {
    var response = new AlterShareGroupOffsetsResponseData();
    return groups
        .enterEmpty(context, request.groupId())
        .thenCompose(entered ->
            AdminRequests.eachPart(
                context,
                request.topics(),
                topic ->
                    reset(context, request.groupId(), topic)
                        .thenApply(done ->
                            altered(
                                context,
                                topic,
                                done,
                                new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION))),
                (topic, error) -> altered(context, topic, Set.of(), error)))
        .handle((topics, thrown) -> {
          if (thrown != null) {
            ApiError error = ShareGroups.errorOf(thrown);
            return response.setErrorCode(error.error().code()).setErrorMessage(error.message());
          }
          KeyedRows.fillByName(
              response.responses(),
              topics,
              AlterShareGroupOffsetsResponseTopic::topicName,
              AlterShareGroupOffsetsResponseTopic::setTopicName);
          return response;
        });
  }

  /** The existing partitions of a topic change together, or none does. Returns their numbers. */
  private CompletableFuture<Set<Integer>> reset(
      RequestContext context, String group, AlterShareGroupOffsetsRequestTopic asked) {
    String name = asked.topicName();
    int partitions = readable(context, name).partitions().size();
    var reset = ResetQueueRequest.newBuilder().setGroup(group).setTopic(name);
    for (var partition : asked.partitions()) {
      int number = partition.partitionIndex();
      if (number >= 0 && number < partitions) {
        long offset = partition.startOffset();
        reset.putOffsets(number, offset == UNSET ? UNSET : Math.max(0, offset));
      }
    }
    if (reset.getOffsetsCount() == 0) {
      return CompletableFuture.completedFuture(Set.of());
    }
    return addIfMissing(context, group, name)
        .thenCompose(added ->
            reset.getOffsetsMap().containsValue(UNSET)
                ? moved(
                    context,
                    reset.build(),
                    ShareConfigs.start(groups.configOf(group)),
                    (offset, start) -> offset == UNSET ? start : offset)
                : CompletableFuture.completedFuture(reset.build()))
        .thenCompose(request -> resetWithinLog(context, request))
        .thenApply(done -> done.getOffsetsMap().keySet());
  }

  /**
   * A group starts at the log start if its offset is trimmed, as in Kafka. Retention may pass an
   * offset that a tool has just looked up.
   */
  private static CompletableFuture<ResetQueueResponse> resetWithinLog(
      RequestContext context, ResetQueueRequest asked) {
    var method = QueueServiceGrpc.getResetQueueMethod();
    Position earliest = Position.newBuilder().setEarliest(Earliest.getDefaultInstance()).build();
    return context
        .invoke(method, asked)
        .exceptionallyCompose(thrown ->
            KafkaErrors.of(thrown).is(Errors.OFFSET_OUT_OF_RANGE)
                ? moved(context, asked, earliest, Math::max)
                    .thenCompose(raised -> context.invoke(method, raised))
                : CompletableFuture.failedFuture(thrown));
  }

  /** Looks a position up, and lets the choice combine each offset of the request with it. */
  private static CompletableFuture<ResetQueueRequest> moved(
      RequestContext context,
      ResetQueueRequest asked,
      Position position,
      LongBinaryOperator choice) {
    var lookUp = asked.toBuilder().clearOffsets().setPosition(position).setValidateOnly(true);
    return context
        .invoke(QueueServiceGrpc.getResetQueueMethod(), lookUp.build())
        .thenApply(found -> {
          var request = asked.toBuilder();
          asked
              .getOffsetsMap()
              .forEach((partition, offset) ->
                  request.putOffsets(
                      partition,
                      choice.applyAsLong(offset, found.getOffsetsOrDefault(partition, offset))));
          return request.build();
        });
  }

  private CompletableFuture<?> addIfMissing(RequestContext context, String group, String topic) {
    if (groups.hasTopic(group, topic)) {
      return CompletableFuture.completedFuture(null);
    }
    CreateQueueGroupRequest creation = groups.creation(group, List.of(topic));
    var update = UpdateQueueGroupRequest.newBuilder().setGroup(group).addAddTopics(topic);
    return groups.exists(group)
        ? context.invoke(
            QueueServiceGrpc.getUpdateQueueGroupMethod(),
            update.setStart(creation.getStart()).build())
        : context.invoke(QueueServiceGrpc.getCreateQueueGroupMethod(), creation);
  }

  /** The partitions that were not reset get the error. */
  private AlterShareGroupOffsetsResponseTopic altered(
      RequestContext context,
      AlterShareGroupOffsetsRequestTopic asked,
      Set<Integer> reset,
      ApiError error) {
    var topic = new AlterShareGroupOffsetsResponseTopic().setTopicName(asked.topicName());

    for (var partition : asked.partitions()) {
      ApiError own = reset.contains(partition.partitionIndex()) ? ApiError.NONE : error;
      topic
          .partitions()
          .add(
              new AlterShareGroupOffsetsResponsePartition()
                  .setPartitionIndex(partition.partitionIndex())
                  .setErrorCode(own.error().code())
                  .setErrorMessage(own.message()));
    }
    return topic.setTopicId(idOf(context, asked.topicName()));
  }

  CompletableFuture<DeleteShareGroupOffsetsResponseData> delete(
      RequestContext context, DeleteShareGroupOffsetsRequestData request) {
    var response = new DeleteShareGroupOffsetsResponseData();
    List<String> topics = request.topics().stream().map(topic -> topic.topicName()).toList();
    return groups
        .enterEmpty(context, request.groupId())
        .thenRun(() -> groups.requireExists(request.groupId()))
        .thenCompose(entered ->
            AdminRequests.eachPart(
                context,
                topics,
                topic ->
                    remove(context, request.groupId(), topic)
                        .thenApply(done -> deleted(context, topic, ApiError.NONE)),
                (topic, error) -> deleted(context, topic, error)))
        .thenApply(response::setResponses)
        .exceptionally(thrown -> {
          ApiError error = ShareGroups.errorOf(thrown);
          return response.setErrorCode(error.error().code()).setErrorMessage(error.message());
        });
  }

  private CompletableFuture<?> remove(RequestContext context, String group, String topic) {
    if (!groups.hasTopic(group, readable(context, topic).name())) {
      // Kafka's tool prints this text.
      throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception(
          "There is no offset information to delete.");
    }
    return context.invoke(
        QueueServiceGrpc.getUpdateQueueGroupMethod(),
        UpdateQueueGroupRequest.newBuilder().setGroup(group).addRemoveTopics(topic).build());
  }

  private DeleteShareGroupOffsetsResponseTopic deleted(
      RequestContext context, String topic, ApiError error) {
    return new DeleteShareGroupOffsetsResponseTopic()
        .setTopicName(topic)
        .setTopicId(error.isFailure() ? Uuid.ZERO_UUID : idOf(context, topic))
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }

  private TopicImage readable(RequestContext context, String name) {
    ShareGroups.require(
        context.allows(PERMISSION_TOPIC_READ, name), Errors.TOPIC_AUTHORIZATION_FAILED);
    TopicImage topic = cluster.topic(name);
    if (topic == null) {
      throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception();
    }
    return topic;
  }

  private Uuid idOf(RequestContext context, String name) {
    TopicImage topic = context.shows(PERMISSION_TOPIC_DESCRIBE, name) ? cluster.topic(name) : null;
    return topic == null ? Uuid.ZERO_UUID : cluster.uuidOf(topic.topicId());
  }
}
