// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_MANAGE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_USE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_READ;

import com.google.common.collect.Lists;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.access.AclOp;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.metadata.core.access.ResourceKind;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.queue.KafkaQueueCalls;
import dev.almadia.kafka.admin.ShareConfigs;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.kafka.group.ShareMembers.Member;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.DeleteQueueGroupRequest;
import dev.almadia.v1.Permission;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueServiceGrpc;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Shows queue groups as Kafka's share groups: heartbeats, descriptions, lists and deletion. The
 * broker that FindCoordinator names keeps a group's members. Any thread.
 */
final class ShareGroups {
  private static final String TYPE = "share";

  private static final int JOIN_EPOCH = 0;
  private static final int LEAVE_EPOCH = -1;
  private static final int TOPICS_MAX = 100;

  /** Bounds the assignments in one description, which grow as members times partitions. */
  private static final int DESCRIBED_PARTITIONS_MAX = 2_000_000;

  private final ClusterView cluster;
  private final KafkaGroupCalls coordinators;
  private final KafkaQueueCalls queues;
  private final ShareMembers members;

  ShareGroups(
      ClusterView cluster,
      KafkaGroupCalls coordinators,
      KafkaQueueCalls queues,
      ShareMembers members) {
    this.cluster = cluster;
    this.coordinators = coordinators;
    this.queues = queues;
    this.members = members;
  }

  boolean exists(String group) {
    return cluster.image().queueGroups().containsKey(group);
  }

  boolean hasTopic(String group, String topic) {
    return QueueImage.find(cluster.image(), group, topic) != null;
  }

  QueueConfig configOf(String group) {
    return queues.find(group).map(QueueGroup::getConfig).orElse(ShareConfigs.DEFAULTS);
  }

  /** Creates a group with Kafka's defaults, or adds the topics to it. */
  CreateQueueGroupRequest creation(String group, List<String> topics) {
    return CreateQueueGroupRequest.newBuilder()
        .setGroup(group)
        .addAllTopics(topics)
        .setConfig(ShareConfigs.DEFAULTS)
        .setStart(ShareConfigs.start(configOf(group)))
        .build();
  }

  /** Completes on the event loop if the caller has the permission and is at the right broker. */
  CompletableFuture<Void> enter(RequestContext context, Permission permission, String group) {
    if (!context.allows(permission, group)) {
      return CompletableFuture.failedFuture(Errors.GROUP_AUTHORIZATION_FAILED.exception());
    }
    if (!GroupNames.isValid(group)) {
      return CompletableFuture.failedFuture(Errors.INVALID_GROUP_ID.exception());
    }
    return coordinates(group)
        .thenAcceptAsync(isHere -> require(isHere, Errors.NOT_COORDINATOR), context.executor());
  }

  /** As {@link #enter}, for a change that Kafka allows only without members. */
  CompletableFuture<Void> enterEmpty(RequestContext context, String group) {
    return enter(context, PERMISSION_GROUP_MANAGE, group)
        .thenRun(() -> require(members.of(group).isEmpty(), Errors.NON_EMPTY_GROUP));
  }

  private CompletableFuture<Boolean> coordinates(String group) {
    return cluster.isProxy()
        ? CompletableFuture.completedFuture(true)
        : coordinators
            .findCoordinator(group)
            .thenApply(id -> cluster.nodeIdOf(id) == cluster.nodeId());
  }

  static void require(boolean condition, Errors otherwise) {
    if (!condition) {
      throw otherwise.exception();
    }
  }

  void requireExists(String group) {
    if (!exists(group)) {
      throw Errors.GROUP_ID_NOT_FOUND.exception("Group " + SafeText.of(group) + " not found.");
    }
  }

  /** Clients repeat a group's request only after the errors of coordinators. */
  static ApiError errorOf(Throwable thrown) {
    ApiError error = KafkaErrors.of(thrown);
    return error.error().exception() instanceof RetriableException
            && !error.is(Errors.NOT_COORDINATOR)
        ? new ApiError(Errors.COORDINATOR_NOT_AVAILABLE, error.message())
        : error;
  }

  CompletableFuture<ShareGroupHeartbeatResponseData> heartbeat(
      RequestContext context, ShareGroupHeartbeatRequestData request) {
    if (request.memberEpoch() == LEAVE_EPOCH
        && context.allows(PERMISSION_GROUP_USE, request.groupId())) {
      // A client says this only once, so it counts even while the coordinator is unknown.
      members.remove(request.groupId(), request.memberId());
    }
    return enter(context, PERMISSION_GROUP_USE, request.groupId())
        .thenCompose(entered -> serve(context, request))
        .exceptionally(thrown -> {
          ApiError error = errorOf(thrown);
          Errors code =
              switch (error.error()) {
                // The group was deleted during the subscription. The next heartbeat creates it
                // again.
                case GROUP_ID_NOT_FOUND -> Errors.COORDINATOR_NOT_AVAILABLE;
                case INVALID_GROUP_ID -> Errors.INVALID_REQUEST;
                default -> error.error();
              };
          return new ShareGroupHeartbeatResponseData()
              .setErrorCode(code.code())
              .setErrorMessage(error.message());
        });
  }

  private CompletableFuture<ShareGroupHeartbeatResponseData> serve(
      RequestContext context, ShareGroupHeartbeatRequestData request) {
    check(request);
    String name = request.groupId();
    var response = new ShareGroupHeartbeatResponseData().setMemberId(request.memberId());
    if (request.memberEpoch() == LEAVE_EPOCH) {
      return CompletableFuture.completedFuture(response.setMemberEpoch(LEAVE_EPOCH));
    }
    Member member = memberOf(context, request);
    String target = configOf(name).getDeadLetterTopic();
    for (String topic : member.topics()) {
      // Kafka's ACL Describe is enough, unless the topic would begin to feed a dead-letter topic.
      boolean isDescribed =
          (target.isEmpty() || hasTopic(name, topic))
              && context.shows(Action.ofAcl(ResourceKind.TOPIC, AclOp.DESCRIBE), topic);
      require(
          isDescribed
              || (context.allows(PERMISSION_TOPIC_READ, topic)
                  && context.allows(PERMISSION_TOPIC_DESCRIBE, topic)),
          Errors.TOPIC_AUTHORIZATION_FAILED);
    }
    List<TopicImage> topics = existing(member.topics());
    if (!target.isEmpty()
        && topics.stream().anyMatch(topic -> !hasTopic(name, topic.name()))
        && !context.allows(Permission.PERMISSION_TOPIC_WRITE, target)) {
      // Whoever chose that topic would get records that they may not read.
      throw Errors.TOPIC_AUTHORIZATION_FAILED.exception(
          "Adding a topic to this group needs permission to write to its dead-letter topic.");
    }
    // A member that may only describe a topic joins as in Kafka, but creates no queue on it.
    List<String> added =
        topics.stream()
            .map(TopicImage::name)
            .filter(topic -> !hasTopic(name, topic) && context.allows(PERMISSION_TOPIC_READ, topic))
            .toList();
    return queues
        .subscribe(creation(name, added), context.call())
        .thenApplyAsync(
            group -> {
              QueueConfig config = group.getConfig();
              response.setAssignment(assignmentOf(group, topics));
              var beat = new ShareMembers.Beat(member, request.memberEpoch(), hashOf(topics));
              response.setMemberEpoch(
                  members
                      .put(
                          name,
                          context.caller().principal(),
                          beat,
                          ShareConfigs.sessionTimeoutMs(config))
                      .orElseThrow(Errors.GROUP_MAX_SIZE_REACHED::exception));
              return response.setHeartbeatIntervalMs(ShareConfigs.heartbeatIntervalMs(config));
            },
            context.executor());
  }

  private static long hashOf(List<TopicImage> topics) {
    Hasher hash = Hashing.sipHash24().newHasher();
    topics.forEach(topic -> hash.putLong(topic.topicId()).putInt(topic.partitions().size()));
    return hash.hash().asLong();
  }

  private static void check(ShareGroupHeartbeatRequestData request) {
    if (!ShareConfigs.isMemberId(request.memberId()) || request.memberId().isBlank()) {
      throw Errors.INVALID_REQUEST.exception("A member id has 1 to 36 characters.");
    }
    if (request.rackId() != null && request.rackId().isBlank()) {
      throw Errors.INVALID_REQUEST.exception("A rack must have a name, or be null.");
    }
    if (request.memberEpoch() < LEAVE_EPOCH) {
      throw Errors.INVALID_REQUEST.exception("A member's epoch is -1 or more.");
    }
    int topics = request.subscribedTopicNames() == null ? 0 : request.subscribedTopicNames().size();
    if (topics > TOPICS_MAX || (topics == 0 && request.memberEpoch() == JOIN_EPOCH)) {
      throw Errors.INVALID_REQUEST.exception(
          "A member subscribes to 1 to " + TOPICS_MAX + " topics.");
    }
  }

  /** A client repeats its subscription to a new coordinator, and then need not join again. */
  private Member memberOf(RequestContext context, ShareGroupHeartbeatRequestData request) {
    List<String> topics = request.subscribedTopicNames();
    ShareMembers.Seen seen = members.get(request.groupId(), request.memberId());
    // A proxy's member may have got its epoch from another proxy.
    require(
        seen == null
            || cluster.isProxy()
            || request.memberEpoch() == JOIN_EPOCH
            || seen.accepts(request.memberEpoch()),
        Errors.FENCED_MEMBER_EPOCH);
    Member known = seen == null ? null : seen.member();
    if (topics != null) {
      String rack = request.rackId() == null && known != null ? known.rack() : request.rackId();
      return new Member(
          request.memberId(),
          rack,
          context.clientId(),
          context.clientHost(),
          List.copyOf(new TreeSet<>(topics)));
    }
    if (known == null) {
      throw Errors.UNKNOWN_MEMBER_ID.exception();
    }
    return known;
  }

  /** A topic that awaits its offsets counts as missing, because a restore may bring its queue. */
  private List<TopicImage> existing(List<String> topics) {
    return topics.stream()
        .map(cluster::topic)
        .filter(Objects::nonNull)
        .filter(topic -> !topic.awaitsOffsets())
        .toList();
  }

  private ShareGroupHeartbeatResponseData.Assignment assignmentOf(
      QueueGroup group, List<TopicImage> topics) {
    var assignment = new ShareGroupHeartbeatResponseData.Assignment();
    for (TopicImage topic : topics) {
      if (!group.getConfig().getFollowsSubscriptions()
          && group.getQueuesList().stream().noneMatch(one -> one.getTopic().equals(topic.name()))) {
        throw Errors.INVALID_REQUEST.exception(
            "The queue group does not have the topic "
                + topic.name()
                + ". Add it with 'almadia queues alter'.");
      }
      assignment
          .topicPartitions()
          .add(
              new ShareGroupHeartbeatResponseData.TopicPartitions()
                  .setTopicId(cluster.uuidOf(topic.topicId()))
                  .setPartitions(partitionsOf(topic)));
    }
    return assignment;
  }

  /** A view, which takes no memory. */
  private static List<Integer> partitionsOf(TopicImage topic) {
    return Lists.transform(topic.partitions(), PartitionImage::partition);
  }

  CompletableFuture<ShareGroupDescribeResponseData> describe(
      RequestContext context, ShareGroupDescribeRequestData request) {
    AtomicLong room = new AtomicLong(DESCRIBED_PARTITIONS_MAX);
    return GroupGate.forEach(
            context,
            request.groupIds(),
            name ->
                enter(context, PERMISSION_GROUP_DESCRIBE, name)
                    .thenApply(entered -> described(context, name, room))
                    .thenApply(group ->
                        request.includeAuthorizedOperations()
                            ? group.setAuthorizedOperations(GroupQueries.operations(context, name))
                            : group)
                    .exceptionally(thrown -> refusal(name, errorOf(thrown))))
        .thenApply(new ShareGroupDescribeResponseData()::setGroups);
  }

  private static DescribedGroup refusal(String name, ApiError error) {
    return new DescribedGroup()
        .setGroupId(name)
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }

  private DescribedGroup described(RequestContext context, String name, AtomicLong room) {
    requireExists(name);
    var group = new DescribedGroup().setGroupId(name).setGroupState(stateOf(name));
    for (ShareMembers.Seen seen : members.of(name)) {
      Member member = seen.member();
      List<String> shown =
          member.topics().stream()
              .filter(topic -> context.shows(PERMISSION_TOPIC_DESCRIBE, topic))
              .toList();
      var one =
          new ShareGroupDescribeResponseData.Member()
              .setMemberId(member.id())
              .setMemberEpoch(seen.epoch())
              .setRackId(member.rack())
              .setClientId(member.clientId())
              .setClientHost(member.clientHost())
              .setSubscribedTopicNames(shown);
      for (TopicImage topic : existing(shown)) {
        if (room.addAndGet(-topic.partitions().size()) < 0) {
          throw Errors.INVALID_REQUEST.exception(
              "The assignments are too large for one answer. Use 'almadia queues describe'.");
        }
        one.assignment()
            .topicPartitions()
            .add(
                new ShareGroupDescribeResponseData.TopicPartitions()
                    .setTopicId(cluster.uuidOf(topic.topicId()))
                    .setTopicName(topic.name())
                    .setPartitions(partitionsOf(topic)));
      }
      group.members().add(one);
    }
    int epoch = members.epochOf(name);
    return group.setGroupEpoch(epoch).setAssignmentEpoch(epoch).setAssignorName("simple");
  }

  private String stateOf(String group) {
    return members.of(group).isEmpty() ? "Empty" : "Stable";
  }

  /** The groups that this broker coordinates. Clients ask every broker. */
  CompletableFuture<List<ListedGroup>> list(RequestContext context) {
    return GroupGate.forEach(
            context,
            cluster.image().queueGroups().keySet(),
            name -> coordinates(name).thenApply(isHere -> Optional.of(name).filter(any -> isHere)))
        .thenApply(names -> names.stream().flatMap(Optional::stream).map(this::listed).toList());
  }

  private ListedGroup listed(String name) {
    return new ListedGroup()
        .setGroupId(name)
        .setGroupType(TYPE)
        .setProtocolType(TYPE)
        .setGroupState(stateOf(name));
  }

  /** The request does not say which kind of group it means, so a name that has both is refused. */
  CompletableFuture<ApiError> delete(RequestContext context, String group) {
    return enterEmpty(context, group)
        .thenCompose(entered -> coordinators.describe(group))
        .thenCompose(namesake -> {
          if (namesake.isPresent()) {
            throw Errors.INVALID_GROUP_ID.exception(
                "Two groups have this name. Use 'almadia groups delete' or 'almadia queues delete'.");
          }
          return context.invoke(
              QueueServiceGrpc.getDeleteQueueGroupMethod(),
              DeleteQueueGroupRequest.newBuilder().setGroup(group).build());
        })
        .handle((deleted, thrown) -> thrown == null ? ApiError.NONE : errorOf(thrown));
  }
}
