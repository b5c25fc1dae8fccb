// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Builds the requests of one member of a share group with one topic. */
final class ShareRequests {
  private final Round round;
  private final Round.Topic topic;
  private final String group;

  ShareRequests(Round round, Round.Topic topic, String group) {
    this.round = round;
    this.topic = topic;
    this.group = group;
  }

  /** Writes three records. */
  void produce(int partition) {
    round.quiet(RecordRequests.produce(topic, partition, RecordRequests.plain(1, 2, 3)));
  }

  /** Returns when the broker shows the config. */
  void configure(String name, String value) {
    byte type = ConfigResource.Type.GROUP.id();
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(type)
            .setResourceName(group);
    resource
        .configs()
        .add(
            new IncrementalAlterConfigsRequestData.AlterableConfig().setName(name).setValue(value));
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    round.quiet(request);
    var asked =
        new DescribeConfigsRequestData.DescribeConfigsResource()
            .setResourceType(type)
            .setResourceName(group)
            .setConfigurationKeys(List.of(name));
    var describe = new DescribeConfigsRequestData().setResources(List.of(asked));
    round.until(() ->
        round.<DescribeConfigsResponseData>quiet(describe).results().get(0).configs().stream()
            .anyMatch(one -> value.equals(one.value())));
  }

  /** Returns the member's epoch. Kafka assigns partitions only some heartbeats after the first. */
  int join() {
    configure("share.auto.offset.reset", "earliest");
    return awaitAssignment(heartbeat(0), 1);
  }

  /** Repeats a heartbeat until the member has so many topics, and returns its epoch. */
  int awaitAssignment(ShareGroupHeartbeatRequestData beat, int topics) {
    round.until(() -> {
      ShareGroupHeartbeatResponseData answer = round.quiet(beat);
      Errors.forCode(answer.errorCode()).maybeThrow();
      beat.setMemberEpoch(answer.memberEpoch());
      return answer.assignment() != null && answer.assignment().topicPartitions().size() == topics;
    });
    return beat.memberEpoch();
  }

  ShareGroupHeartbeatRequestData heartbeat(int asked) {
    return new ShareGroupHeartbeatRequestData()
        .setGroupId(group)
        .setMemberId("m")
        .setMemberEpoch(asked)
        .setSubscribedTopicNames(List.of(topic.name()));
  }

  ShareFetchRequestData fetch(int asked, int... partitions) {
    var one = new ShareFetchRequestData.FetchTopic().setTopicId(topic.id());
    for (int partition : partitions) {
      one.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(partition));
    }
    var request = new ShareFetchRequestData().setGroupId(group).setMemberId("m");
    if (partitions.length > 0) {
      request.topics().add(one);
    }
    return request.setShareSessionEpoch(asked).setMaxRecords(10).setBatchSize(10).setMinBytes(1);
  }

  static ShareFetchRequestData accepting(ShareFetchRequestData request, long offset) {
    var batch =
        new ShareFetchRequestData.AcknowledgementBatch()
            .setFirstOffset(offset)
            .setLastOffset(offset)
            .setAcknowledgeTypes(List.of((byte) 1));
    request
        .topics()
        .iterator()
        .next()
        .partitions()
        .iterator()
        .next()
        .acknowledgementBatches()
        .add(batch);
    return request;
  }

  ShareAcknowledgeRequestData acknowledge(int asked, long first, long last, int type) {
    return acknowledge(asked, in(0, range(first, last, type)));
  }

  static AcknowledgementBatch range(long first, long last, int... types) {
    return new AcknowledgementBatch()
        .setFirstOffset(first)
        .setLastOffset(last)
        .setAcknowledgeTypes(IntStream.of(types).mapToObj(type -> (byte) type).toList());
  }

  static AcknowledgePartition in(int partition, AcknowledgementBatch... batches) {
    return new AcknowledgePartition()
        .setPartitionIndex(partition)
        .setAcknowledgementBatches(List.of(batches));
  }

  ShareAcknowledgeRequestData acknowledge(int asked, AcknowledgePartition... partitions) {
    var one = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(topic.id());
    one.partitions().addAll(List.of(partitions));
    var request = new ShareAcknowledgeRequestData().setGroupId(group).setMemberId("m");
    request.topics().add(one);
    return request.setShareSessionEpoch(asked);
  }

  AlterShareGroupOffsetsRequestData alter(String name, long offset, int... partitions) {
    var one =
        new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic()
            .setTopicName(name);
    for (int partition : partitions) {
      one.partitions()
          .add(
              new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition()
                  .setPartitionIndex(partition)
                  .setStartOffset(offset));
    }
    var request = new AlterShareGroupOffsetsRequestData().setGroupId(group);
    request.topics().add(one);
    return request;
  }

  DeleteShareGroupOffsetsRequestData delete(String name) {
    return new DeleteShareGroupOffsetsRequestData()
        .setGroupId(group)
        .setTopics(
            List.of(
                new DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic()
                    .setTopicName(name)));
  }

  DescribeShareGroupOffsetsRequestData describe() {
    return new DescribeShareGroupOffsetsRequestData()
        .setGroups(
            List.of(
                new DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup()
                    .setGroupId(group)
                    .setTopics(null)));
  }
}
