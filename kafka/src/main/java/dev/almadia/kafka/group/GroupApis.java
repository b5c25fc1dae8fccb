// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_MANAGE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_USE;
import static dev.almadia.v1.Permission.PERMISSION_PRODUCER_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_PRODUCER_USE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_READ;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.queue.KafkaQueueCalls;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.Errors;

/** The table of the group APIs, and the handlers that only pass a request to the coordinator. */
public final class GroupApis {
  private static final int FIND_HAS_KEYS = 4;
  private static final byte KEY_IS_GROUP = 0;
  private static final byte KEY_IS_TRANSACTION = 1;

  private final ClusterView cluster;
  private final KafkaGroupCalls calls;
  private final GroupGate gate;
  private final ShareGroups shares;
  private final int sessionTimeoutMsMin;

  /** What the listeners of a broker share: a group may have members on several of them. */
  public static final class Shared {
    private final KafkaQueueCalls queues;
    private final int sessionTimeoutMsMin;
    private final ShareMembers members;

    public Shared(KafkaQueueCalls queues, int sessionTimeoutMsMin) {
      this.queues = queues;
      this.sessionTimeoutMsMin = sessionTimeoutMsMin;
      var memory = queues.memory();
      members =
          new ShareMembers(System::nanoTime, memory.of(Bound.JOBS), memory.partOf(Bound.JOBS));
      memory.watch(
          "bytes for members of share groups",
          "close unused share consumers, or raise " + Bound.JOBS.setting().key(),
          members::usage);
    }
  }

  private GroupApis(ClusterView cluster, KafkaGroupCalls calls, Shared shared) {
    this.sessionTimeoutMsMin = shared.sessionTimeoutMsMin;
    this.cluster = cluster;
    this.calls = calls;
    this.gate = new GroupGate(cluster, calls);
    this.shares = new ShareGroups(cluster, calls, shared.queues, shared.members);
  }

  /** The APIs of one listener, with the permissions that they check. */
  public static List<Api> of(ClusterView cluster, KafkaGroupCalls calls, Shared shared) {
    GroupApis groups = new GroupApis(cluster, calls, shared);
    return Stream.concat(
            ofConsumers(cluster, groups).stream(), ofShares(cluster, groups.shares).stream())
        .toList();
  }

  private static List<Api> ofShares(ClusterView cluster, ShareGroups shares) {
    ShareOffsets offsets = new ShareOffsets(cluster, shares);
    return List.of(
        Api.of(
            ShareGroupHeartbeatRequestData.class,
            shares::heartbeat,
            PERMISSION_TOPIC_DESCRIBE,
            Permission.PERMISSION_TOPIC_WRITE,
            PERMISSION_GROUP_USE,
            PERMISSION_TOPIC_READ),
        Api.of(ShareGroupDescribeRequestData.class, shares::describe, PERMISSION_GROUP_DESCRIBE),
        Api.of(
            DescribeShareGroupOffsetsRequestData.class,
            offsets::describe,
            PERMISSION_GROUP_DESCRIBE,
            PERMISSION_TOPIC_DESCRIBE),
        Api.of(
            AlterShareGroupOffsetsRequestData.class,
            offsets::alter,
            PERMISSION_GROUP_MANAGE,
            PERMISSION_TOPIC_READ),
        Api.of(
            DeleteShareGroupOffsetsRequestData.class,
            offsets::delete,
            PERMISSION_GROUP_MANAGE,
            PERMISSION_TOPIC_READ));
  }

  private static List<Api> ofConsumers(ClusterView cluster, GroupApis groups) {
    GroupQueries queries = new GroupQueries(groups.calls, groups.gate, groups.shares);
    OffsetWrites writes = new OffsetWrites(cluster, groups.gate);
    ConsumerHandlers consumers = new ConsumerHandlers(cluster, groups.gate);
    OffsetReads reads = new OffsetReads(cluster, groups.gate);
    return List.of(
        Api.of(
            FindCoordinatorRequestData.class,
            groups::findCoordinator,
            PERMISSION_GROUP_DESCRIBE,
            PERMISSION_PRODUCER_DESCRIBE),
        Api.of(
            ConsumerGroupHeartbeatRequestData.class,
            consumers::heartbeat,
            PERMISSION_GROUP_USE,
            PERMISSION_TOPIC_DESCRIBE),
        Api.of(
            ConsumerGroupDescribeRequestData.class, consumers::describe, PERMISSION_GROUP_DESCRIBE),
        Api.of(
            TxnOffsetCommitRequestData.class,
            writes::hold,
            PERMISSION_PRODUCER_USE,
            PERMISSION_GROUP_USE,
            PERMISSION_TOPIC_READ),
        Api.of(JoinGroupRequestData.class, groups::join, PERMISSION_GROUP_USE),
        Api.of(SyncGroupRequestData.class, groups::sync, PERMISSION_GROUP_USE),
        Api.of(HeartbeatRequestData.class, groups::heartbeat, PERMISSION_GROUP_USE),
        Api.of(LeaveGroupRequestData.class, groups::leave, PERMISSION_GROUP_USE),
        Api.of(DeleteGroupsRequestData.class, groups::delete, PERMISSION_GROUP_MANAGE),
        Api.of(ListGroupsRequestData.class, queries::list, PERMISSION_GROUP_DESCRIBE),
        Api.of(
            DescribeGroupsRequestData.class,
            queries::describe,
            PERMISSION_GROUP_DESCRIBE,
            PERMISSION_GROUP_USE,
            PERMISSION_GROUP_MANAGE,
            PERMISSION_TOPIC_DESCRIBE),
        Api.of(
            OffsetCommitRequestData.class,
            writes::commit,
            PERMISSION_GROUP_USE,
            PERMISSION_TOPIC_READ),
        Api.of(
            OffsetDeleteRequestData.class,
            writes::delete,
            PERMISSION_GROUP_MANAGE,
            PERMISSION_TOPIC_READ),
        Api.of(
            OffsetFetchRequestData.class,
            reads::fetch,
            PERMISSION_GROUP_DESCRIBE,
            PERMISSION_TOPIC_DESCRIBE));
  }

  private CompletableFuture<FindCoordinatorResponseData> findCoordinator(
      RequestContext context, FindCoordinatorRequestData request) {
    var response = new FindCoordinatorResponseData();
    if (context.version() >= FIND_HAS_KEYS) {
      return GroupGate.forEachRow(
              context,
              request.coordinatorKeys(),
              key -> key,
              key -> find(context, request.keyType(), key))
          .thenApply(response::setCoordinators);
    }
    return find(context, request.keyType(), request.key())
        .thenApply(found ->
            response
                .setErrorCode(found.errorCode())
                .setErrorMessage(found.errorMessage())
                .setNodeId(found.nodeId())
                .setHost(found.host())
                .setPort(found.port()));
  }

  private CompletableFuture<Coordinator> find(RequestContext context, byte keyType, String key) {
    boolean isTransaction = keyType == KEY_IS_TRANSACTION;
    if (keyType != KEY_IS_GROUP && !isTransaction) {
      return CompletableFuture.completedFuture(
          none(key, Errors.INVALID_REQUEST)
              .setErrorMessage("Only groups and transactions have coordinators"));
    }
    if (!context.allows(
        isTransaction ? PERMISSION_PRODUCER_DESCRIBE : PERMISSION_GROUP_DESCRIBE, key)) {
      return CompletableFuture.completedFuture(
          none(
              key,
              isTransaction
                  ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                  : Errors.GROUP_AUTHORIZATION_FAILED));
    }
    return calls
        .findCoordinator(isTransaction ? key : GroupNames.storedName(key))
        .thenApply(brokerId -> {
          Node node = cluster.node(brokerId);
          return node == null
              ? none(key, Errors.COORDINATOR_NOT_AVAILABLE)
                  .setErrorMessage("Broker " + brokerId + " is unreachable or lacks this listener")
              : at(key, node);
        })
        .exceptionally(thrown ->
            none(key, KafkaErrors.ofCoordinator(thrown, Errors.COORDINATOR_NOT_AVAILABLE)));
  }

  private static Coordinator at(String key, Node node) {
    return new Coordinator()
        .setKey(key)
        .setNodeId(node.id())
        .setHost(node.host())
        .setPort(node.port());
  }

  private static Coordinator none(String key, Errors error) {
    return at(key, Node.noNode()).setErrorCode(error.code()).setErrorMessage(error.message());
  }

  private CompletableFuture<JoinGroupResponseData> join(
      RequestContext context, JoinGroupRequestData request) {
    var client =
        new MemberMessages.Client(context.clientId(), context.clientHost(), UUID.randomUUID());
    var join = MemberMessages.join(request, context.version(), client).toBuilder();
    join.getJoinBuilder().setSessionTimeoutMinMs(sessionTimeoutMsMin);
    return gate.send(context, PERMISSION_GROUP_USE, join.build())
        .thenApplyAsync(
            response -> {
              var joined = MemberMessages.joined(response, context.version());
              return response.getError() == Errors.INVALID_GROUP_ID.code()
                  ? joined.setMemberId(request.memberId())
                  : joined;
            },
            context.executor());
  }

  private CompletableFuture<SyncGroupResponseData> sync(
      RequestContext context, SyncGroupRequestData request) {
    var sync = MemberMessages.sync(request, context.version(), name -> cluster.topic(name) != null);
    return gate.send(context, PERMISSION_GROUP_USE, sync).thenApply(MemberMessages::synced);
  }

  private CompletableFuture<HeartbeatResponseData> heartbeat(
      RequestContext context, HeartbeatRequestData request) {
    return gate.send(context, PERMISSION_GROUP_USE, MemberMessages.heartbeat(request))
        .thenApply(
            response -> new HeartbeatResponseData().setErrorCode((short) response.getError()));
  }

  private CompletableFuture<LeaveGroupResponseData> leave(
      RequestContext context, LeaveGroupRequestData request) {
    return gate.send(
            context, PERMISSION_GROUP_USE, MemberMessages.leave(request, context.version()))
        .thenApply(response -> MemberMessages.left(request, response, context.version()));
  }

  private CompletableFuture<DeleteGroupsResponseData> delete(
      RequestContext context, DeleteGroupsRequestData request) {
    List<String> groups = request.groupsNames();
    if (groups.size() > GroupGate.GROUPS_MAX) {
      // An exception would fill the response without KeyedRows.
      return CompletableFuture.completedFuture(
          responseOf(
              groups.stream()
                  .map(group -> resultOf(group, Errors.INVALID_REQUEST.code()))
                  .toList()));
    }
    return GroupGate.forEach(context, groups, group -> deleteOne(context, group))
        .thenApplyAsync(GroupApis::responseOf, context.executor());
  }

  private static DeleteGroupsResponseData responseOf(List<DeletableGroupResult> results) {
    var response = new DeleteGroupsResponseData();
    KeyedRows.fillByName(
        response.results(),
        results,
        DeletableGroupResult::groupId,
        DeletableGroupResult::setGroupId);
    return response;
  }

  private static DeletableGroupResult resultOf(String group, short errorCode) {
    return new DeletableGroupResult().setGroupId(group).setErrorCode(errorCode);
  }

  private CompletableFuture<DeletableGroupResult> deleteOne(RequestContext context, String group) {
    return shares.exists(group)
        ? deleteShares(context, group)
        : deleteConsumers(context, group)
            .thenCompose(result ->
                result.errorCode() == Errors.GROUP_ID_NOT_FOUND.code()
                    ? deleteIfNewShares(context, result)
                    : CompletableFuture.completedFuture(result));
  }

  /** This broker may not have heard of a share group of that name yet. */
  private CompletableFuture<DeletableGroupResult> deleteIfNewShares(
      RequestContext context, DeletableGroupResult missing) {
    return cluster
        .catchUp(null)
        .thenComposeAsync(
            isCurrent ->
                shares.exists(missing.groupId())
                    ? deleteShares(context, missing.groupId())
                    : CompletableFuture.completedFuture(
                        isCurrent
                            ? missing
                            : missing.setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code())),
            context.executor());
  }

  private CompletableFuture<DeletableGroupResult> deleteShares(
      RequestContext context, String group) {
    return shares
        .delete(context, group)
        .thenApply(error -> resultOf(group, error.error().code()).setErrorMessage(error.message()));
  }

  private CompletableFuture<DeletableGroupResult> deleteConsumers(
      RequestContext context, String group) {
    return gate.delete(context, group)
        .thenApply(response -> {
          if (response.getError() == 0) {
            context.auditChange("groups/" + GroupNames.storedName(group));
          }
          return resultOf(group, (short) response.getError());
        });
  }
}
