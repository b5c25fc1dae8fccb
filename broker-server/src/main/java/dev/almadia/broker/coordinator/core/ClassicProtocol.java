// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaMemberRecord;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The last stored generation of members that use Kafka's classic protocol. Immutable. */
record ClassicProtocol(KafkaGroupRecord generation, long bytes, long heapBytes)
    implements GroupProtocol {
  static ClassicProtocol of(KafkaGroupRecord generation) {
    return new ClassicProtocol(
        generation,
        CheckpointBytes.ofGeneration(generation),
        generation.getMembersList().stream().mapToLong(HeapBytes::ofMember).sum());
  }

  @Override
  public int memberCount() {
    return generation.getMembersCount();
  }

  @Override
  public boolean admits(GroupCommand command) {
    return !(command.hasJoin()
        || command.hasCommit()
        || command.hasReset()
        || command.getPause().getUntilMs() != 0
        || (command.hasRemove() && command.getRemove().getMemberEpoch() == 0));
  }

  @Override
  public GroupCode checkClassicJoin() {
    return GroupCode.NONE;
  }

  @Override
  public GroupCode checkKafkaCommit(KafkaGroupChange change) {
    if (generation.getMembersList().stream()
        .noneMatch(member -> member.getIdentity().getMemberId().equals(change.getMemberId()))) {
      return GroupCode.UNKNOWN_MEMBER_ID;
    }
    boolean isCurrent = change.getGeneration() == generation.getGeneration();
    return isCurrent ? GroupCode.NONE : GroupCode.ILLEGAL_GENERATION;
  }

  /** Only consumers name their topics. Other members, such as Connect's workers, do not. */
  @Override
  public @Nullable Predicate<GroupSource> readPartitions() {
    if (!generation.getProtocolType().equals(KafkaGroup.CONSUMER)) {
      return null;
    }
    Set<String> subscribed = new HashSet<>();
    for (KafkaMemberRecord member : generation.getMembersList()) {
      member.getProtocolsList().forEach(protocol -> subscribed.addAll(protocol.getTopicsList()));
    }
    return source -> subscribed.contains(source.getTopic());
  }
}
