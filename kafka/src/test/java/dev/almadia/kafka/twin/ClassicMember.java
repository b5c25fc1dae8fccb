// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import java.util.List;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;

/** A member under the classic protocol. It remembers its id and its generation. */
final class ClassicMember {
  private static final int TIMEOUT_MS = 300_000;

  private final Round round;
  private final String group;
  private final Round.Topic topic;
  private final String name;
  private final int joinVersion;
  private String instanceId;
  private String id = "";
  private int generation = -1;

  ClassicMember(GroupRequests group, Round.Topic topic, String name, int joinVersion) {
    this.round = group.round();
    this.group = group.group();
    this.topic = topic;
    this.name = name;
    this.joinVersion = joinVersion;
  }

  /** Makes it static. Its requests then use no version that lacks the instance id. */
  ClassicMember as(String instance) {
    instanceId = instance;
    return this;
  }

  String id() {
    return id;
  }

  int generation() {
    return generation;
  }

  <R extends ApiMessage> R call(String step, ApiMessage request) {
    return round.call(step, request, versionOf(request));
  }

  Round.Sent send(int connection, ApiMessage request) {
    return round.send(connection, request, versionOf(request));
  }

  private int versionOf(ApiMessage request) {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    int staticFrom =
        switch (api) {
          case JOIN_GROUP -> 5;
          case OFFSET_COMMIT -> 7;
          default -> 3;
        };
    return Math.max(
        api == ApiKeys.JOIN_GROUP ? joinVersion : round.version(api),
        instanceId == null ? 0 : staticFrom);
  }

  /** Fetches a member id, if its version demands that before the first join. */
  void askForId() {
    if (joinVersion >= 4 && instanceId == null) {
      take(call("ask-for-id", join()));
    }
  }

  /** Takes the id and the generation from the last response of the round. */
  void take(JoinGroupResponseData response) {
    id = response.memberId();
    generation = response.generationId();
    round.alias(id, name);
    round.relist(response);
  }

  /** Waits until the group shows this member's pending join, and learns its id there. */
  void awaitAdmission(ClassicMember other) {
    round.until(() ->
        round
            .<DescribeGroupsResponseData>quiet(
                new DescribeGroupsRequestData().setGroups(List.of(group)))
            .groups()
            .get(0)
            .members()
            .stream()
            .filter(member -> !member.memberId().equals(other.id))
            .findAny()
            .map(member -> id = member.memberId())
            .isPresent());
    round.alias(id, name);
  }

  JoinGroupRequestData join() {
    return join("range", "roundrobin");
  }

  JoinGroupRequestData join(String... protocols) {
    var request =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setMemberId(id)
            .setGroupInstanceId(instanceId)
            .setProtocolType("consumer")
            .setSessionTimeoutMs(TIMEOUT_MS)
            .setRebalanceTimeoutMs(TIMEOUT_MS)
            .setReason(round.oneOf(null, "", "a reason"));
    byte[] subscription =
        MessageUtil.toVersionPrefixedBytes(
            (short) 3, new ConsumerProtocolSubscription().setTopics(List.of(topic.name())));
    for (String protocol : protocols) {
      request
          .protocols()
          .add(
              new JoinGroupRequestData.JoinGroupRequestProtocol()
                  .setName(protocol)
                  .setMetadata(subscription));
    }
    return request;
  }

  /** The owners get the partitions 0, 1 and so on. */
  SyncGroupRequestData sync(String... owners) {
    var request =
        new SyncGroupRequestData()
            .setGroupId(group)
            .setMemberId(id)
            .setGroupInstanceId(instanceId)
            .setGenerationId(generation)
            .setProtocolType("consumer")
            .setProtocolName("range");
    for (int i = 0; i < owners.length; i++) {
      var assignment = new ConsumerProtocolAssignment();
      assignment
          .assignedPartitions()
          .add(
              new ConsumerProtocolAssignment.TopicPartition()
                  .setTopic(topic.name())
                  .setPartitions(List.of(i)));
      request
          .assignments()
          .add(
              new SyncGroupRequestData.SyncGroupRequestAssignment()
                  .setMemberId(owners[i])
                  .setAssignment(MessageUtil.toVersionPrefixedBytes((short) 3, assignment)));
    }
    return request;
  }

  HeartbeatRequestData heartbeat() {
    return new HeartbeatRequestData()
        .setGroupId(group)
        .setMemberId(id)
        .setGroupInstanceId(instanceId)
        .setGenerationId(generation);
  }

  OffsetCommitRequestData commit() {
    return new GroupRequests(round, group)
        .commit(topic, GroupRequests.offset(0, round.random().nextInt(100)))
        .setMemberId(id)
        .setGroupInstanceId(instanceId)
        .setGenerationIdOrMemberEpoch(generation);
  }

  /** A request that removes these members; old versions take only the first. */
  LeaveGroupRequestData leave(String... memberIds) {
    var request = new LeaveGroupRequestData().setGroupId(group);
    if (versionOf(request) < 3) {
      return request.setMemberId(memberIds[0]);
    }
    for (String memberId : memberIds) {
      request
          .members()
          .add(
              new LeaveGroupRequestData.MemberIdentity()
                  .setMemberId(memberId)
                  .setGroupInstanceId(instanceId));
    }
    return request;
  }
}
