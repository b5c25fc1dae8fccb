// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_USE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_DESCRIBE;

import com.google.common.base.Strings;
import dev.almadia.broker.coordinator.core.kafka.ConsumerConfigs;
import dev.almadia.broker.coordinator.core.kafka.Regexes;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.internal.v1.ConsumerHeartbeat;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaConsumer;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Handles ConsumerGroupHeartbeat and ConsumerGroupDescribe (KIP-848). */
final class ConsumerHandlers {
  private static final int CLIENT_MAKES_ID = 1;
  private static final int ID_CHARS_MAX = 255;
  private static final int LEAVES_FOR_A_WHILE = -2;

  private final ClusterView cluster;
  private final GroupGate gate;

  ConsumerHandlers(ClusterView cluster, GroupGate gate) {
    this.cluster = cluster;
    this.gate = gate;
  }

  CompletableFuture<ConsumerGroupHeartbeatResponseData> heartbeat(
      RequestContext context, ConsumerGroupHeartbeatRequestData request) {
    if (!context.allows(PERMISSION_GROUP_USE, request.groupId())) {
      throw Errors.GROUP_AUTHORIZATION_FAILED.exception();
    }
    if (request.subscribedTopicNames() != null
        && !request.subscribedTopicNames().stream()
            .allMatch(topic -> context.allows(PERMISSION_TOPIC_DESCRIBE, topic))) {
      throw Errors.TOPIC_AUTHORIZATION_FAILED.exception();
    }
    boolean needsId =
        request.memberId().isEmpty()
            && request.memberEpoch() == 0
            && context.version() < CLIENT_MAKES_ID;
    String memberId = needsId ? Uuid.randomUuid().toString() : request.memberId();
    ApiError refusal = check(request, memberId);
    if (refusal.isFailure()) {
      return CompletableFuture.completedFuture(refused(refusal));
    }
    return gate.sendAllowed(
            context,
            MemberMessages.from(
                    request.groupId(), request.memberEpoch(), memberId, request.instanceId())
                .setConsumerHeartbeat(heartbeatOf(context, request))
                .build())
        .thenApply(this::responseOf);
  }

  private static ApiError check(ConsumerGroupHeartbeatRequestData request, String memberId) {
    String instanceId = request.instanceId();
    if (request.groupId().isEmpty()
        || !isId(memberId)
        || (instanceId != null && !isId(instanceId))
        || (request.rackId() != null && request.rackId().length() > ID_CHARS_MAX)) {
      return new ApiError(
          Errors.INVALID_REQUEST,
          "The group and the member need ids; ids and racks have at most "
              + ID_CHARS_MAX
              + " characters.");
    }
    if (request.memberEpoch() < LEAVES_FOR_A_WHILE
        || (request.memberEpoch() == LEAVES_FOR_A_WHILE && instanceId == null)) {
      return new ApiError(
          Errors.INVALID_REQUEST, "The member epoch is invalid; -2 needs an instance id.");
    }
    if (request.memberEpoch() == 0
        && (request.rebalanceTimeoutMs() < 0
            || request.topicPartitions() == null
            || !request.topicPartitions().isEmpty()
            || (request.subscribedTopicNames() == null
                && request.subscribedTopicRegex() == null))) {
      return new ApiError(
          Errors.INVALID_REQUEST,
          "A join needs a rebalance timeout, a subscription, and an empty list of partitions.");
    }
    if (request.serverAssignor() != null
        && !Set.of(ConsumerConfigs.UNIFORM, ConsumerConfigs.RANGE)
            .contains(request.serverAssignor())) {
      return new ApiError(
          Errors.UNSUPPORTED_ASSIGNOR,
          "ServerAssignor "
              + SafeText.of(request.serverAssignor())
              + " is not supported. Supported assignors: uniform, range.");
    }
    Decision<?> regex =
        request.subscribedTopicRegex() == null
            ? Decision.ok()
            : Regexes.compile(request.subscribedTopicRegex());
    return regex.isRefused()
        ? new ApiError(Errors.INVALID_REGULAR_EXPRESSION, regex.error().message())
        : ApiError.NONE;
  }

  private static boolean isId(String id) {
    return !id.isBlank()
        && id.length() <= ID_CHARS_MAX
        && id.chars().noneMatch(Character::isISOControl);
  }

  private ConsumerHeartbeat heartbeatOf(
      RequestContext context, ConsumerGroupHeartbeatRequestData request) {
    ConsumerHeartbeat.Builder heartbeat =
        ConsumerHeartbeat.newBuilder()
            .setClientId(SafeText.of(context.clientId()))
            .setClientHost(context.clientHost());
    // A caller that may read all topics now can be denied one later, while it stays a member.
    if (!context.caller().principal().isEmpty() && !context.shows(Action.UNRESTRICTED, "")) {
      heartbeat.addAllPrincipals(Principals.listOf(context.caller()));
    }
    Optional.ofNullable(request.rackId()).ifPresent(heartbeat::setRack);
    Optional.ofNullable(request.subscribedTopicRegex()).ifPresent(heartbeat::setRegex);
    Optional.ofNullable(request.serverAssignor()).ifPresent(heartbeat::setAssignor);
    if (request.rebalanceTimeoutMs() >= 0) {
      heartbeat.setRebalanceTimeoutMs(request.rebalanceTimeoutMs());
    }
    if (request.subscribedTopicNames() != null) {
      heartbeat
          .setHasTopics(true)
          .addAllTopics(
              request.subscribedTopicNames().stream().filter(TopicNames::isValid).toList());
    }
    if (request.topicPartitions() != null) {
      KafkaAssignment.Builder owned = heartbeat.getOwnedBuilder();
      request
          .topicPartitions()
          .forEach(topic ->
              owned
                  .addTopicsBuilder()
                  .setTopicId(cluster.topicIdOf(topic.topicId()))
                  .addAllPartitions(topic.partitions()));
    }
    return heartbeat.build();
  }

  private static ConsumerGroupHeartbeatResponseData refused(ApiError error) {
    return new ConsumerGroupHeartbeatResponseData()
        .setErrorCode(error.error().code())
        .setErrorMessage(error.messageWithFallback());
  }

  private ConsumerGroupHeartbeatResponseData responseOf(KafkaGroupResponse answer) {
    Errors error = Errors.forCode((short) answer.getError());
    if (error != Errors.NONE) {
      return refused(
          new ApiError(
              error,
              error == Errors.GROUP_ID_NOT_FOUND
                  ? "The group has gRPC members, or classic members with another protocol type or a custom assignor."
                  : null));
    }
    var response =
        new ConsumerGroupHeartbeatResponseData()
            .setMemberId(answer.getMemberId())
            .setMemberEpoch(answer.getGroup().getGeneration())
            .setHeartbeatIntervalMs(answer.getHeartbeatIntervalMs());
    if (answer.hasAssignment()) {
      response.setAssignment(
          new ConsumerGroupHeartbeatResponseData.Assignment()
              .setTopicPartitions(
                  answer.getAssignment().getTopicsList().stream()
                      .map(topic ->
                          new ConsumerGroupHeartbeatResponseData.TopicPartitions()
                              .setTopicId(cluster.uuidOf(topic.getTopicId()))
                              .setPartitions(topic.getPartitionsList()))
                      .toList()));
    }
    return response;
  }

  CompletableFuture<ConsumerGroupDescribeResponseData> describe(
      RequestContext context, ConsumerGroupDescribeRequestData request) {
    return GroupGate.forEachRow(
            context,
            request.groupIds(),
            name -> name,
            name ->
                gate.read(context, name)
                    .thenApplyAsync(
                        found -> {
                          DescribedGroup group = described(context, name, found).setGroupId(name);
                          return request.includeAuthorizedOperations() && group.errorCode() == 0
                              ? group.setAuthorizedOperations(
                                  GroupQueries.operations(context, name))
                              : group;
                        },
                        context.executor()))
        .thenApply(new ConsumerGroupDescribeResponseData()::setGroups);
  }

  /** After GROUP_ID_NOT_FOUND, admin clients ask for a classic group. */
  private DescribedGroup described(RequestContext context, String name, GroupGate.Found found) {
    GroupRecord group = found.group();
    if (name.isEmpty() && found.error() != Errors.GROUP_AUTHORIZATION_FAILED) {
      return new DescribedGroup().setErrorCode(Errors.INVALID_GROUP_ID.code());
    }
    if (!group.getKafka().getIsConsumer()) {
      Errors error = found.error() == Errors.NONE ? Errors.GROUP_ID_NOT_FOUND : found.error();
      return new DescribedGroup()
          .setErrorCode(error.code())
          .setErrorMessage(
              error == Errors.GROUP_ID_NOT_FOUND
                  ? "Group "
                      + SafeText.of(name)
                      + (group.getGroup().isEmpty() ? " not found." : " is not a consumer group.")
                  : error.message());
    }
    int epoch = group.getKafka().getGeneration();
    List<PartitionRecord> shown =
        group.getPartitionsList().stream()
            .filter(one -> context.shows(PERMISSION_TOPIC_DESCRIBE, one.getSource().getTopic()))
            .toList();
    Map<String, List<PartitionRecord>> owned =
        shown.stream()
            .filter(
                one -> one.getToldEpoch() > 0 && one.getMemberId().equals(one.getNextMemberId()))
            .collect(Collectors.groupingBy(PartitionRecord::getMemberId));
    Map<String, List<PartitionRecord>> planned =
        shown.stream().collect(Collectors.groupingBy(PartitionRecord::getNextMemberId));
    var described =
        new DescribedGroup()
            .setGroupEpoch(epoch)
            .setAssignmentEpoch(epoch)
            .setAssignorName(ConsumerConfigs.assignorOf(group.getMembersList()));
    boolean isStable = !group.getBalancing();
    for (MemberRecord member : group.getMembersList()) {
      JoinGroup join = member.getJoin();
      KafkaConsumer kafka = join.getKafka();
      var row =
          new ConsumerGroupDescribeResponseData.Member()
              .setMemberId(kafka.getIdentity().getMemberId())
              .setInstanceId(MemberMessages.instanceIdOf(kafka.getIdentity()))
              .setRackId(Strings.emptyToNull(join.getZone()))
              .setMemberEpoch(member.getAway() ? LEAVES_FOR_A_WHILE : member.getKafkaEpoch())
              .setClientId(join.getMemberName())
              .setClientHost(kafka.getClientHost())
              .setSubscribedTopicNames(
                  join.getTopicsList().stream()
                      .filter(topic -> context.shows(PERMISSION_TOPIC_DESCRIBE, topic))
                      .toList())
              .setSubscribedTopicRegex(kafka.getRegex())
              .setAssignment(
                  assignmentOf(
                      (member.getAway() ? planned : owned)
                          .getOrDefault(join.getMemberId(), List.of())))
              .setTargetAssignment(
                  assignmentOf(planned.getOrDefault(join.getMemberId(), List.of())))
              .setMemberType((byte) (kafka.hasClassic() ? 0 : 1));
      isStable &= row.memberEpoch() == epoch && row.assignment().equals(row.targetAssignment());
      described.members().add(row);
    }
    return described.setGroupState(
        group.getMembersCount() == 0 ? "Empty" : isStable ? "Stable" : "Reconciling");
  }

  private ConsumerGroupDescribeResponseData.Assignment assignmentOf(
      List<PartitionRecord> partitions) {
    Map<Long, ConsumerGroupDescribeResponseData.TopicPartitions> topics = new TreeMap<>();
    for (PartitionRecord partition : partitions) {
      GroupSource source = partition.getSource();
      topics
          .computeIfAbsent(
              source.getTopicId(),
              id ->
                  new ConsumerGroupDescribeResponseData.TopicPartitions()
                      .setTopicId(cluster.uuidOf(id))
                      .setTopicName(source.getTopic()))
          .partitions()
          .add(source.getPartition());
    }
    return new ConsumerGroupDescribeResponseData.Assignment()
        .setTopicPartitions(List.copyOf(topics.values()));
  }
}
