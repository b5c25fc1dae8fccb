// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.ConsumerGroupConfig;
import dev.almadia.internal.v1.ConsumerHeartbeat;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupState;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;
import dev.almadia.internal.v1.MemberRecord;

/** Changes of groups that Kafka's clients use, stale ones among them. */
final class KafkaChanges {
  private KafkaChanges() {}

  static KafkaGroupChange.Builder any(CommandLog log, KafkaGroupRecord known) {
    KafkaGroupChange.Builder change =
        KafkaGroupChange.newBuilder()
            .setMetadataRevision(log.random.nextInt(9))
            .setMemberId("m" + log.random.nextInt(2))
            .setGeneration(log.oneOf(-1, known.getGeneration(), known.getGeneration(), 1_000_000));
    return switch (log.random.nextInt(12)) {
      case 0, 1, 2 -> change.setStore(generation(log, known.getGeneration() + 1));
      case 3, 4 -> change.setDeleteOffsets(offsets(log));
      case 5 -> change.setDeleteGroup(true);
      case 6 -> change.setExpire(true);
      default -> change.setCommit(offsets(log));
    };
  }

  /** A heartbeat under the consumer protocol, or a change of the group's configs. */
  static KafkaGroupChange.Builder ofConsumer(CommandLog log, GroupRecord known) {
    KafkaGroupChange.Builder change = KafkaGroupChange.newBuilder();
    if (log.random.nextInt(9) == 0) {
      return change.setConfigure(
          ConsumerGroupConfig.newBuilder()
              .setSessionTimeoutMs(log.oneOf(0, 6_000, 60_000))
              .setHeartbeatIntervalMs(log.oneOf(0, 1_000, 9_000)));
    }
    String id = "c" + log.random.nextInt(3);
    int epoch =
        known.getMembersList().stream()
            .filter(member -> member.getJoin().getKafka().getIdentity().getMemberId().equals(id))
            .mapToInt(MemberRecord::getKafkaEpoch)
            .findFirst()
            .orElse(0);
    KafkaGroupRequest.Builder request = change.getMemberBuilder();
    // 0 joins, -1 leaves, and -2 leaves for a while.
    request.setGeneration(log.random.nextInt(4) > 0 ? epoch : log.oneOf(0, -1, -2, epoch - 1));
    request.getSenderBuilder().setMemberId(id);
    if (id.equals("c0")) {
      request.getSenderBuilder().setInstanceId("static");
    }
    ConsumerHeartbeat.Builder heartbeat =
        request.getConsumerHeartbeatBuilder().setClientId("client");
    if (request.getGeneration() == 0 || log.random.nextInt(5) == 0) {
      heartbeat.setHasTopics(true).addTopics(log.oneOf("t1", "t2")).setRebalanceTimeoutMs(30_000);
      heartbeat.setRegex(log.oneOf("", "t.*")).setAssignor(log.oneOf("", "range"));
    }
    if (log.random.nextBoolean()) {
      heartbeat
          .getOwnedBuilder()
          .addTopicsBuilder()
          .setTopicId(1)
          .addPartitions(log.random.nextInt(5));
    }
    return change;
  }

  private static KafkaGroupRecord.Builder generation(CommandLog log, int number) {
    KafkaGroupRecord.Builder group =
        KafkaGroupRecord.newBuilder()
            .setState(KafkaGroupState.KAFKA_GROUP_STATE_EMPTY)
            .setGeneration(number)
            .setProtocolType(log.oneOf("consumer", "consumer", "connect"));
    for (int i = log.random.nextInt(3) - 1; i >= 0; i--) {
      KafkaMemberRecord.Builder member =
          group.addMembersBuilder().setClientId("client").setSessionTimeoutMs(45_000);
      member.getIdentityBuilder().setMemberId("m" + i);
      member.addProtocolsBuilder().setName("range").addTopics("t1");
      member
          .getAssignmentBuilder()
          .setData(ByteString.copyFromUtf8("opaque"))
          .addTopicsBuilder()
          .setTopic("t1")
          .addPartitions(i);
      group.setState(KafkaGroupState.KAFKA_GROUP_STATE_STABLE).setProtocol("range");
      group.setLeaderId("m0");
    }
    return group;
  }

  static KafkaOffsets.Builder offsets(CommandLog log) {
    KafkaOffsets.Builder offsets = KafkaOffsets.newBuilder();
    for (int left = 2; left > 0; left--) {
      int topic = 1 + log.random.nextInt(3);
      KafkaOffset.Builder offset =
          offsets
              .addOffsetsBuilder()
              .setTopicId(topic)
              .setTopic("t" + topic)
              .setPartition(log.random.nextInt(3))
              .setOffset(log.random.nextInt(20) - 5)
              .setKeepsNegative(log.random.nextInt(4) > 0)
              .setNote(log.oneOf("", "metadata"));
      if (log.random.nextBoolean()) {
        offset.setLeaderEpoch(log.random.nextInt(5));
      }
    }
    return offsets;
  }
}
