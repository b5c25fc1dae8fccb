// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.GroupErrors;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.RedriveGroups;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.v1.DeleteOffsetsRequest;
import dev.almadia.v1.DeleteOffsetsResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Handles DeleteOffsets, with the change that serves Kafka's OffsetDelete. Nothing blocks. */
record OffsetDeletes(BrokerContext broker, CheckedGroupCalls groups) {
  CompletableFuture<DeleteOffsetsResponse> delete(DeleteOffsetsRequest request, CallContext call) {
    CheckedGroupCalls.checkName("group", request.getGroup());
    RedriveGroups.checkOrdinary(request.getGroup(), broker.image()).require();
    groups.show(List.of(request.getTopic()));
    return new TopicLookup(broker)
        .find(request.getTopic(), call)
        .thenCompose(topic ->
            groups
                .read(request.getGroup(), call.deadline())
                .thenCompose(read -> delete(request, topic, read.getGroups(0), call)));
  }

  private CompletableFuture<DeleteOffsetsResponse> delete(
      DeleteOffsetsRequest request, TopicImage topic, GroupRecord stored, CallContext call) {
    GroupRecord group = KafkaDescriptions.asSessions(stored, broker.image());
    BrokerError isRead =
        GroupErrors.topicIsRead(group.getGroup(), topic.name(), group.getMembersCount());
    List<PartitionRecord> partitions =
        group.getPartitionsList().stream()
            .filter(one -> one.getSource().getTopicId() == topic.topicId())
            .toList();
    if (mayRead(group, topic.name())
        || partitions.stream().anyMatch(one -> !one.getMemberId().isEmpty())) {
      return Async.refused(isRead);
    }
    DeleteOffsetsResponse done =
        DeleteOffsetsResponse.newBuilder().setPartitions(partitions.size()).build();
    if (request.getValidateOnly() || partitions.isEmpty()) {
      return CompletableFuture.completedFuture(done);
    }
    GroupCommand.Builder command = GroupCommand.newBuilder().setGroup(group.getGroup());
    for (PartitionRecord one : partitions) {
      command
          .getKafkaBuilder()
          .getDeleteOffsetsBuilder()
          .addOffsetsBuilder()
          .setTopicId(topic.topicId())
          .setTopic(topic.name())
          .setPartition(one.getSource().getPartition());
    }
    // A member may have joined since the read.
    return groups
        .change(command.build(), call.deadline())
        .thenCompose(result ->
            isRefused(result.getKafka())
                ? Async.refused(isRead)
                : CompletableFuture.completedFuture(done));
  }

  /** Nobody knows what Kafka members read if they are no consumers. */
  private static boolean mayRead(GroupRecord group, String topic) {
    return (group.getKafka().getMembersCount() > 0
            && !group.getKafka().getProtocolType().equals(KafkaGroup.CONSUMER))
        || group.getMembersList().stream()
            .anyMatch(member -> member.getJoin().getTopicsList().contains(topic));
  }

  private static boolean isRefused(KafkaGroupResponse result) {
    return result.getError() == GroupCode.NON_EMPTY_GROUP.number()
        || result.getItemErrorsList().stream().anyMatch(code -> code != 0);
  }
}
