// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.coordinator.core.kafka.AddedPartitions;
import dev.almadia.broker.coordinator.core.kafka.KafkaCoordinator;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupState;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaPartitions;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ReadGroupsRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Adds Kafka members to the descriptions of groups. Stateless. */
final class KafkaDescriptions {
  private KafkaDescriptions() {}

  /**
   * A group with the leader's current generation. A new group is not stored until its first
   * generation. Shard thread only.
   */
  static @Nullable GroupRecord current(
      String name, @Nullable GroupRecord stored, KafkaCoordinator kafka) {
    if (stored != null && hasSessions(stored)) {
      return stored.getKafka().getIsConsumer() ? stored : stored.toBuilder().clearKafka().build();
    }
    KafkaGroupRecord generation = kafka.describe(name);
    if (generation == null) {
      return stored;
    }
    return (stored == null ? GroupRecord.newBuilder().setGroup(name) : stored.toBuilder())
        .setKafka(generation)
        .setMemberCount(generation.getMembersCount())
        .setBalancing(generation.getState() != KafkaGroupState.KAFKA_GROUP_STATE_STABLE)
        .build();
  }

  private static boolean hasSessions(GroupRecord stored) {
    return stored.getMembersCount() > 0
        || stored.getMemberCount() > stored.getKafka().getMembersCount();
  }

  /** The current summaries of the groups that a listing asks for, by name. Shard thread only. */
  static List<GroupRecord> summaries(
      CoordinatorMachine machine,
      KafkaCoordinator kafka,
      ReadGroupsRequest request,
      MetadataImage image) {
    long topicId = request.getTopicId();
    Map<String, GroupRecord> found = new TreeMap<>();
    for (GroupRecord stored : machine.summaries(request)) {
      found.put(stored.getGroup(), stored);
    }
    // Kafka's assignments are not in the stored partitions.
    NavigableSet<String> names = new TreeSet<>(machine.withMembers());
    kafka.names().forEach(names::add);
    String last = isTruncated(request, found.size()) ? Collections.max(found.keySet()) : null;
    names.removeIf(
        name -> !name.contains(request.getFilter()) || (last != null && name.compareTo(last) > 0));
    for (String name : names.tailSet(request.getAfter(), false)) {
      GroupRecord group = current(name, machine.group(name), kafka);
      if (group == null || !group.hasKafka()) {
        continue;
      }
      List<PartitionRecord> partitions = asSessions(group, image).getPartitionsList();
      if (topicId == 0
          || partitions.stream().anyMatch(one -> one.getSource().getTopicId() == topicId)) {
        GroupRecord stored =
            found.getOrDefault(name, GroupRecord.newBuilder().setGroup(name).build());
        found.put(name, stored.toBuilder().setPartitionCount(partitions.size()).build());
      }
    }
    return found.values().stream()
        .map(stored -> current(stored.getGroup(), stored, kafka))
        .filter(Objects::nonNull)
        .map(group ->
            group.hasKafka()
                ? group.toBuilder().setKafka(group.getKafka().toBuilder().clearMembers()).build()
                : group)
        .toList();
  }

  /** Whether later groups may be missing from a listing of this length. */
  static boolean isTruncated(ReadGroupsRequest request, int groups) {
    return request.getLimit() > 0 && groups >= request.getLimit();
  }

  /** The protocol type of a group's members; empty unless they are Kafka clients. */
  static String protocolTypeOf(GroupRecord group) {
    return group.getKafka().getState() == KafkaGroupState.KAFKA_GROUP_STATE_EMPTY
        ? ""
        : SafeText.of(group.getKafka().getProtocolType());
  }

  /**
   * A copy in which the Kafka members appear as ordinary members that own their assigned
   * partitions. A Kafka group also has its offsets in {@linkplain AddedPartitions added
   * partitions}.
   */
  static GroupRecord asSessions(GroupRecord stored, MetadataImage image) {
    GroupRecord group = stored.hasKafka() ? AddedPartitions.withOffsets(stored, image) : stored;
    if (group.getKafka().getMembersCount() == 0) {
      return group;
    }
    Map<GroupSource, PartitionRecord> partitions = new LinkedHashMap<>();
    group.getPartitionsList().forEach(one -> partitions.put(one.getSource(), one));
    Map<String, MemberRecord> members = new TreeMap<>();
    boolean isConsumer = group.getKafka().getProtocolType().equals(KafkaGroup.CONSUMER);
    for (KafkaMemberRecord member : group.getKafka().getMembersList()) {
      String id = member.getIdentity().getMemberId();
      members.put(id, asSession(member));
      for (GroupSource source : isConsumer ? assigned(member, image) : List.<GroupSource>of()) {
        partitions.put(
            source,
            partitions.getOrDefault(source, PartitionRecord.getDefaultInstance()).toBuilder()
                .setSource(source)
                .setMemberId(id)
                .setNextMemberId(id)
                .build());
      }
    }
    return group.toBuilder()
        .addAllMembers(members.values())
        .clearPartitions()
        .addAllPartitions(partitions.values())
        .build();
  }

  private static MemberRecord asSession(KafkaMemberRecord member) {
    List<String> topics =
        member.getProtocolsList().stream()
            .flatMap(protocol -> protocol.getTopicsList().stream())
            .filter(TopicNames::isValid)
            .sorted()
            .toList();
    return MemberRecord.newBuilder()
        .setJoinTimeMs(member.getJoinTimeMs())
        .setJoin(
            JoinGroup.newBuilder()
                .setMemberId(member.getIdentity().getMemberId())
                .setMemberName(SafeText.of(member.getClientId()))
                .addAllTopics(topics))
        .build();
  }

  /** A client computed the assignment, so it may name partitions that do not exist. */
  private static List<GroupSource> assigned(KafkaMemberRecord member, MetadataImage image) {
    List<GroupSource> sources = new ArrayList<>();
    for (KafkaPartitions named : member.getAssignment().getTopicsList()) {
      TopicImage topic =
          TopicNames.isValid(named.getTopic()) ? image.topic(named.getTopic()) : null;
      for (int number : named.getPartitionsList()) {
        if (topic != null && number >= 0 && number < topic.partitions().size()) {
          sources.add(
              GroupDescriptions.sourceOf(
                  new MetadataImage.PartitionOfTopic(topic, topic.partitions().get(number))));
        }
      }
    }
    return sources;
  }
}
