// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_MANAGE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_USE;
import static dev.almadia.v1.Permission.PERMISSION_PRODUCER_USE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_READ;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.security.CallRights;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Handles OffsetCommit, TxnOffsetCommit and OffsetDelete. Each partition has its own result. */
final class OffsetWrites {
  private static final int COMMIT_REPORTS_NOT_FOUND = 9;
  private static final int COMMIT_HAS_TOPIC_IDS = 10;
  private static final int HOLD_KNOWS_ABORTABLE = 4;
  private static final int HOLD_ADDS_GROUP = 5;
  private static final int HOLD_HAS_TOPIC_IDS = 6;

  /** Kafka's default of offset.metadata.max.bytes, which counts characters. */
  private static final int NOTE_CHARS_MAX = 4_096;

  private final ClusterView cluster;
  private final GroupGate gate;

  OffsetWrites(ClusterView cluster, GroupGate gate) {
    this.cluster = cluster;
    this.gate = gate;
  }

  /**
   * A topic of a request, or the reason why its offsets cannot be changed.
   *
   * @param growthRevision as in {@link KafkaOffset}
   */
  private record Target(@Nullable TopicImage topic, Errors error, long growthRevision) {
    Target(Errors error) {
      this(null, error, 0);
    }
  }

  /** The offsets that go to the coordinator, and the places for their results. */
  private static final class Batch {
    private final KafkaOffsets.Builder offsets = KafkaOffsets.newBuilder();
    private final List<Consumer<Short>> results = new ArrayList<>();

    /** Adds the offset, or sets its error at once. */
    void add(Target target, KafkaOffset.Builder offset, Consumer<Short> result) {
      TopicImage topic = target.topic();
      if (topic == null) {
        result.accept(target.error().code());
      } else if (offset.getPartition() < 0 || offset.getPartition() >= topic.partitions().size()) {
        result.accept(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
      } else if (offset.getNote().length() > NOTE_CHARS_MAX) {
        result.accept(Errors.OFFSET_METADATA_TOO_LARGE.code());
      } else {
        offsets.addOffsets(
            offset
                .setTopicId(topic.topicId())
                .setTopic(topic.name())
                .setGrowthRevision(target.growthRevision()));
        results.add(result);
      }
    }

    void complete(KafkaGroupResponse answer) {
      for (int i = 0; i < results.size(); i++) {
        results.get(i).accept(MemberMessages.errorAt(answer, i));
      }
    }
  }

  CompletableFuture<OffsetCommitResponseData> commit(
      RequestContext context, OffsetCommitRequestData request) {
    require(context, PERMISSION_GROUP_USE, request.groupId());
    var response = new OffsetCommitResponseData();
    Batch batch = new Batch();
    for (var topic : request.topics()) {
      Target target =
          context.version() >= COMMIT_HAS_TOPIC_IDS
              ? target(context, topic.topicId())
              : target(context, topic.name());
      var results =
          new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
      if (!topic.partitions().isEmpty()) {
        response.topics().add(results);
      }
      for (var partition : topic.partitions()) {
        var result =
            new OffsetCommitResponsePartition().setPartitionIndex(partition.partitionIndex());
        results.partitions().add(result);
        batch.add(
            target,
            offsetOf(
                partition.partitionIndex(),
                partition.committedOffset(),
                partition.committedLeaderEpoch(),
                partition.committedMetadata()),
            result::setErrorCode);
      }
    }
    if (batch.results.isEmpty()) {
      return CompletableFuture.completedFuture(response);
    }
    var commit =
        MemberMessages.from(
            GroupNames.storedName(request.groupId()),
            request.generationIdOrMemberEpoch(),
            request.memberId(),
            request.groupInstanceId());
    return queueOf(context)
        .add(
            commit.setCommit(batch.offsets).build(),
            CallRights.KEY.get(context.call().context()),
            (merged, rights) -> gate.sendAllowed(context, merged, rights))
        .thenApply(error -> {
          short code = known(error, context.version() < COMMIT_REPORTS_NOT_FOUND).code();
          batch.results.forEach(result -> result.accept(code));
          return response;
        });
  }

  private static Errors known(Errors error, boolean isOldVersion) {
    return isOldVersion
            && (error == Errors.GROUP_ID_NOT_FOUND || error == Errors.STALE_MEMBER_EPOCH)
        ? Errors.ILLEGAL_GENERATION
        : error;
  }

  CompletableFuture<TxnOffsetCommitResponseData> hold(
      RequestContext context, TxnOffsetCommitRequestData request) {
    if (!context.allows(PERMISSION_PRODUCER_USE, request.transactionalId())) {
      throw Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.exception();
    }
    require(context, PERMISSION_GROUP_USE, request.groupId());
    var response = new TxnOffsetCommitResponseData();
    Batch batch = new Batch();
    for (var topic : request.topics()) {
      Target target =
          context.version() >= HOLD_HAS_TOPIC_IDS
              ? target(context, topic.topicId())
              : target(context, topic.name());
      var results =
          new TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic()
              .setName(topic.name())
              .setTopicId(topic.topicId());
      response.topics().add(results);
      for (var one : topic.partitions()) {
        var result =
            new TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition()
                .setPartitionIndex(one.partitionIndex());
        results.partitions().add(result);
        batch.add(
            target,
            offsetOf(
                one.partitionIndex(),
                one.committedOffset(),
                one.committedLeaderEpoch(),
                one.committedMetadata()),
            result::setErrorCode);
      }
    }
    if (batch.results.isEmpty()) {
      return CompletableFuture.completedFuture(response);
    }
    var hold =
        MemberMessages.from(
                request.groupId(),
                request.generationIdOrMemberEpoch(),
                request.memberId(),
                request.groupInstanceId())
            .setCommit(batch.offsets);
    hold.getTransactionBuilder()
        .setName(request.transactionalId())
        .setProducerId(request.producerId())
        .setEpoch(request.producerEpoch())
        .setAdds(context.version() >= HOLD_ADDS_GROUP);
    return gate.sendAllowed(context, hold.build())
        .thenApply(answer -> {
          Errors error =
              known(
                  Errors.forCode((short) answer.getError()),
                  context.version() < HOLD_HAS_TOPIC_IDS);
          short code =
              (error == Errors.TRANSACTION_ABORTABLE && context.version() < HOLD_KNOWS_ABORTABLE
                      ? Errors.INVALID_TXN_STATE
                      : error)
                  .code();
          batch.results.forEach(result -> result.accept(code));
          return response;
        });
  }

  private CommitQueue queueOf(RequestContext context) {
    return context.connectionState(
        CommitQueue.class,
        () -> new CommitQueue(context.executor(), context.call().context()::isCancelled));
  }

  private static KafkaOffset.Builder offsetOf(
      int partition, long committed, int leaderEpoch, @Nullable String note) {
    KafkaOffset.Builder offset =
        KafkaOffset.newBuilder()
            .setPartition(partition)
            .setOffset(committed)
            .setKeepsNegative(committed < 0)
            .setNote(Objects.requireNonNullElse(note, ""));
    return leaderEpoch == ClusterView.UNKNOWN ? offset : offset.setLeaderEpoch(leaderEpoch);
  }

  CompletableFuture<OffsetDeleteResponseData> delete(
      RequestContext context, OffsetDeleteRequestData request) {
    require(context, PERMISSION_GROUP_MANAGE, request.groupId());
    var response = new OffsetDeleteResponseData();
    Batch batch = new Batch();
    List<OffsetDeleteResponseTopic> topics = new ArrayList<>();
    request.topics().stream()
        .filter(topic -> !topic.partitions().isEmpty())
        .forEach(topic -> topics.add(addDeletions(context, topic, batch)));
    KeyedRows.fillByName(
        response.topics(),
        topics,
        OffsetDeleteResponseTopic::name,
        OffsetDeleteResponseTopic::setName);
    return gate.sendAllowed(
            context,
            KafkaGroupRequest.newBuilder()
                .setGroup(request.groupId())
                .setDeleteOffsets(batch.offsets)
                .build())
        .thenApply(answer -> {
          if (answer.getError() != 0) {
            return new OffsetDeleteResponseData().setErrorCode((short) answer.getError());
          }
          context.auditChange("groups/" + request.groupId());
          batch.complete(answer);
          return response;
        });
  }

  /** Adds a topic's partitions to the batch, and returns the places for their results. */
  private OffsetDeleteResponseTopic addDeletions(
      RequestContext context, OffsetDeleteRequestTopic topic, Batch batch) {
    Target target = target(context, topic.name());
    List<OffsetDeleteResponsePartition> partitions =
        topic.partitions().stream()
            .map(OffsetDeleteRequestPartition::partitionIndex)
            .filter(GroupGate.withFewRepeats())
            .map(number -> new OffsetDeleteResponsePartition().setPartitionIndex(number))
            .toList();
    for (OffsetDeleteResponsePartition result : partitions) {
      batch.add(
          target,
          KafkaOffset.newBuilder().setPartition(result.partitionIndex()),
          result::setErrorCode);
    }
    var results = new OffsetDeleteResponseTopic().setName(topic.name());
    KeyedRows.fillByNumber(
        results.partitions(),
        partitions,
        OffsetDeleteResponsePartition::partitionIndex,
        OffsetDeleteResponsePartition::setPartitionIndex);
    return results;
  }

  private static void require(RequestContext context, Permission permission, String group) {
    if (!context.allows(permission, group)) {
      throw Errors.GROUP_AUTHORIZATION_FAILED.exception();
    }
  }

  private Target target(RequestContext context, Uuid id) {
    TopicImage topic = cluster.topic(id);
    return topic == null
        ? new Target(Errors.UNKNOWN_TOPIC_ID)
        : ifReadable(context, topic.name(), topic);
  }

  private Target target(RequestContext context, String name) {
    return ifReadable(context, name, cluster.topic(name));
  }

  private Target ifReadable(RequestContext context, String name, @Nullable TopicImage topic) {
    if (!context.allows(PERMISSION_TOPIC_READ, name)) {
      return new Target(Errors.TOPIC_AUTHORIZATION_FAILED);
    }
    if (topic == null) {
      return new Target(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }
    boolean namesGrowth = topic.growthCount() > 0 && cluster.uses(Feature.KAFKA_TOPIC_STARTS);
    return new Target(topic, Errors.NONE, namesGrowth ? topic.growths().getLast().revision() : 0);
  }
}
