// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.v1.Permission.PERMISSION_TOPIC_DESCRIBE;

import com.google.common.base.Strings;
import dev.almadia.broker.coordinator.core.kafka.AddedPartitions;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.HeldOffset;
import dev.almadia.internal.v1.KafkaPartitions;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles OffsetFetch. An unknown group, topic name or partition has no offset, which is no error.
 * But a group waits for a topic whose offsets a restore may yet bring.
 */
final class OffsetReads {
  private static final int HAS_GROUP_ERROR = 2;
  private static final int HAS_GROUPS = 8;
  private static final int HAS_TOPIC_IDS = 10;
  private static final int ABSENT = -1;

  private final ClusterView cluster;
  private final GroupGate gate;

  OffsetReads(ClusterView cluster, GroupGate gate) {
    this.cluster = cluster;
    this.gate = gate;
  }

  CompletableFuture<OffsetFetchResponseData> fetch(
      RequestContext context, OffsetFetchRequestData request) {
    if (context.version() < HAS_GROUPS) {
      List<OffsetFetchRequestTopics> topics =
          request.topics() == null
              ? null
              : request.topics().stream()
                  .map(topic ->
                      new OffsetFetchRequestTopics()
                          .setName(topic.name())
                          .setPartitionIndexes(topic.partitionIndexes()))
                  .toList();
      return fetch(
              context,
              new OffsetFetchRequestGroup().setGroupId(request.groupId()).setTopics(topics),
              request.requireStable())
          .thenApply(group -> single(group, context.version()));
    }
    return GroupGate.forEachRow(
            context,
            request.groups(),
            OffsetFetchRequestGroup::groupId,
            group -> fetch(context, group, request.requireStable()))
        .thenApply(new OffsetFetchResponseData()::setGroups);
  }

  /** A request without topics asks for all topics that the caller may see. */
  private CompletableFuture<OffsetFetchResponseGroup> fetch(
      RequestContext context, OffsetFetchRequestGroup wanted, boolean needsStable) {
    String group = wanted.groupId();
    List<OffsetFetchRequestTopics> topics = wanted.topics();
    if (topics != null && topics.stream().anyMatch(topic -> awaitsOffsets(context, topic))) {
      return CompletableFuture.completedFuture(askAgain(group));
    }
    // They are looked up before the group is read, because a restore may create them meanwhile.
    Set<String> missing = topics == null ? Set.of() : missingOf(context, topics);
    return gate.read(context, group)
        .thenApplyAsync(
            found -> {
              var response = new OffsetFetchResponseGroup().setGroupId(group);
              if (found.error() != Errors.NONE && found.error() != Errors.GROUP_ID_NOT_FOUND) {
                return response.setErrorCode(found.error().code());
              }
              Errors error = checkMember(wanted, found.group());
              if (error != Errors.NONE) {
                return response.setErrorCode(error.code());
              }
              if (!missing.isEmpty() && awaitsRestore(missing, found.group())) {
                return askAgain(group);
              }
              Committed committed = new Committed(context, found.group(), needsStable);
              return response.setTopics(
                  topics == null ? committed.all() : topics.stream().map(committed::of).toList());
            },
            context.executor());
  }

  /** Kafka answers so while it loads a group's offsets, and its clients ask again. */
  private static OffsetFetchResponseGroup askAgain(String group) {
    return new OffsetFetchResponseGroup()
        .setGroupId(group)
        .setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
  }

  private Set<String> missingOf(RequestContext context, List<OffsetFetchRequestTopics> topics) {
    return topics.stream()
        .map(OffsetFetchRequestTopics::name)
        .filter(name -> cluster.topic(name) == null)
        .filter(name -> context.shows(PERMISSION_TOPIC_DESCRIBE, name))
        .collect(Collectors.toSet());
  }

  /**
   * Whether a classic member was assigned one of these topics while it was already missing. Its
   * leader may still have the metadata of a lost cluster, as kafka-python does. Without an offset,
   * the member would skip the records that a restore brings back.
   *
   * <p>The leader may also have missed a deletion, and a member that waits reads nothing. So once
   * the cluster has deleted any topic, only a group that has nothing else to read waits.
   */
  private boolean awaitsRestore(Set<String> missing, GroupRecord group) {
    List<KafkaPartitions> assigned =
        group.getKafka().getMembersList().stream()
            .flatMap(member -> member.getAssignment().getTopicsList().stream())
            .toList();
    return assigned.stream()
            .filter(topic -> topic.getTopicId() == MemberMessages.MISSING_TOPIC_ID)
            .anyMatch(topic -> missing.contains(topic.getTopic()))
        && (assigned.stream()
                .map(topic -> cluster.topic(topic.getTopic()))
                .allMatch(topic -> topic == null || topic.awaitsOffsets())
            || !cluster.image().hasDeletedAny());
  }

  private boolean awaitsOffsets(RequestContext context, OffsetFetchRequestTopics wanted) {
    TopicImage topic =
        context.version() < HAS_TOPIC_IDS
            ? cluster.topic(wanted.name())
            : cluster.topic(wanted.topicId());
    return topic != null
        && topic.awaitsOffsets()
        && context.shows(PERMISSION_TOPIC_DESCRIBE, topic.name());
  }

  /** A member under the consumer protocol must have its current epoch. */
  private static Errors checkMember(OffsetFetchRequestGroup wanted, GroupRecord group) {
    // A tool sends no member id. Kafka demands null; this port also accepts an empty id.
    boolean isTool = Strings.isNullOrEmpty(wanted.memberId()) && wanted.memberEpoch() < 0;
    if (isTool || !group.getKafka().getIsConsumer()) {
      return Errors.NONE;
    }
    return group.getMembersList().stream()
        .filter(member ->
            member.getJoin().getKafka().getIdentity().getMemberId().equals(wanted.memberId()))
        .findAny()
        .map(member -> checkEpoch(member, wanted.memberEpoch()))
        .orElse(Errors.UNKNOWN_MEMBER_ID);
  }

  private static Errors checkEpoch(MemberRecord member, int epoch) {
    if (member.getKafkaEpoch() == epoch && !member.getAway()) {
      return Errors.NONE;
    }
    return member.getJoin().getKafka().hasClassic()
        ? Errors.ILLEGAL_GENERATION
        : Errors.STALE_MEMBER_EPOCH;
  }

  /** The offsets of one group, for one response. */
  private final class Committed {
    private final RequestContext context;
    private final Map<String, NavigableMap<Integer, PartitionRecord>> byTopic = new TreeMap<>();

    private final Predicate<Object> isSent = GroupGate.withFewRepeats();

    Committed(RequestContext context, GroupRecord group, boolean needsStable) {
      this.context = context;
      for (PartitionRecord one :
          AddedPartitions.withOffsets(group, cluster.image()).getPartitionsList()) {
        if (isStored(one)) {
          byTopic
              .computeIfAbsent(one.getSource().getTopic(), name -> new TreeMap<>())
              .put(one.getSource().getPartition(), one);
        }
      }
      // A record without an offset stands for one that an open transaction may change.
      for (HeldOffset held : needsStable ? group.getHeldList() : List.<HeldOffset>of()) {
        GroupSource source = held.getOffset().getSource();
        byTopic
            .computeIfAbsent(source.getTopic(), name -> new TreeMap<>())
            .put(source.getPartition(), PartitionRecord.newBuilder().setSource(source).build());
      }
    }

    List<OffsetFetchResponseTopics> all() {
      List<OffsetFetchResponseTopics> topics = new ArrayList<>();
      byTopic.forEach((name, offsets) -> {
        if (context.shows(PERMISSION_TOPIC_DESCRIBE, name)) {
          topics.add(
              new OffsetFetchResponseTopics()
                  .setName(name)
                  .setTopicId(
                      cluster.uuidOf(offsets.firstEntry().getValue().getSource().getTopicId()))
                  .setPartitions(offsets.values().stream().map(OffsetReads::present).toList()));
        }
      });
      return topics;
    }

    OffsetFetchResponseTopics of(OffsetFetchRequestTopics wanted) {
      String name = nameOf(wanted);
      Errors error =
          name == null
              ? Errors.UNKNOWN_TOPIC_ID
              : context.allows(PERMISSION_TOPIC_DESCRIBE, name)
                  ? Errors.NONE
                  : Errors.TOPIC_AUTHORIZATION_FAILED;
      Map<Integer, PartitionRecord> offsets = error == Errors.NONE ? byTopic.get(name) : null;
      var topic =
          new OffsetFetchResponseTopics().setName(wanted.name()).setTopicId(wanted.topicId());
      for (int number : wanted.partitionIndexes()) {
        PartitionRecord offset = offsets == null ? null : offsets.get(number);
        if (offset == null) {
          topic
              .partitions()
              .add(
                  new OffsetFetchResponsePartitions()
                      .setPartitionIndex(number)
                      .setCommittedOffset(ABSENT)
                      .setErrorCode(error.code()));
        } else if (isSent.test(offset.getSource())) {
          topic.partitions().add(present(offset));
        }
      }
      return topic;
    }

    private @Nullable String nameOf(OffsetFetchRequestTopics wanted) {
      if (context.version() < HAS_TOPIC_IDS) {
        return wanted.name();
      }
      TopicImage topic = cluster.topic(wanted.topicId());
      return topic == null ? null : topic.name();
    }
  }

  private static boolean isStored(PartitionRecord offset) {
    return offset.hasCommittedOffset() || offset.hasNegativeOffset();
  }

  private static OffsetFetchResponsePartitions present(PartitionRecord offset) {
    return new OffsetFetchResponsePartitions()
        .setPartitionIndex(offset.getSource().getPartition())
        .setCommittedOffset(
            offset.hasCommittedOffset()
                ? offset.getCommittedOffset()
                : offset.hasNegativeOffset() ? offset.getNegativeOffset() : ABSENT)
        .setErrorCode((isStored(offset) ? Errors.NONE : Errors.UNSTABLE_OFFSET_COMMIT).code())
        .setCommittedLeaderEpoch(offset.hasLeaderEpoch() ? offset.getLeaderEpoch() : ABSENT)
        .setMetadata(offset.getNote());
  }

  /** The response of the versions that name one group. */
  private static OffsetFetchResponseData single(OffsetFetchResponseGroup group, int version) {
    if (group.errorCode() != 0 && version < HAS_GROUP_ERROR) {
      // The port repeats the error for each partition.
      throw Errors.forCode(group.errorCode()).exception();
    }
    var response = new OffsetFetchResponseData().setErrorCode(group.errorCode());
    for (var topic : group.topics()) {
      var results = new OffsetFetchResponseTopic().setName(topic.name());
      response.topics().add(results);
      for (var one : topic.partitions()) {
        results
            .partitions()
            .add(
                new OffsetFetchResponsePartition()
                    .setPartitionIndex(one.partitionIndex())
                    .setCommittedOffset(one.committedOffset())
                    .setCommittedLeaderEpoch(one.committedLeaderEpoch())
                    .setMetadata(one.metadata())
                    .setErrorCode(one.errorCode()));
      }
    }
    return response;
  }
}
