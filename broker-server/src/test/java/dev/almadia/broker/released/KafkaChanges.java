// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupState;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;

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

  private static KafkaOffsets.Builder offsets(CommandLog log) {
    KafkaOffsets.Builder offsets = KafkaOffsets.newBuilder();
    for (int left = 2; left > 0; left--) {
      int topic = 1 + log.random.nextInt(3);
      KafkaOffset.Builder offset =
          offsets
              .addOffsetsBuilder()
              .setTopicId(topic)
              .setTopic("t" + topic)
              .setPartition(log.random.nextInt(3))
              .setOffset(log.random.nextInt(20) - 1)
              .setNote(log.oneOf("", "metadata"));
      if (log.random.nextBoolean()) {
        offset.setLeaderEpoch(log.random.nextInt(5));
      }
    }
    return offsets;
  }
}
