// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_DESCRIBE;

import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupState;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.kafka.admin.AuthorizedOperations;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles ListGroups and DescribeGroups. A group with gRPC members appears as a group of consumers
 * with the assignor "almadia".
 */
final class GroupQueries {
  private static final int DESCRIBE_REPORTS_NOT_FOUND = 6;

  private final KafkaGroupCalls calls;
  private final GroupGate gate;
  private final ShareGroups shares;

  GroupQueries(KafkaGroupCalls calls, GroupGate gate, ShareGroups shares) {
    this.shares = shares;
    this.calls = calls;
    this.gate = gate;
  }

  CompletableFuture<ListGroupsResponseData> list(
      RequestContext context, ListGroupsRequestData request) {
    Predicate<String> states = filter(request.statesFilter().stream().map(String::trim).toList());
    Predicate<String> types = filter(request.typesFilter());
    return calls
        .list()
        .thenCombineAsync(
            shares.list(context),
            (groups, queues) ->
                Stream.concat(queues.stream(), groups.stream().map(GroupQueries::listed))
                    .filter(group -> context.shows(PERMISSION_GROUP_DESCRIBE, group.groupId()))
                    .filter(
                        group -> states.test(group.groupState()) && types.test(group.groupType()))
                    .toList(),
            context.executor())
        .thenApply(new ListGroupsResponseData()::setGroups)
        .exceptionally(thrown ->
            new ListGroupsResponseData()
                .setErrorCode(
                    KafkaErrors.ofCoordinator(thrown, Errors.COORDINATOR_NOT_AVAILABLE).code()));
  }

  private static Predicate<String> filter(List<String> wanted) {
    Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    names.addAll(wanted);
    return name -> names.isEmpty() || names.contains(name);
  }

  private static ListedGroup listed(GroupRecord group) {
    if (group.getKafka().getIsConsumer()) {
      return new ListedGroup()
          .setGroupId(group.getGroup())
          .setGroupType("consumer")
          .setProtocolType(KafkaGroup.CONSUMER)
          .setGroupState(
              group.getMemberCount() == 0
                  ? "Empty"
                  : group.getBalancing()
                          || group.getKafka().getState()
                              == KafkaGroupState.KAFKA_GROUP_STATE_SYNCING
                      ? "Reconciling"
                      : "Stable");
    }
    boolean hasSessions = group.getMemberCount() > 0 && !group.hasKafka();
    return new ListedGroup()
        .setGroupId(GroupNames.groupIdOf(group.getGroup()))
        .setGroupType("classic")
        .setProtocolType(hasSessions ? KafkaGroup.CONSUMER : group.getKafka().getProtocolType())
        .setGroupState(
            nameOf(
                hasSessions
                    ? KafkaGroupState.KAFKA_GROUP_STATE_STABLE
                    : group.getKafka().getState()));
  }

  private static String nameOf(KafkaGroupState state) {
    return switch (state) {
      case KAFKA_GROUP_STATE_JOINING -> "PreparingRebalance";
      case KAFKA_GROUP_STATE_SYNCING -> "CompletingRebalance";
      case KAFKA_GROUP_STATE_STABLE -> "Stable";
      case KAFKA_GROUP_STATE_EMPTY, KAFKA_GROUP_STATE_UNSPECIFIED, UNRECOGNIZED -> "Empty";
    };
  }

  CompletableFuture<DescribeGroupsResponseData> describe(
      RequestContext context, DescribeGroupsRequestData request) {
    return GroupGate.forEachRow(
            context,
            request.groups(),
            name -> name,
            name ->
                gate.read(context, name)
                    .thenApplyAsync(
                        found -> {
                          DescribedGroup group = described(context, name, found).setGroupId(name);
                          return request.includeAuthorizedOperations() && group.errorCode() == 0
                              ? group.setAuthorizedOperations(operations(context, name))
                              : group;
                        },
                        context.executor()))
        .thenApply(new DescribeGroupsResponseData()::setGroups);
  }

  static int operations(RequestContext context, String group) {
    return AuthorizedOperations.ofGroup(context, group);
  }

  private static DescribedGroup described(
      RequestContext context, String name, GroupGate.Found found) {
    if (found.error() == Errors.GROUP_ID_NOT_FOUND) {
      DescribedGroup dead = new DescribedGroup().setGroupState("Dead");
      return context.version() < DESCRIBE_REPORTS_NOT_FOUND
          ? dead
          : dead.setErrorCode(found.error().code())
              .setErrorMessage("Group " + SafeText.of(name) + " not found.");
    }
    if (found.error() != Errors.NONE) {
      return new DescribedGroup().setErrorCode(found.error().code());
    }
    return found.group().getMembersCount() > 0
        ? ofSessions(found.group(), topic -> context.shows(PERMISSION_TOPIC_DESCRIBE, topic))
        : ofGeneration(found.group().getKafka());
  }

  /** Only a stable group shows its protocol and its members' metadata. */
  static DescribedGroup ofGeneration(KafkaGroupRecord group) {
    boolean isStable = group.getState() == KafkaGroupState.KAFKA_GROUP_STATE_STABLE;
    var described =
        new DescribedGroup()
            .setGroupState(nameOf(group.getState()))
            .setProtocolType(group.getProtocolType())
            .setProtocolData(isStable ? group.getProtocol() : "");
    for (KafkaMemberRecord member : group.getMembersList()) {
      var one =
          new DescribedGroupMember()
              .setMemberId(member.getIdentity().getMemberId())
              .setGroupInstanceId(MemberMessages.instanceIdOf(member.getIdentity()))
              .setClientId(member.getClientId())
              .setClientHost(member.getClientHost())
              .setMemberAssignment(member.getAssignment().getData().toByteArray());
      if (isStable) {
        one.setMemberMetadata(MemberMessages.metadataOf(member));
      }
      described.members().add(one);
    }
    return described;
  }

  private static DescribedGroup ofSessions(GroupRecord group, Predicate<String> showsTopic) {
    Map<String, Map<String, List<Integer>>> owned = new HashMap<>();
    for (PartitionRecord partition : group.getPartitionsList()) {
      GroupSource source = partition.getSource();
      if (showsTopic.test(source.getTopic())) {
        owned
            .computeIfAbsent(partition.getMemberId(), id -> new TreeMap<>())
            .computeIfAbsent(source.getTopic(), topic -> new ArrayList<>())
            .add(source.getPartition());
      }
    }
    var described =
        new DescribedGroup()
            .setGroupState(nameOf(KafkaGroupState.KAFKA_GROUP_STATE_STABLE))
            .setProtocolType(KafkaGroup.CONSUMER)
            .setProtocolData("almadia");
    for (MemberRecord member : group.getMembersList()) {
      JoinGroup join = member.getJoin();
      described
          .members()
          .add(
              new DescribedGroupMember()
                  .setMemberId(join.getMemberId())
                  .setClientId(join.getMemberName())
                  .setMemberMetadata(
                      ConsumerBytes.subscription(
                          join.getTopicsList().stream().filter(showsTopic).toList()))
                  .setMemberAssignment(
                      ConsumerBytes.assignment(owned.getOrDefault(join.getMemberId(), Map.of()))));
    }
    return described;
  }
}
