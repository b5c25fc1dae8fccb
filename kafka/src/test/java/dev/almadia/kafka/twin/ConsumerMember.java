// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.Errors;

/** A member under the consumer protocol. It remembers its epoch and its partitions. */
final class ConsumerMember {
  private final Round round;
  private final GroupRequests group;
  private String id;
  private String instanceId;
  private int epoch;
  private List<ConsumerGroupHeartbeatRequestData.TopicPartitions> owned = List.of();

  ConsumerMember(GroupRequests group, String id) {
    this.round = group.round();
    this.group = group;
    this.id = id;
  }

  /** Makes it static. */
  ConsumerMember as(String instance) {
    instanceId = instance;
    return this;
  }

  int epoch() {
    return epoch;
  }

  List<Integer> partitions() {
    return owned.stream().flatMap(topic -> topic.partitions().stream()).toList();
  }

  ConsumerGroupHeartbeatRequestData join(Round.Topic... topics) {
    return beat(0)
        .setRebalanceTimeoutMs(300_000)
        .setSubscribedTopicNames(Stream.of(topics).map(Round.Topic::name).toList())
        .setTopicPartitions(List.of());
  }

  ConsumerGroupHeartbeatRequestData beat(int asked) {
    return new ConsumerGroupHeartbeatRequestData()
        .setGroupId(group.group())
        .setMemberId(id)
        .setInstanceId(instanceId)
        .setMemberEpoch(asked);
  }

  /** A heartbeat that reports its partitions. */
  ConsumerGroupHeartbeatRequestData report() {
    return beat(epoch).setTopicPartitions(owned);
  }

  OffsetCommitRequestData commit(Round.Topic topic, int partition, int asked) {
    return group
        .commit(topic, GroupRequests.offset(partition, 7))
        .setMemberId(id)
        .setGenerationIdOrMemberEpoch(asked);
  }

  OffsetFetchRequestData fetch(Round.Topic topic, int asked) {
    return new OffsetFetchRequestData()
        .setGroups(List.of(group.wanted(topic, 0).setMemberId(id).setMemberEpoch(asked)));
  }

  /** Each broker counts epochs in its own steps, so only their order is compared. */
  void call(String step, ConsumerGroupHeartbeatRequestData request) {
    ConsumerGroupHeartbeatResponseData response = round.call(step, request);
    if (id.isEmpty() && response.errorCode() == 0) {
      id = response.memberId();
      round.alias(id, "given");
    }
    int before = epoch;
    take(response);
    round.relist(response.setMemberEpoch(orderOf(response.memberEpoch(), before)));
  }

  /**
   * Sends a change of the group. A broker may plan at once or some heartbeats later, so the answer
   * is compared without the plan.
   */
  void change(String step, ConsumerGroupHeartbeatRequestData request) {
    call(step, request);
    round
        .answers()
        .get(round.answers().size() - 1)
        .fields()
        .keySet()
        .removeIf(path -> path.matches("assignment.*|memberEpoch|heartbeatIntervalMs"));
  }

  /** Gives 1, 2 or 3 for an epoch below, at or above another. Those up to 0 have a meaning. */
  static int orderOf(int epoch, int other) {
    return epoch <= 0 ? epoch : 2 + Integer.compare(epoch, other);
  }

  /** Sends a heartbeat that is not compared, and tells whether it brought no new epoch. */
  boolean isAtRest() {
    int before = epoch;
    ConsumerGroupHeartbeatResponseData response = round.quiet(report());
    Errors.forCode(response.errorCode()).maybeThrow();
    take(response);
    return epoch == before;
  }

  private void take(ConsumerGroupHeartbeatResponseData response) {
    if (response.errorCode() == 0 && response.memberEpoch() > 0) {
      epoch = response.memberEpoch();
    }
    if (response.assignment() != null) {
      owned =
          response.assignment().topicPartitions().stream()
              .map(topic ->
                  new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                      .setTopicId(topic.topicId())
                      .setPartitions(topic.partitions()))
              .toList();
      response.assignment().topicPartitions().forEach(one -> one.partitions().sort(null));
    }
  }
}
